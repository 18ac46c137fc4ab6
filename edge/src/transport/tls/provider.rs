//! The inputs of a handshake of `embedded-tls`: random numbers, a verifier and the client certificate.

use crate::status::cause::TlsFault;
use crate::transport::tls::fault::fault_before_certificate;
use crate::transport::tls::settings::Identity;
use crate::transport::tls::signer::Signer;
use crate::transport::tls::verifier::{Proof, Verifier};
use embedded_tls::{
    Aes128GcmSha256, Certificate, CryptoProvider, CryptoRngCore, Sha256, SignatureScheme, TlsError,
    TlsVerifier,
};
use p256::ecdsa::Signature;
use p256::ecdsa::signature::{self, SignerMut, digest::Digest as _};

/// An ECDSA signature on P-256 in DER.
type Encoded = heapless::Vec<u8, 72>;

/// The cryptography of one handshake.
pub(super) struct Provider<'a, 'b, R> {
    random: &'a mut R,
    verifier: Verifier<'a>,
    identity: Option<&'a mut Identity<'b>>,
    /// `true` if the broker has asked for a client certificate.
    is_asked: bool,
    has_failed_to_sign: bool,
}

impl<'a, 'b, R> Provider<'a, 'b, R> {
    pub(super) fn new(
        random: &'a mut R,
        verifier: Verifier<'a>,
        identity: Option<&'a mut Identity<'b>>,
    ) -> Self {
        Self { random, verifier, identity, is_asked: false, has_failed_to_sign: false }
    }

    /// Returns the reason why a handshake has failed or must not count, where its result does not tell.
    pub(super) fn fault(&self, result: &Result<(), TlsError>) -> Option<TlsFault> {
        match (self.verifier.proof(), result) {
            (Proof::Refused(fault), _) => Some(*fault),
            // Any message, also the last one, gives these if it ends early.
            (_, Err(TlsError::ParseError(_) | TlsError::InvalidHandshake)) => {
                Some(TlsFault::SplitHandshake)
            }
            (Proof::Signature, _) => self.has_failed_to_sign.then_some(TlsFault::SigningFailed),
            // `embedded-tls` 0.19 also accepts a broker that leaves out its proof.
            (_, Ok(())) => Some(TlsFault::BadCertificate),
            // The verifier has not refused, so these come from decoding a message that ends early.
            (
                _,
                Err(
                    TlsError::InvalidCertificate
                    | TlsError::InvalidCertificateRequest
                    | TlsError::InvalidExtensionsLength
                    | TlsError::InvalidSignature
                    | TlsError::InvalidSignatureScheme,
                ),
            ) => Some(TlsFault::SplitHandshake),
            (Proof::None, Err(error)) => fault_before_certificate(error),
            _ => None,
        }
    }

    /// Returns the fault to report if the broker answers the handshake with an alert.
    pub(super) fn meaning_of_alert(&self) -> TlsFault {
        match (self.is_asked, &self.identity) {
            (false, _) => TlsFault::Other,
            (true, None) => TlsFault::ClientCertificateRequired,
            (true, Some(_)) => TlsFault::ClientCertificateRefused,
        }
    }
}

impl<R: CryptoRngCore> CryptoProvider for Provider<'_, '_, R> {
    type CipherSuite = Aes128GcmSha256;
    type Signature = Encoded;

    fn rng(&mut self) -> impl CryptoRngCore {
        &mut *self.random
    }

    // After an error here, `embedded-tls` would skip all checks.
    fn verifier(&mut self) -> Result<&mut impl TlsVerifier<Aes128GcmSha256>, TlsError> {
        Ok(&mut self.verifier)
    }

    fn client_cert(&mut self) -> Option<Certificate<impl AsRef<[u8]>>> {
        self.is_asked = true;
        // A broker that has left out its proof must not learn who the device is.
        let identity =
            self.identity.as_ref().filter(|_| matches!(self.verifier.proof(), Proof::Signature));
        identity.map(|identity| Certificate::X509(identity.certificate))
    }

    fn signer(&mut self) -> Result<(impl SignerMut<Encoded>, SignatureScheme), TlsError> {
        let key = &mut *self.identity.as_mut().ok_or(TlsError::InvalidPrivateKey)?.key;
        Ok((
            Signing { key, has_failed: &mut self.has_failed_to_sign },
            SignatureScheme::EcdsaSecp256r1Sha256,
        ))
    }
}

struct Signing<'a> {
    key: &'a mut dyn Signer,
    has_failed: &'a mut bool,
}

impl SignerMut<Encoded> for Signing<'_> {
    // `embedded-tls` 0.19 panics at an error, so it gets an empty signature instead.
    fn try_sign(&mut self, message: &[u8]) -> Result<Encoded, signature::Error> {
        let signature = self.key.sign(&Sha256::digest(message).into());
        let signature = signature.and_then(|bytes| Signature::from_slice(&bytes).ok());
        let encoded = signature.and_then(|it| Encoded::from_slice(it.to_der().as_bytes()).ok());
        *self.has_failed = encoded.is_none();
        Ok(encoded.unwrap_or_default())
    }
}
