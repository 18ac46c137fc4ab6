//! Appends a record whose value the caller writes directly into the batch.

use super::{BatchBuilder, put_numbers, too_small};
use crate::error::Result;
use crate::record::item::put_nullable;
use crate::wire::varint;

impl BatchBuilder<'_> {
    /// Appends a record without headers, and returns the `value_len` bytes of its value for the caller to fill.
    ///
    /// A value that comes from flash or from a file then needs no buffer of its own.
    ///
    /// ```
    /// use kafka_codec::record::{BatchBuilder, BatchOptions, Record, encode_batch};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// let (mut buffer, mut expected) = ([0; 100], [0; 100]);
    /// let mut batch = BatchBuilder::new(&mut buffer, BatchOptions::default())?;
    /// batch.append_in_place(-1, None, 4)?.copy_from_slice(b"20.5");
    /// batch.finish();
    ///
    /// let record = Record { value: Some(b"20.5"), ..Record::default() };
    /// encode_batch(BatchOptions::default(), [record], &mut expected)?;
    /// assert_eq!(buffer, expected);
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// The errors of [`append`](Self::append).
    pub fn append_in_place(
        &mut self,
        timestamp: i64,
        key: Option<&[u8]>,
        value_len: usize,
    ) -> Result<&mut [u8]> {
        // No batch is that large, and the sums cannot overflow.
        let value_len = value_len.min(i32::MAX as usize);
        let with_length = |len: usize| varint::length_len(len) + len;
        let fields = with_length(key.map_or(0, <[u8]>::len)).saturating_add(with_length(value_len));
        let fit = self.fit_of(timestamp, fields.min(i32::MAX as usize) + 1)?;
        let (start, end) = (self.position, self.position + fit.size);
        let error = too_small(end, self.buffer.len());
        if end > self.buffer.len() {
            return Err(error);
        }
        self.base_timestamp.get_or_insert(timestamp);
        self.advance(end, timestamp, self.next_offset_delta);
        let out = self.buffer.get_mut(start..end).and_then(|out| {
            let out = put_nullable(put_numbers(out, 0, &fit)?, key)?;
            varint::put(out, (value_len as u64) << 1)?.split_last_mut()
        });
        let (header_count, value) = out.ok_or(error)?;
        *header_count = 0;
        Ok(value)
    }
}

#[cfg(test)]
mod tests {
    use crate::record::{BatchBuilder, BatchOptions, Record, encode_batch};

    #[test]
    fn records_have_the_bytes_of_append_and_need_as_much_room() {
        for len in [0, 1, 50, 57, 58, 63, 64, 300] {
            for key in [None, Some(&b""[..]), Some(&[7; 70][..])] {
                let value = &[9; 300][..len];
                let records = [1_000, 400_000].map(|timestamp| Record {
                    timestamp,
                    key,
                    value: Some(value),
                    ..Record::default()
                });
                let mut expected = [0xa5; 1_000];
                let size = encode_batch(BatchOptions::default(), records, &mut expected).unwrap();

                for room in [size, size - 1] {
                    let mut buffer = [0xa5; 1_000];
                    let mut batch =
                        BatchBuilder::new(&mut buffer[..room], BatchOptions::default()).unwrap();
                    batch.append_in_place(1_000, key, len).unwrap().fill(9);
                    let second =
                        batch.append_in_place(400_000, key, len).map(|value| value.fill(9));
                    if room < size {
                        assert_eq!(
                            (second.unwrap_err().needed(), batch.record_count()),
                            (Some(size), 1)
                        );
                    } else {
                        assert_eq!((batch.finish(), buffer), (size, expected));
                    }
                }
            }
        }
    }

    #[test]
    fn a_value_of_any_length_is_an_error() {
        let mut buffer = [0; 100];
        let mut batch = BatchBuilder::new(&mut buffer, BatchOptions::default()).unwrap();
        assert!(batch.append_in_place(0, None, usize::MAX).is_err());
    }
}
