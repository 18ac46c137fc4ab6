//! Maps the error of a connection to a [`TlsFault`].

use crate::driver::host::tls::client_auth::ClientAuth;
use crate::status::cause::TlsFault;
use rustls::{AlertDescription, CertificateError, Error, PeerIncompatible};
use std::fmt;
use std::io::{self, ErrorKind};

/// The progress of a connection, on which the meaning of an error depends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The broker has not answered the ClientHello.
    Hello,
    /// The broker has answered it, and has not asked for a certificate.
    Handshake,
    /// The broker has asked for a certificate, and has not shown yet that it accepts the reply.
    ClientAuth(ClientAuth),
    Established,
}

/// Adds the fault to an error, if it comes from TLS. The kind stays the same.
pub(super) fn explain(error: io::Error, stage: Stage) -> io::Error {
    let fault = match error.get_ref().and_then(|inner| inner.downcast_ref()) {
        Some(inner) => Some(of_protocol(inner, stage)),
        None => (stage == Stage::Hello && is_closed(&error)).then_some(TlsFault::NoHandshake),
    };
    match fault {
        Some(fault) => io::Error::new(error.kind(), Explained { fault, detail: error }),
        None => error,
    }
}

/// Returns `true` if an error means that the broker, or the link, has ended the connection.
pub(super) fn is_closed(error: &io::Error) -> bool {
    use ErrorKind::{BrokenPipe, ConnectionAborted, ConnectionReset, UnexpectedEof};
    matches!(error.kind(), BrokenPipe | ConnectionAborted | ConnectionReset | UnexpectedEof)
}

/// Returns the fault that [`explain`] has added.
pub(super) fn fault_of(error: &io::Error) -> Option<TlsFault> {
    Some(error.get_ref()?.downcast_ref::<Explained>()?.fault)
}

fn of_protocol(error: &Error, stage: Stage) -> TlsFault {
    use PeerIncompatible::*;
    match (error, stage) {
        (_, Stage::ClientAuth(ClientAuth::SigningFailed)) => TlsFault::SigningFailed,
        (Error::InvalidCertificate(error), _) => of_certificate(error),
        (Error::FailedToGetCurrentTime, _) => TlsFault::TimeUnknown,
        (Error::AlertReceived(alert), _) => of_alert(*alert, stage),
        (Error::PeerIncompatible(reason), _) => match reason {
            ServerDoesNotSupportTls12Or13 | ServerTlsVersionIsDisabledByOurConfig => {
                TlsFault::ProtocolVersion
            }
            NoCertificateRequestSignatureSchemesInCommon => TlsFault::UnsupportedAlgorithm,
            _ => TlsFault::Other,
        },
        (Error::InvalidMessage(rustls::InvalidMessage::InvalidContentType), Stage::Hello) => {
            TlsFault::NoHandshake
        }
        _ => TlsFault::Other,
    }
}

fn of_certificate(error: &CertificateError) -> TlsFault {
    use CertificateError::*;
    match error {
        UnknownIssuer => TlsFault::UnknownCa,
        NotValidForName | NotValidForNameContext { .. } => TlsFault::WrongName,
        Expired | ExpiredContext { .. } | NotValidYet | NotValidYetContext { .. } => {
            TlsFault::Expired
        }
        UnsupportedSignatureAlgorithmContext { .. }
        | UnsupportedSignatureAlgorithmForPublicKeyContext { .. } => TlsFault::UnsupportedAlgorithm,
        _ => TlsFault::BadCertificate,
    }
}

fn of_alert(alert: AlertDescription, stage: Stage) -> TlsFault {
    use AlertDescription::*;
    match (alert, stage) {
        (ProtocolVersion, _) => TlsFault::ProtocolVersion,
        (UnrecognisedName, _) => TlsFault::WrongName,
        (HandshakeFailure | InsufficientSecurity, Stage::Hello | Stage::Handshake) => {
            TlsFault::UnsupportedAlgorithm
        }
        // Servers differ in the alert that they choose, so the client's reply decides.
        (
            AccessDenied
            | BadCertificate
            | CertificateExpired
            | CertificateRequired
            | CertificateRevoked
            | CertificateUnknown
            | DecryptError
            | HandshakeFailure
            | UnknownCA
            | UnsupportedCertificate,
            Stage::ClientAuth(reply),
        ) => of_refusal(reply),
        _ => TlsFault::Other,
    }
}

fn of_refusal(reply: ClientAuth) -> TlsFault {
    match reply {
        ClientAuth::NoCertificate => TlsFault::ClientCertificateRequired,
        ClientAuth::NoScheme => TlsFault::UnsupportedAlgorithm,
        ClientAuth::Certificate => TlsFault::ClientCertificateRefused,
        ClientAuth::SigningFailed => TlsFault::SigningFailed,
    }
}

#[derive(Debug)]
struct Explained {
    fault: TlsFault,
    detail: io::Error,
}

impl fmt::Display for Explained {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // The text of rustls for an early end is long, and says no more.
        match self.detail.kind() {
            ErrorKind::UnexpectedEof => self.fault.fmt(f),
            _ => write!(f, "{} ({})", self.fault, self.detail),
        }
    }
}

impl std::error::Error for Explained {}
