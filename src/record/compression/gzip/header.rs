//! The header of gzip.

use super::{Crc32, HEADER};

const CHECKSUM: u8 = 1 << 1;
const EXTRA: u8 = 1 << 2;
const NAME: u8 = 1 << 3;
const COMMENT: u8 = 1 << 4;
const RESERVED: u8 = 0xe0;

/// The header of a member, which is read byte by byte. Its checksum is skipped, since that of the batch covers the same
/// bytes.
pub(super) struct Header {
    /// The flag of the current part, or 0 for the part that all headers have.
    part: u8,
    /// The number of bytes of this part that have been read.
    at: u32,
    /// The size of the extra field, and of its length.
    extra: u32,
    /// The flags of the parts that follow.
    flags: u8,
}

impl Header {
    pub(super) const fn new() -> Self {
        Self { part: 0, at: 0, extra: 2, flags: 0 }
    }

    /// Returns `true` if no byte has been read.
    pub(super) const fn is_empty(&self) -> bool {
        self.part == 0 && self.at == 0
    }

    /// Reads the next byte. Returns `true` if it is the last one, and `None` if the header is invalid.
    pub(super) fn push(&mut self, byte: u8) -> Option<bool> {
        let at = self.at;
        self.at += 1;
        let is_complete = match self.part {
            0 => {
                match at {
                    0..3 if HEADER.get(at as usize) != Some(&byte) => return None,
                    3 if byte & RESERVED != 0 => return None,
                    3 => self.flags = byte,
                    _ => {}
                }
                self.at as usize == HEADER.len()
            }
            EXTRA => {
                if at < 2 {
                    self.extra += u32::from(byte) << (8 * at);
                }
                self.at == self.extra
            }
            CHECKSUM => at == 1,
            _ => byte == 0,
        };
        if is_complete {
            let mut parts = [EXTRA, NAME, COMMENT, CHECKSUM].into_iter();
            let next = parts.find(|part| self.flags & part != 0);
            (self.part, self.at) = (next.unwrap_or(0), 0);
            self.flags &= !self.part;
            return Some(next.is_none());
        }
        Some(false)
    }
}

/// Returns `true` if a complete header has no checksum, or the right one.
pub(super) fn has_right_checksum(header: &[u8]) -> bool {
    let has_checksum = header.get(3).is_some_and(|flags| flags & CHECKSUM != 0);
    let is_right = |(front, sum): (_, &[u8; 2])| *sum == (Crc32::of(front) as u16).to_le_bytes();
    !has_checksum || header.split_last_chunk().is_some_and(is_right)
}
