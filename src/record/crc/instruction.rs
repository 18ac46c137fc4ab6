//! Computes CRC-32C with the instruction that x86_64 and aarch64 have for it, and CRC-32 with a table.

pub(super) use super::table::Crc32;

pub(super) struct Crc32c;

impl Crc32c {
    pub(super) fn of(bytes: &[u8]) -> u32 {
        crc32c::crc32c(bytes)
    }

    pub(super) fn append(crc: u32, bytes: &[u8]) -> u32 {
        crc32c::crc32c_append(crc, bytes)
    }
}
