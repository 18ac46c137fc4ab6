//! Updates firmware from a topic with embassy-boot, without `std` or an allocator. The last value of each batch is an image.
//!
//! # Signatures
//! **Without a public key, anyone who can write to the topic can run code on the device.** With one, a value is an image and then
//! 64 bytes: the Ed25519 signature of the image's SHA-512 digest. These commands make the keys once, and then sign an image:
//!
//! ```sh
//! openssl genpkey -algorithm ed25519 -out private.pem
//! openssl pkey -in private.pem -pubout -outform DER | tail -c 32 >public.key
//! openssl dgst -sha512 -binary -out digest image
//! openssl pkeyutl -sign -rawin -inkey private.pem -in digest | cat image - >signed
//! ```
//!
//! A signature does not stop somebody from publishing an older image again, so also limit who can write to the topic.
//!
//! # On the device
//! - The first boot of an image is a trial, which the image ends with `mark_booted`. Call that before [`update`] after each
//!   start. **A reset or a power cut in the trial brings the previous image back,** and the stored offset is then after the new
//!   one. Such a device stays on the previous image until you publish again.
//! - [`update`] can be cancelled at any await, but some flash drivers must not be cancelled. With those, set the timeout on the
//!   socket, and not around the call.
//! - Only an image that is too large or has a wrong signature is skipped. One that cannot be read is an error, and blocks later
//!   ones. So do not publish images with Snappy or Zstandard, which need a window for the whole image.
//! - Kafka never sends a batch above ten seconds of the consumer's quota, and throttles each fetch for it instead. So
//!   `consumer_byte_rate` has to be above a tenth of the largest image.

use ed25519_dalek::{SIGNATURE_LENGTH, Signature, VerifyingKey};
use embassy_boot::{AlignedBuffer, FirmwareUpdater, FirmwareUpdaterConfig, FirmwareUpdaterError};
use embedded_io_async::{Read, Write};
use embedded_storage_async::nor_flash::NorFlash;
use kafka_codec::api::constants::ListOffsetsTimestamp;
use kafka_codec::record::{Page, PartitionReader, Unpacker};
use kafka_codec::{AsyncConnection, BatchFault, ErrorKind, Remedy, session::io};
use sha2::{Digest, Sha512};

const PAGE: usize = 256;
/// This is enough for any image with gzip or LZ4, which some services use for all responses. If yours never compresses, 0 saves
/// the RAM.
const WINDOW: usize = 65_536;

/// The place for images, and the conditions for them.
pub(crate) struct Target<Dfu, State> {
    pub(crate) flash: FirmwareUpdaterConfig<Dfu, State>,
    /// The size of the active partition.
    pub(crate) max_len: usize,
    /// The public key. Without one, images have no signature.
    pub(crate) key: Option<VerifyingKey>,
    /// Begin with `None`.
    pub(crate) search: Option<Search>,
}

/// The position of the search for the newest image. It outlives an error, since a quota may allow only one image at a time.
#[derive(Clone, Copy)]
pub(crate) struct Search {
    /// No offset from this one to `end` has a valid image.
    before: i64,
    /// The end of the partition when the search began. A later image begins it again.
    end: i64,
}

#[derive(Debug, PartialEq)]
pub(crate) enum Outcome {
    /// An image is marked for the next boot.
    Marked,
    /// The image has been skipped, so that it does not block later ones.
    Skipped(Reason),
    /// There was no image.
    Nothing,
}

#[derive(Debug, PartialEq)]
pub(crate) enum Reason {
    TooLarge,
    Signature,
}

#[derive(Debug)]
pub(crate) enum Error<E> {
    Kafka(io::Error<E>),
    /// `BadState` means that an image is already marked for the next boot, or that `mark_booted` has not been called.
    Updater(FirmwareUpdaterError),
}

/// Fetches one batch of partition 0, and installs its image. If the reader's offset has expired, installs the newest image.
///
/// After each outcome, store `reader.next_offset()` if it has changed. Do so before you reset, or the device installs the image
/// again. After an error or a cancellation, call again with the same reader and target, and with a new connection unless this one
/// is open.
pub(crate) async fn update<T: Read + Write>(
    kafka: &mut AsyncConnection<'_, T>,
    topic: &str,
    reader: &mut PartitionReader,
    target: &mut Target<impl NorFlash, impl NorFlash>,
) -> Result<Outcome, Error<T::Error>> {
    match install(kafka, topic, reader, target).await {
        Err(Error::Kafka(error)) if error.remedy() == Remedy::Seek => {}
        result => return result,
    }
    let end = kafka.find_offset(topic, 0, ListOffsetsTimestamp::LATEST).await?;
    let interrupted = target.search.filter(|search| search.end == end);
    let mut before = interrupted.map_or(end, |search| search.before);
    // The last offsets can hold a transaction's marker, a tombstone or a refused image, so this searches backwards. It has a
    // reader of its own, so that the stored offset stays expired, and a reset begins the search again.
    let (mut searcher, mut outcome) = (PartitionReader::new(end), Outcome::Nothing);
    while before > 0 && outcome != Outcome::Marked {
        target.search = Some(Search { before, end });
        searcher.seek(before - 1);
        match install(kafka, topic, &mut searcher, target).await {
            Ok(Outcome::Nothing) => {}
            Ok(found) => outcome = found,
            Err(Error::Kafka(error)) if error.remedy() == Remedy::Seek => break,
            Err(Error::Kafka(io::Error::Kafka(error)))
                if error.kind == ErrorKind::Batch(BatchFault::Transactions) =>
            {
                continue;
            }
            Err(error) => return Err(error),
        }
        before -= 1;
    }
    target.search = None;
    reader.seek(end);
    Ok(outcome)
}

/// Downloads one batch, and marks its last value for the next boot.
async fn install<T: Read + Write, Dfu: NorFlash, State: NorFlash>(
    kafka: &mut AsyncConnection<'_, T>,
    topic: &str,
    reader: &mut PartitionReader,
    Target { flash, max_len, key, .. }: &mut Target<Dfu, State>,
) -> Result<Outcome, Error<T::Error>> {
    const { assert!(PAGE.is_multiple_of(Dfu::WRITE_SIZE) && PAGE.is_multiple_of(Dfu::READ_SIZE)) };
    const { assert!(State::WRITE_SIZE <= PAGE && State::READ_SIZE <= PAGE) };
    let [mut page, mut padded, mut word] = [const { AlignedBuffer([0; PAGE]) }; 3];
    let word = &mut word.0[..State::WRITE_SIZE.max(State::READ_SIZE)];
    // The DFU partition is a sector larger than the active one, so it has room for the signature.
    let max_len = *max_len + if key.is_some() { SIGNATURE_LENGTH } else { 0 };

    let (mut window, mut updater) = ([0; WINDOW], None);
    let mut unpacker = Unpacker::new(&mut window);
    let mut pages = kafka.download(topic, 0, reader, &mut page.0).with_unpacker(&mut unpacker);
    let outcome = loop {
        match (pages.next().await?, &mut updater) {
            // Each image needs a new updater, since a used one skips the erase of the sector that it erased last.
            (Some(Page::Begin { len, .. }), _) => {
                let flash = FirmwareUpdaterConfig { dfu: &mut flash.dfu, state: &mut flash.state };
                updater = (len <= max_len).then_some(FirmwareUpdater::new(flash, word));
            }
            (Some(Page::Bytes { at, bytes, .. }), Some(updater)) => {
                // Flash takes only whole words, and the last page can end within one.
                let words = &mut padded.0[..bytes.len().next_multiple_of(Dfu::WRITE_SIZE)];
                words.fill(0xff);
                words[..bytes.len()].copy_from_slice(bytes);
                updater.write_firmware(at, words).await?;
            }
            (Some(Page::Verified { len: 0, .. }) | None, _) => break Outcome::Nothing,
            (Some(Page::Verified { .. }), None) => break Outcome::Skipped(Reason::TooLarge),
            (Some(Page::Verified { len, .. }), Some(updater)) => {
                if let Some(key) = key
                    && !is_signed(updater, len, key, &mut padded.0).await?
                {
                    break Outcome::Skipped(Reason::Signature);
                }
                updater.mark_updated().await?;
                break Outcome::Marked;
            }
            (Some(_), _) => {}
        }
    };
    pages.finish();
    Ok(outcome)
}

/// Returns `true` if the first `len` bytes of the DFU partition are an image and its signature. It reads them from flash, since
/// those are the bytes that will run.
async fn is_signed(
    updater: &mut FirmwareUpdater<'_, impl NorFlash, impl NorFlash>,
    len: usize,
    key: &VerifyingKey,
    page: &mut [u8; PAGE],
) -> Result<bool, FirmwareUpdaterError> {
    let Some(image_len @ 1..) = len.checked_sub(SIGNATURE_LENGTH) else { return Ok(false) };
    let (mut digest, mut signature) = (Sha512::new(), [0; SIGNATURE_LENGTH]);
    let mut places = signature.iter_mut();
    for at in (0..len).step_by(PAGE) {
        updater.read_dfu(at as u32, page).await?;
        let (image, rest) = page.split_at(image_len.saturating_sub(at).min(PAGE));
        digest.update(image);
        rest.iter().zip(&mut places).for_each(|(byte, place)| *place = *byte);
    }
    Ok(key.verify_strict(&digest.finalize(), &Signature::from_bytes(&signature)).is_ok())
}

impl<E> From<io::Error<E>> for Error<E> {
    fn from(error: io::Error<E>) -> Self {
        Self::Kafka(error)
    }
}

impl<E> From<FirmwareUpdaterError> for Error<E> {
    fn from(error: FirmwareUpdaterError) -> Self {
        Self::Updater(error)
    }
}
