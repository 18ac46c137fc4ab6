//! Follows the bounds of TLS records. `embedded-tls` loses the start of a record if its read is cancelled within one.

const HEADER_LEN: u32 = 5;

/// The position in the records that a broker sends.
#[derive(Clone, Copy, Default)]
pub struct Records {
    /// The number of bytes that have been read of the current record.
    read: u32,
    /// The last two bytes of its header, which are the length of its content.
    len: u16,
}

impl Records {
    /// Returns the position after `bytes`.
    pub fn after(mut self, bytes: &[u8]) -> Self {
        for byte in bytes {
            self.read += 1;
            if self.read <= HEADER_LEN {
                self.len = self.len << 8 | u16::from(*byte);
            }
            if self.read == HEADER_LEN + u32::from(self.len) {
                self.read = 0;
            }
        }
        self
    }

    pub const fn is_within_record(self) -> bool {
        self.read > 0
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn records_end_at_their_lengths_in_any_chunks() {
        let record =
            |len: u16| [&[23, 3, 3], &len.to_be_bytes()[..], &vec![0; len.into()]].concat();
        let (stream, ends) = ([17, 0, 256, 16_640].map(record).concat(), [22, 27, 288, 16_933]);
        for chunk_len in 1..30 {
            let (mut records, mut position) = (Records::default(), 0);
            for chunk in stream.chunks(chunk_len) {
                records = records.after(chunk);
                position += chunk.len();
                assert_eq!(records.is_within_record(), !ends.contains(&position), "{position}");
            }
        }
    }
}
