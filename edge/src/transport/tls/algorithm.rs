//! Signature algorithms, as `rustls-webpki` takes them.

use core::fmt;
use embedded_tls::SignatureScheme;
use p256::ecdsa::signature::digest::Digest as _;
use rustls_pki_types::alg_id::{self, AlgorithmIdentifier};
use rustls_pki_types::{InvalidSignature, SignatureVerificationAlgorithm};

/// A family of keys and signatures that brokers and their CAs may use. A program links only those that it names.
#[derive(Clone, Copy, Debug)]
pub struct Algorithm(pub(super) &'static [Method]);

impl Algorithm {
    /// Returns the verifiers of this family, for `tools/conformance/tls/wycheproof`.
    #[doc(hidden)]
    pub fn verifiers(self) -> impl Iterator<Item = &'static dyn SignatureVerificationAlgorithm> {
        self.0.iter().map(|method| method as _)
    }
}

/// ECDSA on the curve P-256, with SHA-256.
pub const P256: Algorithm = Algorithm(&[Method {
    key: alg_id::ECDSA_P256,
    signature: alg_id::ECDSA_SHA256,
    scheme: Some(SignatureScheme::EcdsaSecp256r1Sha256),
    // The handshake links this implementation of SHA-256 in any case.
    verify: |key, message, signature| {
        verify_p256(key, &embedded_tls::Sha256::digest(message), signature)
    },
}]);

/// ECDSA on the curve P-384, with SHA-256 or SHA-384, and on P-256 with SHA-384.
#[cfg(feature = "tls-p384")]
pub const P384: Algorithm = Algorithm(&[
    Method {
        key: alg_id::ECDSA_P384,
        signature: alg_id::ECDSA_SHA384,
        scheme: Some(SignatureScheme::EcdsaSecp384r1Sha384),
        verify: |key, message, signature| verify_p384(key, &sha384(message), signature),
    },
    Method {
        key: alg_id::ECDSA_P384,
        signature: alg_id::ECDSA_SHA256,
        scheme: None,
        verify: |key, message, signature| {
            verify_p384(key, &embedded_tls::Sha256::digest(message), signature)
        },
    },
    Method {
        key: alg_id::ECDSA_P256,
        signature: alg_id::ECDSA_SHA384,
        scheme: None,
        verify: |key, message, signature| verify_p256(key, &sha384(message), signature),
    },
]);

/// The number of methods in all algorithms.
pub(super) const MAX_METHODS: usize = 10;

/// One kind of signature by one kind of key.
pub(super) struct Method {
    pub(super) key: AlgorithmIdentifier,
    pub(super) signature: AlgorithmIdentifier,
    /// Its name in a handshake, if TLS 1.3 allows it there and not only in certificates.
    pub(super) scheme: Option<SignatureScheme>,
    pub(super) verify: fn(key: &[u8], message: &[u8], signature: &[u8]) -> Option<()>,
}

// The trait below has this in its vtable, where a derived one would link 2 KB of formatting.
impl fmt::Debug for Method {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Method")
    }
}

impl SignatureVerificationAlgorithm for Method {
    fn public_key_alg_id(&self) -> AlgorithmIdentifier {
        self.key
    }

    fn signature_alg_id(&self) -> AlgorithmIdentifier {
        self.signature
    }

    fn verify_signature(
        &self,
        key: &[u8],
        message: &[u8],
        signature: &[u8],
    ) -> Result<(), InvalidSignature> {
        (self.verify)(key, message, signature).ok_or(InvalidSignature)
    }
}

fn verify_p256(key: &[u8], digest: &[u8], signature: &[u8]) -> Option<()> {
    use p256::ecdsa::{Signature, VerifyingKey, signature::hazmat::PrehashVerifier};
    let key = VerifyingKey::from_sec1_bytes(key).ok()?;
    key.verify_prehash(digest, &Signature::from_der(signature).ok()?).ok()
}

#[cfg(feature = "tls-p384")]
fn verify_p384(key: &[u8], digest: &[u8], signature: &[u8]) -> Option<()> {
    use p384::ecdsa::{Signature, VerifyingKey, signature::hazmat::PrehashVerifier};
    let key = VerifyingKey::from_sec1_bytes(key).ok()?;
    key.verify_prehash(digest, &Signature::from_der(signature).ok()?).ok()
}

#[cfg(feature = "tls-p384")]
fn sha384(message: &[u8]) -> [u8; 48] {
    <sha2::Sha384 as sha2::Digest>::digest(message).into()
}
