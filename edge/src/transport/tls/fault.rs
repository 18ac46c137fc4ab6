//! The meaning of the errors of `embedded-tls`.

use crate::status::cause::TlsFault;
use embedded_tls::TlsError;
use embedded_tls::alert::AlertDescription;

/// Returns the fault for an error that does not come from the transport or from a verifier.
pub(super) fn fault_of(error: &TlsError) -> TlsFault {
    match error {
        // The last one means that there is no room for the tag of an outgoing record.
        TlsError::InsufficientSpace | TlsError::EncodeError | TlsError::InvalidApplicationData => {
            TlsFault::BufferTooSmall
        }
        TlsError::HandshakeAborted(_, AlertDescription::ProtocolVersion) => {
            TlsFault::ProtocolVersion
        }
        TlsError::HandshakeAborted(
            _,
            AlertDescription::HandshakeFailure | AlertDescription::InsufficientSecurity,
        )
        | TlsError::InvalidCipherSuite
        | TlsError::InvalidKeyShare => TlsFault::UnsupportedAlgorithm,
        TlsError::HandshakeAborted(_, AlertDescription::UnrecognizedName) => TlsFault::WrongName,
        _ => TlsFault::Other,
    }
}

/// Returns the fault for an error that has a special meaning before the broker has shown a certificate.
pub(super) fn fault_before_certificate(error: &TlsError) -> Option<TlsFault> {
    match error {
        // This is an alert in place of the certificate: the broker has none that the client could verify.
        TlsError::InvalidRecord => Some(TlsFault::UnsupportedAlgorithm),
        // Version 0.19 fails to decode an extension that lists anything it does not know, although RFC 8446 says to ignore that.
        TlsError::DecodeError => Some(TlsFault::UnknownGroupOrScheme),
        _ => None,
    }
}
