//! Verification of RSA signatures.

use crate::transport::tls::algorithm::{Algorithm, Method};
use core::ops::RangeInclusive;
use embedded_tls::SignatureScheme;
use rsa::modmath_support::{ModMathParams, public_key_from_be_bytes};
use rsa::signature::hazmat::PrehashVerifier;
use rsa::traits::FixedWidthUnsignedInt;
use rustls_pki_types::alg_id::{self, AlgorithmIdentifier};
use sha2::digest::{Digest, FixedOutputReset, const_oid::AssociatedOid};
use sha2::{Sha256, Sha384, Sha512};

/// RSA with keys of 2,048 to 4,096 bits: PKCS #1 v1.5 and PSS, with SHA-256, SHA-384 or SHA-512.
///
/// It more than doubles the stack of a handshake. The arithmetic is that of `rsa_heapless`, a fork of RustCrypto's `rsa` that
/// has not been audited. Its version is pinned, and it only verifies: it never sees a secret.
///
/// All keys are computed at 4,096 bits, so shorter ones are no faster.
pub const RSA: Algorithm = Algorithm(&[
    pkcs1::<Sha256>(alg_id::RSA_PKCS1_SHA256),
    pkcs1::<Sha384>(alg_id::RSA_PKCS1_SHA384),
    pkcs1::<Sha512>(alg_id::RSA_PKCS1_SHA512),
    pss::<Sha256>(alg_id::RSA_PSS_SHA256, SignatureScheme::RsaPssRsaeSha256),
    pss::<Sha384>(alg_id::RSA_PSS_SHA384, SignatureScheme::RsaPssRsaeSha384),
    pss::<Sha512>(alg_id::RSA_PSS_SHA512, SignatureScheme::RsaPssRsaeSha512),
]);

/// The lengths of a modulus, in bytes.
const MODULUS_LEN: RangeInclusive<usize> = 256..=512;

// Each further width would link the arithmetic again.
type Integer = fixed_bigint::FixedUInt<u32, { *MODULUS_LEN.end() / 4 }>;
type PublicKey = rsa::GenericRsaPublicKey<Integer, ModMathParams<Integer>>;

const fn pkcs1<D: Digest + AssociatedOid>(signature: AlgorithmIdentifier) -> Method {
    Method {
        key: alg_id::RSA_ENCRYPTION,
        signature,
        scheme: None,
        verify: |key, message, signature| {
            let (key, signature) = decode(key, signature)?;
            let key = rsa::pkcs1v15::GenericVerifyingKey::<D, _, _>::new(key);
            key.verify_prehash(&D::digest(message), &signature.into()).ok()
        },
    }
}

const fn pss<D: Digest + FixedOutputReset>(
    signature: AlgorithmIdentifier,
    scheme: SignatureScheme,
) -> Method {
    Method {
        key: alg_id::RSA_ENCRYPTION,
        signature,
        scheme: Some(scheme),
        verify: |key, message, signature| {
            let (key, signature) = decode(key, signature)?;
            let key = rsa::pss::GenericVerifyingKey::<D, _, _>::new(key);
            key.verify_prehash(&D::digest(message), &signature.into()).ok()
        },
    }
}

/// Returns a key and a signature as numbers, unless the key is weak or too long, or their lengths differ.
fn decode(key: &[u8], signature: &[u8]) -> Option<(PublicKey, Integer)> {
    let key = pkcs1::RsaPublicKey::try_from(key).ok()?;
    let (modulus, digits) = (key.modulus.as_bytes(), key.public_exponent.as_bytes());
    let mut exponent = [0; 4];
    exponent.get_mut(4_usize.checked_sub(digits.len())?..)?.copy_from_slice(digits);
    let exponent = u32::from_be_bytes(exponent);
    let is_strong = MODULUS_LEN.contains(&modulus.len()) && exponent > 1 && exponent % 2 == 1;
    if !is_strong || signature.len() != modulus.len() {
        return None;
    }
    let key = public_key_from_be_bytes(modulus, exponent).ok()?;
    Some((key, Integer::try_from_be_bytes_vartime(signature).ok()?))
}
