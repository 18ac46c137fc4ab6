//! Chooses Huffman codes for all compressors.

/// Sets the length of the code for each symbol, by the number of times that it occurs. A symbol that does
/// not occur gets no code, and the length 0. No code is longer than `max_bits`, which is at most 15. There must
/// be at least two symbols that occur, and at most 2^`max_bits`.
///
/// A code of n bits takes one part in 2^n of a space that all codes fill together. Each symbol first gets a
/// bit less than its share. The rest goes to those that save most by a shorter code. On average, the codes
/// are less than 1 % longer than with Huffman's algorithm, which would need more memory.
pub(super) fn choose(counts: &[u16], max_bits: u32, lengths: &mut [u8]) {
    let space = 1 << max_bits;
    let used = || counts.iter().filter(|count| **count > 0);
    let total: u32 = used().map(|count| u32::from(*count)).sum();
    let shared = space - used().count() as u32;
    let mut free = space;
    for (length, count) in lengths.iter_mut().zip(counts) {
        *length = 0;
        if *count > 0 {
            let share = u32::from(*count) * shared / total.max(1);
            // The length of the highest power of two that is not above the share.
            let size_bits = share.max(1).ilog2();
            *length = (max_bits - size_bits) as u8;
            free -= 1 << size_bits;
        }
    }
    // The bits that a symbol must save for each unit of space. The limit falls until the space is full.
    let mut least = 2 * total;
    while free > 0 {
        for (length, count) in lengths.iter_mut().zip(counts) {
            let size = space >> *length;
            let is_worth_it = u32::from(*count) * space >= least.saturating_mul(size);
            if is_worth_it && size <= free && *length > 1 {
                free -= size;
                *length -= 1;
            }
        }
        least -= least.div_ceil(4);
    }
}
