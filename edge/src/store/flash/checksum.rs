//! CRC-32C, and the correction of one flipped bit with it.

use crc::CRC_32_ISCSI;
use kafka_codec::record::ValueSum;

/// Continues a checksum with more bytes. That of no bytes is 0. The store shares the code and the table of record batches.
pub(super) fn crc32c(so_far: u32, bytes: &[u8]) -> u32 {
    let mut sum = ValueSum { len: 0, crc: so_far };
    sum.update(bytes);
    sum.crc
}

/// Corrects the message that consists of `prefix` and `rest`. `syndrome` is its checksum XOR the stored one. Returns `false` if
/// more than one bit is wrong.
pub(super) fn correct(syndrome: u32, prefix: &mut [u8], rest: &mut [u8]) -> bool {
    if syndrome.count_ones() <= 1 {
        return true;
    }
    // A CRC is linear, so the syndrome depends only on the distance of the flipped bit from the end.
    let mut expected = 1_u32;
    for byte in prefix.iter_mut().chain(rest).rev() {
        for bit in (0..8).rev() {
            expected = (expected >> 1) ^ ((expected & 1) * CRC_32_ISCSI.poly.reverse_bits());
            if expected == syndrome {
                *byte ^= 1 << bit;
                return true;
            }
        }
    }
    false
}
