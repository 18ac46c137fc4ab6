//! CRC-32C, and the correction of one flipped bit with it.

use crc::{CRC_32_ISCSI, Crc, Table};

pub(super) static CRC: Crc<u32, Table<0>> = Crc::<u32, Table<0>>::new(&CRC_32_ISCSI);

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
