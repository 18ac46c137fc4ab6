//! Hashes that stand for names and contents.

use core::hash::Hasher;
use fnv::FnvHasher;

/// The 64-bit FNV-1a hash of some bytes, by default of none. It is part of the store format.
#[derive(Clone, Copy, PartialEq)]
pub(crate) struct Fingerprint(u64);

impl Default for Fingerprint {
    fn default() -> Self {
        Self(FnvHasher::default().finish())
    }
}

impl Fingerprint {
    pub(crate) fn of(bytes: &[u8]) -> Self {
        Self::default().extend(bytes)
    }

    /// Returns the hash of the bytes so far, followed by `bytes`.
    #[inline(never)]
    pub(crate) fn extend(self, bytes: &[u8]) -> Self {
        let mut hasher = FnvHasher::with_key(self.0);
        hasher.write(bytes);
        Self(hasher.finish())
    }

    pub(crate) fn is_empty(self) -> bool {
        self == Self::default()
    }

    /// Returns the hash as a number, which is 0 for no bytes.
    pub(crate) fn pack(self) -> u64 {
        self.0 ^ Self::default().0
    }

    pub(crate) fn unpack(number: u64) -> Self {
        Self(number ^ Self::default().0)
    }
}
