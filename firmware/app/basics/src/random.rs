//! Random numbers for keys and nonces, from the board's noise.

use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::SeedableRng;
use sha2::{Digest, Sha256};

/// A cryptographic random number generator.
pub type Random = ChaCha20Rng;

/// Returns a generator whose seed is the hash of 4,096 bytes from `noise`.
///
/// The bytes may be biased and correlated, as long as they have 256 bits of entropy together. The source is not needed afterwards.
///
/// # Panics
/// Panics if the source is stuck, and repeats the same 64 bytes.
pub fn random(mut noise: impl FnMut(&mut [u8])) -> Random {
    let mut hash = Sha256::new();
    let mut sample = [0; 64];
    let mut changes = 0;
    for _ in 0..64 {
        let previous = sample;
        noise(&mut sample);
        changes += u32::from(sample != previous);
        hash.update(sample);
    }
    assert!(changes > 1, "the hardware's source of random numbers is stuck");
    Random::from_seed(hash.finalize().into())
}
