//! Updates firmware from a topic with embassy-boot, without `std` or an allocator. Each record's value is a whole image.
//!
//! **It checks no signature,** so anyone who can write to the topic can run code on the device. For production, call
//! embassy-boot's `verify_and_mark_updated` in place of `mark_updated`.

use embassy_boot::{AlignedBuffer, FirmwareUpdater, FirmwareUpdaterConfig, FirmwareUpdaterError};
use embedded_io_async::{Read, Write};
use embedded_storage_async::nor_flash::NorFlash;
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::record::{PartitionReader, RecordEvent};
use kafka_codec::{AsyncConnection, Pinned, compose, session::io};

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;
const PAGE: usize = 256;

#[derive(Debug)]
pub(crate) enum Error<E> {
    Kafka(io::Error<E>),
    /// `BadState` means that an image is already marked for the next boot, or that `mark_booted` has not been called.
    Updater(FirmwareUpdaterError),
    /// The image at this offset does not fit. To skip it, `seek` to the next offset.
    TooLarge(i64),
}

/// Fetches one batch of partition 0, and returns `true` if its last record is now marked for the next boot. Then store
/// `reader.next_offset()` before you reset, or the device installs that image again. In all other cases, also after an error
/// or a cancellation, call again with the same reader. `max_len` is the size of the active partition.
///
/// After each start, call `mark_booted` before this function. Until then, a reset returns to the previous image.
pub(crate) async fn update<T: Read + Write, Dfu: NorFlash, State: NorFlash>(
    kafka: &mut AsyncConnection<'_, T>,
    topic: &str,
    reader: &mut PartitionReader,
    FirmwareUpdaterConfig { dfu, state }: &mut FirmwareUpdaterConfig<Dfu, State>,
    max_len: usize,
) -> Result<bool, Error<T::Error>> {
    const { assert!(PAGE.is_multiple_of(Dfu::WRITE_SIZE)) };
    const { assert!(State::WRITE_SIZE <= PAGE && State::READ_SIZE <= PAGE) };
    let mut offset = reader.next_offset();
    // A broker sends the first batch even if it is above this limit.
    let partitions = [compose!(FetchPartition { fetch_offset: offset, partition_max_bytes: 1 })];
    let topics = [compose!(FetchTopic { topic, partitions })];
    let request =
        compose!(FetchRequest { isolation_level: IsolationLevel::READ_COMMITTED, topics });
    let sent = kafka.send_pinned(FETCH, request).await.map_err(Error::Kafka)?;

    let [mut page, mut padded, mut word] = [const { AlignedBuffer([0; PAGE]) }; 3];
    let word = &mut word.0[..State::WRITE_SIZE.max(State::READ_SIZE)];
    let (mut chunks, mut events) = (reader.chunks(&mut page.0), kafka.events(sent));
    let (mut updater, mut len) = (None, 0);
    while let Some(event) = events.next().await.map_err(Error::Kafka)? {
        while let Some(part) = chunks.next(&event).map_err(|error| Error::Kafka(error.into()))? {
            match (part, &mut updater) {
                // Each image needs a new updater, since a used one skips the erase of the sector that it erased last.
                (RecordEvent::Record(record), _) => {
                    let flash = FirmwareUpdaterConfig { dfu: &mut *dfu, state: &mut *state };
                    updater = Some(FirmwareUpdater::new(flash, word));
                    offset = record.offset;
                    len = 0;
                }
                (RecordEvent::Value(Some(chunk)), _) if chunk.total() as usize > max_len => {
                    return Err(Error::TooLarge(offset));
                }
                (RecordEvent::Value(Some(chunk)), Some(updater)) => {
                    // Flash takes only whole words, and the last chunk can end within one.
                    let words =
                        &mut padded.0[..chunk.bytes.len().next_multiple_of(Dfu::WRITE_SIZE)];
                    words.fill(0xff);
                    words[..chunk.bytes.len()].copy_from_slice(chunk.bytes);
                    updater.write_firmware(len, words).await.map_err(Error::Updater)?;
                    len += chunk.bytes.len();
                }
                // The checksum matches.
                (RecordEvent::BatchEnd(_), Some(updater)) if len > 0 => {
                    // The reader has moved past the image, which has to come again if marking fails or is cancelled.
                    reader.seek(offset);
                    updater.mark_updated().await.map_err(Error::Updater)?;
                    reader.seek(offset.saturating_add(1));
                    return Ok(true);
                }
                _ => {}
            }
        }
    }
    Ok(false)
}
