//! TLS with small buffers, for brokers whose certificates come directly from one CA. It has the verifier of `embedded-tls`,
//! which unlike `rustls-webpki` takes certificates of version 1 and common names.

use crate::status::cause::{Cause, TlsFault};
use crate::transport::connect::Connect;
use crate::transport::tls::connector::{MAX_RECORD_LEN, MIN_OUTGOING_LEN, Tls};
use crate::transport::tls::fault::fault_of;
use crate::transport::tls::records::is_closed;
use embedded_io_async::{Error as _, ErrorKind};
use embedded_tls::pki::CertVerifier;
use embedded_tls::{
    Aes128GcmSha256, Certificate, CertificateEntryRef, CertificateRef, CertificateVerifyRef,
    CryptoProvider, CryptoRngCore, MaxFragmentLength, NoClock, Sha256, TlsConfig, TlsConnection,
    TlsContext, TlsError, TlsVerifier,
};
use rustls_pki_types::{CertificateDer, ServerName};
use webpki::EndEntityCert;

/// The longest host name that the verifier of `embedded-tls` 0.19 takes.
const MAX_NAME: usize = 64;
/// The tag of a DNS name among the alternative names of a certificate.
const DNS_NAME_TAG: u8 = 0x82;

impl<'b, C: Connect, R: CryptoRngCore> Tls<'b, C, R> {
    /// Returns a connector for brokers whose certificates `authority` has issued itself, without intermediates.
    ///
    /// ```
    /// use kafka_edge::{Connect, Ram, Runner, Tls, tls::CryptoRngCore};
    ///
    /// /// The certificate of the CA, in DER.
    /// const AUTHORITY: &[u8] = b"..";
    ///
    /// async fn run(mut runner: Runner<'_>, tcp: impl Connect, random: impl CryptoRngCore) {
    ///     let (mut incoming, mut outgoing) = ([0; 2_304], [0; 1_024]);
    ///     runner.run(Tls::new(tcp, AUTHORITY, random, &mut incoming, &mut outgoing), Ram).await
    /// }
    /// ```
    ///
    /// `random` is the random number generator of the device: if others can predict its numbers, they can read everything.
    ///
    /// # Certificates
    /// The CA and the brokers need keys on the curve P-256. A host name has at most 64 bytes. It is one of the first three DNS
    /// names of the certificate, or its common name if there are none. Dates are never checked. For anything more, use
    /// [`with_settings`](Self::with_settings).
    ///
    /// # Memory
    /// The buffers serve each connection in turn. `outgoing` needs 1,024 bytes. The client asks for records of at most 1, 2, 4 or
    /// 16 KB, the largest that fit into `incoming` with 256 bytes more. The broker's certificates have to fit into one, and so
    /// does its ticket: for Apache Kafka, 2,304 bytes are usually enough. Servers written in Go ignore the request, and need
    /// [`MAX_RECORD_LEN`]. A record that does not fit fails with [`TlsFault::BufferTooSmall`].
    pub const fn new(
        network: C,
        authority: &'b [u8],
        random: R,
        incoming: &'b mut [u8],
        outgoing: &'b mut [u8],
    ) -> Self {
        Self { network, settings: authority, random, incoming, outgoing, origin: None, fault: None }
    }
}

impl<C: Connect, R: CryptoRngCore> Connect for Tls<'_, C, R> {
    type Error = TlsError;
    type Connection<'a>
        = TlsConnection<'a, C::Connection<'a>, Aes128GcmSha256>
    where
        Self: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, TlsError> {
        self.fault = match (host.len() > MAX_NAME, self.outgoing.len() < MIN_OUTGOING_LEN) {
            (true, _) => Some(TlsFault::NameTooLong),
            (_, true) => Some(TlsFault::BufferTooSmall),
            _ => None,
        };
        if self.fault.is_some() {
            return Err(TlsError::InsufficientSpace);
        }
        let config = TlsConfig::new().with_server_name(host);
        let config = match self.incoming.len() {
            MAX_RECORD_LEN.. => config,
            4_352.. => config.with_max_fragment_length(MaxFragmentLength::Bits12),
            2_304.. => config.with_max_fragment_length(MaxFragmentLength::Bits11),
            _ => config.with_max_fragment_length(MaxFragmentLength::Bits10),
        };
        let connection = self.network.connect(host, port).await;
        let connection = connection.map_err(|error| TlsError::Io(error.kind()))?;
        let mut tls = TlsConnection::new(connection, self.incoming, self.outgoing);
        let mut security = Security::new(&mut self.random, self.settings, host);
        let result = tls.open(TlsContext::new(&config, &mut security)).await;
        self.fault = security.fault(&result);
        result?;
        if self.fault.is_some() {
            return Err(TlsError::InvalidCertificate);
        }
        Ok(tls)
    }

    fn close(&mut self) -> impl Future<Output = ()> {
        self.network.close()
    }

    fn prefer_next_address(&mut self) {
        self.network.prefer_next_address();
    }

    fn diagnose(&self, error: &TlsError) -> Cause {
        match (self.fault, error) {
            (Some(TlsFault::NameTooLong), _) => {
                Cause::Tls(TlsFault::NameTooLong, ErrorKind::InvalidInput)
            }
            (Some(fault), _) => Cause::Tls(fault, error.kind()),
            (None, _) => Self::diagnose_io(error),
        }
    }

    fn diagnose_io<'a>(error: &TlsError) -> Cause
    where
        Self: 'a,
    {
        match error {
            TlsError::Io(_) | TlsError::IoError | TlsError::ConnectionClosed => {
                Cause::Unreachable(error.kind())
            }
            // The broker has split its ticket.
            TlsError::InvalidTicketLength => Cause::Tls(TlsFault::BufferTooSmall, error.kind()),
            _ => Cause::Tls(fault_of(error), error.kind()),
        }
    }

    fn is_encrypted(&self) -> bool {
        true
    }
}

/// Checks one broker.
struct Security<'a, R> {
    random: &'a mut R,
    authority: &'a [u8],
    host: &'a str,
    verifier: CertVerifier<'a, Aes128GcmSha256, NoClock, 4_096>,
    proof: Proof,
}

/// The last thing that the broker has proved.
#[derive(PartialEq)]
enum Proof {
    None,
    /// It has shown a certificate for its host name.
    Certificate,
    /// It owns the certificate.
    Signature,
    Refused(TlsFault),
}

impl<'a, R> Security<'a, R> {
    fn new(random: &'a mut R, authority: &'a [u8], host: &'a str) -> Self {
        let verifier = CertVerifier::new(Certificate::X509(authority));
        Self { random, authority, host, verifier, proof: Proof::None }
    }

    /// Returns the reason why a handshake has failed or must not count, where its result does not tell.
    fn fault(&self, result: &Result<(), TlsError>) -> Option<TlsFault> {
        match (&self.proof, result) {
            (Proof::Refused(fault), _) => Some(*fault),
            (Proof::Signature, _) => None,
            // `embedded-tls` 0.19 also accepts a broker that leaves out its certificate.
            (_, Ok(())) => Some(TlsFault::BadCertificate),
            // The broker has split its certificates.
            (Proof::None, Err(TlsError::InvalidCertificate)) => Some(TlsFault::BufferTooSmall),
            (Proof::None, Err(TlsError::IoError)) => Some(TlsFault::NoHandshake),
            (Proof::None, Err(TlsError::Io(kind))) if is_closed(*kind) => {
                Some(TlsFault::NoHandshake)
            }
            _ => None,
        }
    }

    fn check_certificate(
        &mut self,
        transcript: &Sha256,
        sent: CertificateRef<'_>,
    ) -> Result<(), TlsFault> {
        let [CertificateEntryRef::X509(own), issuers @ ..] = sent.entries.as_slice() else {
            return Err(TlsFault::BadCertificate);
        };
        let (own, authority) = (CertificateDer::from(*own), CertificateDer::from(self.authority));
        let mut refusal = TlsFault::BadCertificate;
        if let Ok(certificate) = EndEntityCert::try_from(&own) {
            let anchor = webpki::anchor_from_trusted_cert(&authority);
            if anchor.is_ok_and(|anchor| *anchor.subject != *certificate.issuer()) {
                refusal = TlsFault::UnknownCa;
            }
            // `embedded-tls` 0.19 takes the common name even beside other DNS names.
            if lists_only_others(&certificate, self.host) {
                return Err(TlsFault::WrongName);
            }
        }
        // `embedded-tls` 0.19 does not check whether the owner of a certificate may issue others.
        let is_authority = |entry: &CertificateEntryRef<'_>| matches!(entry, CertificateEntryRef::X509(bytes) if *bytes == self.authority);
        if !issuers.iter().all(is_authority) {
            return Err(refusal);
        }
        self.verifier.verify_certificate(transcript, sent).map_err(|_| refusal)
    }

    fn conclude(&mut self, result: Result<(), TlsFault>, proof: Proof) -> Result<(), TlsError> {
        self.proof = result.map_or_else(Proof::Refused, |()| proof);
        result.map_err(|_| TlsError::InvalidCertificate)
    }
}

impl<R: CryptoRngCore> CryptoProvider for Security<'_, R> {
    type CipherSuite = Aes128GcmSha256;
    // Clients have no certificates.
    type Signature = [u8; 0];

    fn rng(&mut self) -> impl CryptoRngCore {
        &mut *self.random
    }

    fn verifier(&mut self) -> Result<&mut impl TlsVerifier<Aes128GcmSha256>, TlsError> {
        Ok(self)
    }
}

impl<R> TlsVerifier<Aes128GcmSha256> for Security<'_, R> {
    fn set_hostname_verification(&mut self, host: &str) -> Result<(), TlsError> {
        self.verifier.set_hostname_verification(host)
    }

    fn verify_certificate(
        &mut self,
        transcript: &Sha256,
        sent: CertificateRef<'_>,
    ) -> Result<(), TlsError> {
        let result = self.check_certificate(transcript, sent);
        self.conclude(result, Proof::Certificate)
    }

    fn verify_signature(&mut self, signature: CertificateVerifyRef<'_>) -> Result<(), TlsError> {
        let is_valid =
            self.proof == Proof::Certificate && self.verifier.verify_signature(signature).is_ok();
        self.conclude(
            if is_valid { Ok(()) } else { Err(TlsFault::BadCertificate) },
            Proof::Signature,
        )
    }
}

/// Returns `true` if a certificate has DNS names, and `host` is none of its alternative names.
fn lists_only_others(certificate: &EndEntityCert<'_>, host: &str) -> bool {
    let is_listed = |name| certificate.verify_is_valid_for_subject_name(&name).is_ok();
    // With `embedded-tls`, an IP address has to be written as a DNS name, which webpki ignores.
    let der = certificate.der();
    let mut entries = der.windows(2 + host.len()).filter_map(|bytes| bytes.split_first_chunk());
    certificate.valid_dns_names().next().is_some()
        && !ServerName::try_from(host).is_ok_and(is_listed)
        && !entries.any(|entry| entry == (&[DNS_NAME_TAG, host.len() as u8], host.as_bytes()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use embedded_tls::SignatureScheme;

    #[test]
    fn a_signature_needs_a_certificate_before() {
        let signature = CertificateVerifyRef {
            signature_scheme: SignatureScheme::EcdsaSecp256r1Sha256,
            signature: &[],
        };
        assert!(Security::new(&mut (), b"", "").verify_signature(signature).is_err());
    }

    #[test]
    fn a_handshake_without_a_certificate_does_not_count() {
        assert_eq!(Security::new(&mut (), b"", "").fault(&Ok(())), Some(TlsFault::BadCertificate));
    }
}
