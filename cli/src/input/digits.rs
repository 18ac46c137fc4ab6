//! Hex and base64 that arrive in chunks.

use std::io;

/// Turns digits into bytes, and ignores white space between them.
#[derive(Clone, Copy)]
pub(super) struct Digits {
    is_hex: bool,
    /// The bits of the last digits. The lowest `len` of them are not in a byte yet.
    bits: u32,
    len: u32,
    /// The number of characters so far.
    count: u64,
}

impl Digits {
    pub(super) const HEX: Self = Self { is_hex: true, bits: 0, len: 0, count: 0 };
    /// Base64 in both of its alphabets.
    pub(super) const BASE64: Self = Self { is_hex: false, ..Self::HEX };

    /// Appends the bytes that `text` completes to `bytes`.
    ///
    /// # Errors
    /// At the first character that is no digit.
    pub(super) fn read(&mut self, text: &[u8], bytes: &mut Vec<u8>) -> io::Result<()> {
        for c in text {
            self.count += 1;
            let (value, width) = match (self.is_hex, c) {
                (_, c) if c.is_ascii_whitespace() => continue,
                (true, b'0'..=b'9') => (c - b'0', 4),
                (true, b'a'..=b'f' | b'A'..=b'F') => (c.to_ascii_lowercase() - b'a' + 10, 4),
                (false, b'A'..=b'Z') => (c - b'A', 6),
                (false, b'a'..=b'z') => (c - b'a' + 26, 6),
                (false, b'0'..=b'9') => (c - b'0' + 52, 6),
                (false, b'+' | b'-') => (62, 6),
                (false, b'/' | b'_') => (63, 6),
                (false, b'=') => {
                    self.len = 0;
                    continue;
                }
                _ => {
                    let form = if self.is_hex { "hex" } else { "base64" };
                    let (c, at) = (c.escape_ascii(), self.count);
                    return Err(io::Error::other(format!("not {form}: '{c}' at character {at}")));
                }
            };
            (self.bits, self.len) = (self.bits << width | u32::from(value), self.len + width);
            if self.len >= u8::BITS {
                self.len -= u8::BITS;
                bytes.push((self.bits >> self.len) as u8);
            }
        }
        Ok(())
    }
}
