//! TLS for devices.

use crate::status::cause::{Cause, TlsFault};
use crate::transport::connect::Connect;
use embedded_io_async::{Error as _, ErrorKind};
pub use embedded_tls::CryptoRngCore;
use embedded_tls::pki::CertVerifier;
use embedded_tls::{
    Aes128GcmSha256, Certificate, CertificateEntryRef, CertificateRef, CertificateVerifyRef,
    CryptoProvider, MaxFragmentLength, NoClock, Sha256, TlsConfig, TlsConnection, TlsContext,
    TlsError, TlsVerifier,
};

/// The longest host name that the verifier of `embedded-tls` 0.19 takes.
const MAX_NAME: usize = 64;

/// Connects over TLS 1.3, by `embedded-tls`.
///
/// ```
/// use embedded_nal_async::{Dns, TcpConnect};
/// use kafka_edge::{Ram, Runner, Tcp, Tls, tls::CryptoRngCore};
///
/// /// The certificate of the authority that has issued those of the brokers, in DER.
/// const AUTHORITY: &[u8] = b"..";
///
/// async fn run(mut runner: Runner<'_>, stack: impl TcpConnect, dns: impl Dns, random: impl CryptoRngCore) {
///     let (mut incoming, mut outgoing) = ([0; 2_304], [0; 1_024]);
///     let network = Tls::new(Tcp::new(stack, dns), AUTHORITY, random, &mut incoming, &mut outgoing);
///     runner.run(network, Ram).await
/// }
/// ```
///
/// # Certificates
/// The broker has to prove that it owns a certificate for its host name, which the authority has issued itself, without
/// others between them. Both need keys on the curve P-256. Dates are not checked, since many devices do not know the time.
/// A host name of more than 64 bytes fails with [`TlsFault::NameTooLong`].
///
/// # Memory
/// Brokers send their certificates in one piece, and later a ticket that can be longer. Both have to fit into `incoming`:
/// usually, 2,304 bytes are enough. The client asks for pieces of at most 1, 2, 4 or 16 KB, the largest that fit with 256
/// bytes more. `outgoing` needs 1,024 bytes. The handshake takes about 26 KB of stack.
pub struct Tls<'b, C, R> {
    network: C,
    authority: &'b [u8],
    random: R,
    incoming: &'b mut [u8],
    outgoing: &'b mut [u8],
    /// `true` if the last attempt has failed for its host name. `TlsError` has no variant for that.
    is_name_too_long: bool,
}

impl<'b, C: Connect, R: CryptoRngCore> Tls<'b, C, R> {
    /// Returns a connector that encrypts the connections of another one.
    ///
    /// `authority` is a certificate in DER. `random` is the random number generator of the device: if others can predict its
    /// numbers, they can read everything. The buffers serve each connection in turn.
    pub const fn new(
        network: C,
        authority: &'b [u8],
        random: R,
        incoming: &'b mut [u8],
        outgoing: &'b mut [u8],
    ) -> Self {
        Self { network, authority, random, incoming, outgoing, is_name_too_long: false }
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
        self.is_name_too_long = host.len() > MAX_NAME;
        if self.is_name_too_long {
            return Err(TlsError::InsufficientSpace);
        }
        let config = TlsConfig::new().with_server_name(host);
        let config = match self.incoming.len() {
            16_640.. => config,
            4_352.. => config.with_max_fragment_length(MaxFragmentLength::Bits12),
            2_304.. => config.with_max_fragment_length(MaxFragmentLength::Bits11),
            _ => config.with_max_fragment_length(MaxFragmentLength::Bits10),
        };
        let connection = self.network.connect(host, port).await;
        let connection = connection.map_err(|error| TlsError::Io(error.kind()))?;
        let mut tls = TlsConnection::new(connection, self.incoming, self.outgoing);
        let mut security = Security {
            random: &mut self.random,
            authority: self.authority,
            verifier: CertVerifier::new(Certificate::X509(self.authority)),
            proof: Proof::None,
        };
        tls.open(TlsContext::new(&config, &mut security)).await?;
        // `embedded-tls` 0.19 also accepts a broker that leaves out its certificate.
        if security.proof != Proof::Signature {
            return Err(TlsError::InvalidCertificate);
        }
        Ok(tls)
    }

    fn close(&mut self) -> impl Future<Output = ()> {
        self.network.close()
    }

    fn diagnose(&self, error: &TlsError) -> Cause {
        match error {
            _ if self.is_name_too_long => {
                Cause::Tls(TlsFault::NameTooLong, ErrorKind::InvalidInput)
            }
            TlsError::Io(_) | TlsError::IoError => Cause::Unreachable(error.kind()),
            TlsError::InvalidCertificate | TlsError::InvalidSignature => {
                Cause::Tls(TlsFault::BadCertificate, error.kind())
            }
            _ => Cause::Tls(TlsFault::Other, error.kind()),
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
        // `embedded-tls` 0.19 does not check whether the owner of a certificate may issue others.
        let is_authority = |entry: &CertificateEntryRef<'_>| matches!(entry, CertificateEntryRef::X509(bytes) if *bytes == self.authority);
        if !sent.entries.iter().skip(1).all(is_authority) {
            return Err(TlsError::InvalidCertificate);
        }
        self.verifier.verify_certificate(transcript, sent)?;
        self.proof = Proof::Certificate;
        Ok(())
    }

    fn verify_signature(&mut self, signature: CertificateVerifyRef<'_>) -> Result<(), TlsError> {
        if self.proof != Proof::Certificate {
            return Err(TlsError::InvalidHandshake);
        }
        self.verifier.verify_signature(signature)?;
        self.proof = Proof::Signature;
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use embedded_tls::SignatureScheme;
    use rand_core::OsRng;

    const AUTHORITY: &[u8] = b"authority";

    fn security(random: &mut OsRng) -> Security<'_, OsRng> {
        let verifier = CertVerifier::new(Certificate::X509(AUTHORITY));
        Security { random, authority: AUTHORITY, verifier, proof: Proof::None }
    }

    #[test]
    fn only_the_authority_can_issue_certificates() {
        let (mut random, transcript) = (OsRng, Sha256::default());
        for (issuer, is_refused) in [(AUTHORITY, false), (b"another", true)] {
            let mut sent = CertificateRef::with_context(&[]);
            sent.add(CertificateEntryRef::X509(b"broker")).unwrap();
            sent.add(CertificateEntryRef::X509(issuer)).unwrap();
            let result = security(&mut random).verify_certificate(&transcript, sent);
            // After this check, `embedded-tls` finds out that these are no certificates.
            assert_eq!(
                matches!(result, Err(TlsError::InvalidCertificate)),
                is_refused,
                "{result:?}"
            );
        }
    }

    #[test]
    fn a_signature_needs_a_certificate_before() {
        let signature = CertificateVerifyRef {
            signature_scheme: SignatureScheme::EcdsaSecp256r1Sha256,
            signature: &[],
        };
        let result = security(&mut OsRng).verify_signature(signature);
        assert!(matches!(result, Err(TlsError::InvalidHandshake)), "{result:?}");
    }
}
