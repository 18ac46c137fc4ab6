//! The key of a client certificate.

use crate::transport::tls::error::SettingsError;
use core::fmt;
use p256::ecdsa::signature::hazmat::PrehashSigner;
use p256::ecdsa::{Signature, SigningKey};
use p256::pkcs8::DecodePrivateKey;

/// Signs with the private key of a client certificate, which is on the curve P-256.
///
/// [`PrivateKey`] has the key in memory. Implement the trait to keep it in a secure element:
///
/// ```
/// # struct SecureElement;
/// # impl SecureElement { fn sign(&mut self, _: u8, _: &[u8; 32]) -> Result<[u8; 64], ()> { Err(()) } }
/// struct Slot(SecureElement, u8);
///
/// impl kafka_edge::tls::Signer for Slot {
///     fn sign(&mut self, digest: &[u8; 32]) -> Option<[u8; 64]> {
///         self.0.sign(self.1, digest).ok()
///     }
/// }
/// ```
pub trait Signer {
    /// Returns the ECDSA signature of a SHA-256 digest: `r` and `s`, each in 32 bytes, big-endian.
    ///
    /// It is called once in each handshake in which the broker asks for a certificate, and may block. After `None`, the status
    /// shows [`TlsFault::SigningFailed`](crate::TlsFault::SigningFailed), and the client connects again later.
    fn sign(&mut self, digest: &[u8; 32]) -> Option<[u8; 64]>;

    /// Returns the public key, if it is known: `x` and `y`, each in 32 bytes, big-endian. With it, a certificate for another key is
    /// an error of the settings. Otherwise, only the broker notices that.
    fn public_key(&mut self) -> Option<[u8; 64]> {
        None
    }
}

/// A private key on the curve P-256, in memory. It is erased when it is dropped.
pub struct PrivateKey(SigningKey);

impl PrivateKey {
    /// Decodes a key in DER, in the format of PKCS #8 or SEC 1.
    ///
    /// `openssl pkey -in device.key -outform der -out device.key.der` converts one from PEM.
    ///
    /// # Errors
    /// [`SettingsError::InvalidKey`] if it is in PEM, encrypted, or not on P-256.
    pub fn from_der(der: &[u8]) -> Result<Self, SettingsError> {
        let key =
            p256::SecretKey::from_pkcs8_der(der).or_else(|_| p256::SecretKey::from_sec1_der(der));
        key.map(|key| Self(key.into())).map_err(|_| SettingsError::InvalidKey)
    }
}

impl Signer for PrivateKey {
    fn sign(&mut self, digest: &[u8; 32]) -> Option<[u8; 64]> {
        let signature: Signature = self.0.sign_prehash(digest).ok()?;
        Some(signature.to_bytes().into())
    }

    fn public_key(&mut self) -> Option<[u8; 64]> {
        self.0.verifying_key().to_encoded_point(false).as_bytes().last_chunk().copied()
    }
}

impl fmt::Debug for PrivateKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("PrivateKey").finish_non_exhaustive()
    }
}
