//! A batch of one record whose value is not in memory.

use super::{BatchBuilder, BatchOptions, put_numbers};
use crate::error::{Error, ErrorKind, Result};
use crate::message::Records;
use crate::pinned::{Source, SourceOf};
use crate::record::BatchHeader;
use crate::record::crc::Crc32c;
use crate::record::field::{self, BATCH_HEADER_LEN};
use crate::record::item::{Record, bytes_len, put_nullable};
use crate::schema::FieldId;
use crate::wire::{Context, Extent, VersionSet, WithGaps, Writer, varint};

/// Returns an uncompressed batch of one record, whose value is a [gap](crate::pinned::gap()).
///
/// `record` has the key, the timestamp and the headers. Its own value is ignored. `value` describes the bytes that the
/// program will send, since their length and the checksum of the batch precede them. If it sends other bytes, the
/// broker stores nothing, and responds with [`CorruptMessage`](crate::ErrorCode::CorruptMessage).
///
/// ```
/// # #[cfg(feature = "embedded-io")]
/// # fn send<T: embedded_io::Read + embedded_io::Write>(
/// #     kafka: &mut kafka_codec::Connection<'_, T>,
/// #     picture: &[[u8; 32]],
/// # ) -> kafka_codec::session::io::Result<i64, T::Error> {
/// use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
/// use kafka_codec::record::{BatchOptions, Record, ValueSum, large_batch};
/// use kafka_codec::{Pinned, compose, pinned::Nullable};
///
/// const PRODUCE: Pinned<ProduceRequest<'_>, 7> = Pinned::NEWEST;
///
/// let mut sum = ValueSum::default();
/// picture.iter().for_each(|chunk| sum.update(chunk));
///
/// let batch = large_batch(BatchOptions::default(), Record::default(), sum);
/// let partition = compose!(PartitionProduceData { index: 0, records: Nullable(Some(batch)) });
/// let topic = compose!(TopicProduceData { name: "pictures", partition_data: [partition] });
/// let request = compose!(ProduceRequest { acks: -1, timeout_ms: 10_000, topic_data: [topic] });
///
/// let mut upload = kafka.upload(PRODUCE, request)?;
/// for chunk in picture {
///     upload.write_all(chunk)?;
/// }
/// let sent = upload.finish()?;
/// Ok(kafka.receive(sent)?.only()?.base_offset)
/// # }
/// ```
///
/// The batch takes at most 80 bytes of the request's buffer, plus the key and the encoded headers.
///
/// Brokers refuse a batch above the topic's `max.message.bytes` with
/// [`MessageTooLarge`](crate::ErrorCode::MessageTooLarge). The default leaves 1,048,516 bytes for a value without a key
/// and headers.
pub const fn large_batch(
    options: BatchOptions,
    record: Record<'_>,
    value: ValueSum,
) -> LargeBatch<'_> {
    LargeBatch { options, record, value }
}

/// The batch that [`large_batch`] returns.
#[derive(Clone, Copy, Debug)]
#[must_use]
pub struct LargeBatch<'r> {
    options: BatchOptions,
    record: Record<'r>,
    value: ValueSum,
}

/// The length and the checksum of a record's value, for [`large_batch`]. The default describes an empty value.
///
/// They do not depend on the batch. So a device can compute them while it stores the value, and then reads the value
/// only once for each attempt to send it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct ValueSum {
    /// The length in bytes. It stops at [`u32::MAX`], which is too long for a batch.
    pub len: u32,
    /// The CRC-32C (Castagnoli).
    pub crc: u32,
}

impl ValueSum {
    /// Adds the next chunk of the value.
    pub fn update(&mut self, chunk: &[u8]) {
        self.len = self.len.saturating_add(chunk.len().try_into().unwrap_or(u32::MAX));
        self.crc = Crc32c::append(self.crc, chunk);
    }
}

impl SourceOf<Records<'_>> for LargeBatch<'_> {}

impl<V: VersionSet> Source<Records<'_>, WithGaps<V>> for LargeBatch<'_> {
    fn write_value(&mut self, writer: &mut Writer<'_>, cx: Context, field: FieldId) {
        if let Err(error) = self.write::<V>(writer, cx, field) {
            writer.fail(error.kind, field);
        }
    }
}

impl LargeBatch<'_> {
    fn write<V: VersionSet>(
        &self,
        writer: &mut Writer<'_>,
        cx: Context,
        field: FieldId,
    ) -> Result<()> {
        let Self { options, record, value } = self;
        let (value_len, tail_len) = (value.len as usize, record.headers.encoded_len());
        let around = bytes_len(record.key) + varint::length_len(value_len) + tail_len;
        let packed_len = around.saturating_add(value_len);
        // This also keeps later sums from overflowing.
        if packed_len > i32::MAX as usize {
            return Err(Error::new(ErrorKind::TooLong { length: value.len }, 0));
        }
        let mut batch = BatchBuilder::at_front(&mut [], *options);
        let fit = batch.fit_of(record.timestamp, packed_len)?;
        let len = BATCH_HEADER_LEN + fit.size;
        batch.base_timestamp.get_or_insert(record.timestamp);
        batch.advance(len, record.timestamp, 0);

        writer.length::<V>(Extent::BYTES, Some(len), cx, field);
        let head = writer.run(len - value_len - tail_len);
        writer.gap(value_len, field);
        let tail = writer.run(tail_len);

        // If the head or the tail does not fit, it is empty, and the writer has the error.
        if let Some((header, out)) = head.split_first_chunk_mut() {
            let batch_length = (len - field::LENGTH_FROM) as i32;
            BatchHeader { batch_length, ..batch.header() }.write(header);
            put_numbers(out, record.attributes, &fit)
                .and_then(|out| put_nullable(out, record.key))
                .and_then(|out| varint::put(out, u64::from(value.len) << 1));
        }
        record.headers.put(tail);
        let crc = Crc32c::append(0, head.get(field::CRC_FROM..).unwrap_or_default());
        let crc = Crc32c::append(Crc32c::combine(crc, value.crc, value.len), tail);
        field::set(head, field::CRC, crc);
        Ok(())
    }
}
