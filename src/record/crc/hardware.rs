//! Computes the checksums with the instructions of x86_64 and aarch64.

use crc_fast::{CrcAlgorithm, Digest};

pub(super) struct Crc32c;

impl Crc32c {
    pub(super) fn append(crc: u32, bytes: &[u8]) -> u32 {
        if has_fast_vectors() {
            append(CrcAlgorithm::Crc32Iscsi, crc, bytes)
        } else {
            crc32c::crc32c_append(crc, bytes)
        }
    }
}

pub(super) struct Crc32;

impl Crc32 {
    pub(super) fn append(crc: u32, bytes: &[u8]) -> u32 {
        append(CrcAlgorithm::Crc32IsoHdlc, crc, bytes)
    }
}

/// Returns `true` if the vector instructions of crc-fast beat the processor's plain instruction for CRC-32C.
fn has_fast_vectors() -> bool {
    // Without AVX-512, crc-fast takes up to 1.5 times as long as the plain instruction.
    #[cfg(target_arch = "x86_64")]
    return std::is_x86_feature_detected!("avx512vl");
    // The instructions belong to the extension for AES. Without it, as on a Raspberry Pi 4, crc-fast uses only tables.
    #[cfg(target_arch = "aarch64")]
    return std::arch::is_aarch64_feature_detected!("aes");
}

/// Continues `crc` with `bytes`, by crc-fast.
#[inline]
fn append(algorithm: CrcAlgorithm, crc: u32, bytes: &[u8]) -> u32 {
    // In both algorithms, the state is the inverted checksum.
    let mut digest = Digest::new_with_init_state(algorithm, (!crc).into());
    digest.update(bytes);
    digest.finalize() as u32
}
