//! Records that are encoded before their batch is known.

use super::builder::{BatchBuilder, too_small};
use super::item::{Record, bytes_len, put_nullable};
use crate::error::Result;

impl Record<'_> {
    /// Returns the number of bytes that [`pack`](Self::pack) writes.
    pub fn packed_len(&self) -> usize {
        bytes_len(self.key) + bytes_len(self.value) + self.headers.encoded_len()
    }

    /// Writes the key, value and headers to the start of `buffer`, and returns their size in bytes.
    ///
    /// Use this to queue records until they are sent. [`BatchBuilder::append_packed`] copies the bytes into a
    /// batch.
    ///
    /// ```
    /// use kafka_codec::record::{BatchBuilder, BatchOptions, Record, RecordBatch};
    ///
    /// # fn main() -> kafka_codec::Result<()> {
    /// let record = Record { key: Some(b"cellar"), value: Some(b"11.5"), ..Record::default() };
    /// let mut queued = [0; 64];
    /// let len = record.pack(&mut queued)?;
    ///
    /// let mut buffer = [0; 128];
    /// let mut builder = BatchBuilder::new(&mut buffer, BatchOptions::default())?;
    /// builder.append_packed(1_700_000_000_000, &queued[..len])?;
    /// let len = builder.finish();
    /// let sent = RecordBatch::decode(&buffer[..len])?.records()?.next().unwrap()?;
    /// assert_eq!(sent, Record { timestamp: 1_700_000_000_000, ..record });
    /// # Ok(())
    /// # }
    /// ```
    ///
    /// # Errors
    /// [`ErrorKind::BufferTooSmall`](crate::ErrorKind::BufferTooSmall) with the size that is needed.
    pub fn pack(&self, buffer: &mut [u8]) -> Result<usize> {
        // Writes first, since only the error needs the size.
        let room = buffer.len();
        put_nullable(buffer, self.key)
            .and_then(|out| put_nullable(out, self.value))
            .and_then(|out| self.headers.put(out))
            .map_or_else(|| Err(too_small(self.packed_len(), room)), |out| Ok(room - out.len()))
    }
}

impl BatchBuilder<'_> {
    /// Appends a record with the next offset, from the bytes that [`Record::pack`] has written.
    ///
    /// The bytes are not checked. If they are not from `pack`, brokers refuse the batch.
    ///
    /// # Errors
    /// The errors of [`append`](Self::append).
    pub fn append_packed(&mut self, timestamp: i64, packed: &[u8]) -> Result<()> {
        let fit = self.fit_of(timestamp, packed.len())?;
        self.put_packed(timestamp, packed, &fit)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::record::{BatchOptions, RecordHeader};
    use std::vec::Vec;

    #[test]
    fn a_packed_record_gives_the_same_batch() {
        let headers = [RecordHeader { key: b"h", value: None }];
        let long = [7; 300];
        let records = [
            Record { value: Some(b"v"), ..Record::default() },
            Record {
                key: Some(b"k"),
                headers: (&headers).into(),
                timestamp: 99,
                ..Record::default()
            },
            Record { key: Some(&long), value: Some(&long), timestamp: -500, ..Record::default() },
            Record::default(),
        ];
        let (mut plain, mut packed) = ([0xa5; 1_200], [0xa5; 1_200]);
        for count in 0..=records.len() {
            let mut one = BatchBuilder::new(&mut plain, BatchOptions::default()).unwrap();
            let mut other = BatchBuilder::new(&mut packed, BatchOptions::default()).unwrap();
            for record in &records[..count] {
                let mut queued = [0xa5; 700];
                let len = record.pack(&mut queued).unwrap();
                assert_eq!(queued[len], 0xa5);
                one.append(record).unwrap();
                other.append_packed(record.timestamp, &queued[..len]).unwrap();
            }
            let (one, other) = (one.finish(), other.finish());
            assert_eq!(plain[..one], packed[..other]);
        }
    }

    #[test]
    fn a_buffer_that_is_too_small_gives_the_size_needed() {
        let record = Record { key: Some(b"key"), value: Some(b"value"), ..Record::default() };
        let len = record.packed_len();
        let need = |buffer: &mut [u8]| record.pack(buffer).map_err(|error| error.needed());
        for short in 0..len {
            assert_eq!(need(&mut [0; 20][..short]), Err(Some(len)));
        }
        let mut queued = Vec::from([0; 20]);
        assert_eq!(need(&mut queued), Ok(len));

        let mut exact = [0; 100];
        let mut builder = BatchBuilder::new(&mut exact, BatchOptions::default()).unwrap();
        builder.append_packed(1, &queued[..len]).unwrap();
        let size = builder.finish();
        for short in 61..size {
            let mut builder =
                BatchBuilder::new(&mut exact[..short], BatchOptions::default()).unwrap();
            let error = builder.append_packed(1, &queued[..len]).unwrap_err();
            assert_eq!((error.needed(), builder.record_count()), (Some(size), 0));
        }
    }
}
