//! The literals of a block (RFC 8878, 3.1.1.3.1).

use super::backward_bits::BackwardBits;
use super::frame::little_endian;
use super::huffman::Table;
use crate::wire::copy_exact;

/// The sizes in the header of the literals.
pub(super) struct Section<'a> {
    kind: Kind,
    /// The number of literals.
    pub(super) count: usize,
    /// `true` if the literals are in four streams. The sizes of the first three are before them.
    has_streams: bool,
    bytes: &'a [u8],
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Stored,
    /// One byte that is repeated.
    Repeated,
    /// Huffman codes after the description of their table.
    WithTable,
    /// Huffman codes for the table of an earlier block.
    SameTable,
}

impl<'a> Section<'a> {
    /// Splits the literals off a block. Returns `None` if they are incomplete.
    pub(super) fn split(block: &'a [u8]) -> Option<(Self, &'a [u8])> {
        let header = little_endian(block.get(..5).unwrap_or(block));
        let kind = match header & 3 {
            0 => Kind::Stored,
            1 => Kind::Repeated,
            2 => Kind::WithTable,
            _ => Kind::SameTable,
        };
        let is_plain = matches!(kind, Kind::Stored | Kind::Repeated);
        let format = header >> 2 & 3;
        // The size of the header in bytes, and the first bit and the number of bits of the count in it.
        let (header_len, first, width) = match format {
            0 | 2 if is_plain => (1, 3, 5),
            1 if is_plain => (2, 4, 12),
            _ if is_plain => (3, 4, 20),
            0 | 1 => (3, 4, 10),
            2 => (4, 4, 14),
            _ => (5, 4, 18),
        };
        let number = |first: u32| (header >> first) as usize & ((1 << width) - 1);
        let count = number(first);
        let len = match kind {
            Kind::Stored => count,
            Kind::Repeated => 1,
            Kind::WithTable | Kind::SameTable => number(first + width),
        };
        let (bytes, rest) = block.get(header_len..)?.split_at_checked(len)?;
        Some((Self { kind, count, has_streams: !is_plain && format != 0, bytes }, rest))
    }

    /// Decodes the literals to `out`, which has `count` bytes. If they have a Huffman table, it replaces `table`.
    /// Returns `None` if they are malformed.
    pub(super) fn decode(&self, table: &mut Table, out: &mut [u8]) -> Option<()> {
        match self.kind {
            Kind::Stored => copy_exact(out.get_mut(..self.bytes.len())?, self.bytes),
            Kind::Repeated => out.fill(*self.bytes.first()?),
            Kind::WithTable => self.decode_streams(table.read(self.bytes)?, table, out)?,
            Kind::SameTable if table.is_empty() => return None,
            Kind::SameTable => self.decode_streams(self.bytes, table, out)?,
        }
        Some(())
    }

    fn decode_streams(&self, codes: &[u8], table: &Table, out: &mut [u8]) -> Option<()> {
        if !self.has_streams {
            return table.decode(BackwardBits::new(codes)?, out);
        }
        let (sizes, mut codes) = codes.split_first_chunk::<6>()?;
        let mut split = |size: &[u8; 2]| codes.split_off(..usize::from(u16::from_le_bytes(*size)));
        let [a, b, c] = sizes.as_chunks().0 else { return None };
        let (first, second, third) = (split(a)?, split(b)?, split(c)?);
        let each = out.len().div_ceil(4);
        let (front, back) = out.split_at_mut_checked(2 * each)?;
        table.decode_pair([first, second], front.split_at_mut_checked(each)?)?;
        table.decode_pair([third, codes], back.split_at_mut_checked(each)?)
    }
}
