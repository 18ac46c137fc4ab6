//! Computes the checksums with the instructions of x86_64 and aarch64.

use crc_fast::{CrcAlgorithm, Digest};

/// Continues `crc` with the crate crc32c, if that is the faster one for `bytes` on this processor.
// Without AVX-512, crc-fast takes up to 1.5 times as long from 128 bytes on. With it, and on aarch64, crc-fast has
// code for vector instructions that crc32c lacks.
#[cfg_attr(not(target_arch = "x86_64"), allow(unused_variables))]
#[inline]
fn by_crc32c(algorithm: CrcAlgorithm, crc: u32, bytes: &[u8]) -> Option<u32> {
    #[cfg(target_arch = "x86_64")]
    {
        extern crate std;
        if algorithm == CrcAlgorithm::Crc32Iscsi
            && bytes.len() >= 128
            && !std::is_x86_feature_detected!("avx512vl")
        {
            return Some(crc32c::crc32c_append(crc, bytes));
        }
    }
    None
}

macro_rules! checksums { ($($name:ident: $algorithm:ident;)*) => { $(
    pub(super) struct $name;

    impl $name {
        pub(super) fn of(bytes: &[u8]) -> u32 {
            by_crc32c(CrcAlgorithm::$algorithm, 0, bytes)
                .unwrap_or_else(|| crc_fast::checksum(CrcAlgorithm::$algorithm, bytes) as u32)
        }

        pub(super) fn append(crc: u32, bytes: &[u8]) -> u32 {
            by_crc32c(CrcAlgorithm::$algorithm, crc, bytes).unwrap_or_else(|| {
                // In both algorithms, the state is the inverted checksum.
                let mut digest = Digest::new_with_init_state(CrcAlgorithm::$algorithm, (!crc).into());
                digest.update(bytes);
                digest.finalize() as u32
            })
        }
    }
)* } }
checksums! {
    Crc32c: Crc32Iscsi;
    Crc32: Crc32IsoHdlc;
}
