//! Hexadecimal text.

use std::fmt;

/// Parses bytes of two digits each. Ignores white space, and `0x` before a byte.
///
/// Returns `None` if there is any other character, or an odd number of digits.
pub fn parse(text: &[u8]) -> Option<Vec<u8>> {
    let (mut digits, mut rest) = (Vec::with_capacity(text.len()), text);
    loop {
        rest = match rest {
            [] => break,
            [b'0', b'x' | b'X', after @ ..] if digits.len() % 2 == 0 => after,
            [space, after @ ..] if space.is_ascii_whitespace() => after,
            [digit, after @ ..] => {
                digits.push(*digit);
                after
            }
        };
    }
    let value = |digit: u8| char::from(digit).to_digit(16);
    let byte = |pair: &[u8]| match *pair {
        [high, low] => Some((value(high)? << 4 | value(low)?) as u8),
        _ => None,
    };
    digits.chunks(2).map(byte).collect()
}

/// Returns two lower-case digits for each byte.
pub fn print(bytes: &[u8]) -> String {
    Hex(bytes).to_string()
}

/// Prints two lower-case digits for each byte.
#[derive(Clone, Copy, Debug)]
pub struct Hex<'b>(pub &'b [u8]);

impl fmt::Display for Hex<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let digit = |value: u8| b"0123456789abcdef"[usize::from(value & 15)];
        for bytes in self.0.chunks(32) {
            let mut line = [[0; 2]; 32];
            for (pair, byte) in line.iter_mut().zip(bytes) {
                *pair = [digit(byte >> 4), digit(*byte)];
            }
            f.write_str(str::from_utf8(line[..bytes.len()].as_flattened()).unwrap_or_default())?;
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn bytes_come_back() {
        let all: Vec<u8> = (0..=255).collect();
        assert_eq!(parse(print(&all).as_bytes()), Some(all));
    }

    #[test]
    fn spaces_and_prefixes_are_passed_over() {
        assert_eq!(parse(b" 0x00 01\n0xfF\t0X10 "), Some(vec![0, 1, 255, 16]));
        assert_eq!(parse(b"0x0x"), Some(vec![]));
        assert_eq!(parse(b""), Some(vec![]));
    }

    #[test]
    fn what_is_not_hex_is_refused() {
        for text in [&b"0"[..], b"abc", b"0g", b"00,", b"a0xb", b"\xff\xff"] {
            assert_eq!(parse(text), None, "{text:?}");
        }
    }
}
