//! The frame: an entry, a value or a mark in a page.

use crate::base::bytes::copy;
use crate::store::flash::checksum::{correct, crc32c};
use crate::store::flash::chip::{CHUNK, Chip, count_zeros, u32_at};
use crate::store::flash::error::Fallible;
use crate::store::flash::page::{Chain, Page};
use embedded_storage_async::nor_flash::NorFlash;

// The offsets of the fields after the descriptor.
const CHECKSUM: usize = 4;
const TAG: usize = 8;
pub(super) const PAYLOAD: usize = 10;

/// The factor that turns the stamp of a page into the salt of its checksums, so that remains of earlier contents are invalid.
const SALT: u32 = 0x9e37_79b1;
const SALT_INVERSE: u32 = 0x0e8b_2f51;
const _: () = assert!(SALT.wrapping_mul(SALT_INVERSE) == 1);

/// The argument of a note that only fills an empty page, or follows a failed write.
pub(super) const FILLER: u16 = 0;
/// The argument of a note that stands for damaged frames which were not copied.
pub(super) const LOSS: u16 = 1;

/// The tag of the end of an entry that is too long for a page. The next page has its other bytes.
pub(super) const OVERFLOW: u16 = u16::MAX;

/// A frame without its payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Frame {
    pub(super) kind: Kind,
    /// `true` if the writer has skipped a failed write just before this frame.
    pub(super) follows_failure: bool,
    /// The key of a value, the rank of an entry relative to its page, or the argument of a mark.
    pub(super) tag: u16,
    pub(super) len: u16,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Entry,
    Value,
    /// A mark that shows that the frames before it were complete. It repeats the tag of the newest entry.
    Commit,
    /// A mark with the argument [`FILLER`] or [`LOSS`].
    Note,
}

/// The contents of the place where a frame may begin.
#[derive(Clone, Copy)]
pub(super) enum Place {
    Blank,
    Valid(Frame),
    /// A frame with a wrong checksum, and the stamp of the page in which it would be right.
    Mismatch(Kind, u32),
    Junk,
}

impl Frame {
    pub(super) fn is_mark(&self) -> bool {
        matches!(self.kind, Kind::Commit | Kind::Note)
    }

    /// Returns the number of bytes that the frame takes in format 2.
    pub(super) fn span<F: NorFlash>(&self) -> u32 {
        if self.is_mark() { mark_span::<F>() } else { span::<F>(self.len.into()) }
    }

    /// Returns the bytes before the payload.
    pub(super) fn encode(&self, page: &Page, payload: &[u8]) -> [u8; PAYLOAD] {
        let mut bytes = [0xff; PAYLOAD];
        copy(&self.descriptor().to_le_bytes(), &mut bytes);
        if self.is_mark() {
            copy(&(self.descriptor() ^ salt(page)).to_le_bytes(), &mut bytes[CHECKSUM..]);
        } else {
            let crc = crc32c(crc32c(0, &self.tag.to_le_bytes()), payload);
            copy(&(crc ^ salt(page)).to_le_bytes(), &mut bytes[CHECKSUM..]);
            copy(&self.tag.to_le_bytes(), &mut bytes[TAG..]);
        }
        bytes
    }

    fn descriptor(&self) -> u32 {
        let argument = u32::from(if self.is_mark() { self.tag } else { self.len });
        protect(u32::from(self.follows_failure) << 18 | (self.kind as u32) << 16 | argument)
    }

    /// Decodes a descriptor, and corrects one flipped bit. The tag of an entry or value is left 0.
    pub(super) fn from_descriptor(word: u32) -> Option<Self> {
        let mut candidates = (0..=32).map(|bit| word ^ (1_u64 << bit >> 1) as u32);
        let fields = candidates.find(|word| protect(word >> 13) == *word)? >> 13;
        let (kind, tag, len) = match fields >> 16 & 3 {
            0 => (Kind::Entry, 0, fields as u16),
            1 => (Kind::Value, 0, fields as u16),
            2 => (Kind::Commit, fields as u16, 0),
            _ => (Kind::Note, fields as u16, 0),
        };
        Some(Self { kind, follows_failure: fields >> 18 != 0, tag, len })
    }

    /// Decodes the first four bytes of a frame in `page`. Also returns the offset of its payload, and its span.
    fn begin<F: NorFlash>(page: &Page, word: u32) -> Option<(Self, usize, u32)> {
        if !page.is_legacy() {
            return Self::from_descriptor(word).map(|frame| (frame, PAYLOAD, frame.span::<F>()));
        }
        let (kind, key_len) =
            if page.chain == Chain::Values { (Kind::Value, 1) } else { (Kind::Entry, 0) };
        let size = word as u16;
        let frame = Self { kind, follows_failure: false, tag: 0, len: size.checked_sub(key_len)? };
        let span = (TAG as u32 + u32::from(size)).next_multiple_of(Chip::<F>::WORD);
        (size == !(word >> 16) as u16).then_some((frame, TAG + usize::from(key_len), span))
    }
}

/// Returns the number of bytes that an entry or value of `len` bytes takes.
pub(super) fn span<F: NorFlash>(len: usize) -> u32 {
    ((PAYLOAD + len) as u32).next_multiple_of(Chip::<F>::UNIT)
}

/// Returns the size of a payload that fills a page. An entry of this size or more has an [`OVERFLOW`].
pub(super) const fn max_payload<F: NorFlash>() -> usize {
    Page::capacity::<F>() as usize - PAYLOAD
}

/// Returns the number of bytes that a mark takes.
pub(super) const fn mark_span<F: NorFlash>() -> u32 {
    (TAG as u32).next_multiple_of(Chip::<F>::UNIT)
}

/// Reads the place at `at`, and returns it with its size. A payload is copied to `buffer` as far as it fits.
pub(super) async fn read_place<F: NorFlash>(
    chip: &mut Chip<F>,
    page: &Page,
    at: u32,
    buffer: &mut [u8],
) -> Fallible<(Place, u32), F> {
    let mut bytes = chip.read(at, Chip::<F>::UNIT).await?;
    if count_zeros(bytes) <= u32::from(!page.is_legacy()) {
        return Ok((Place::Blank, Chip::<F>::UNIT));
    }
    let (mut frame, payload_at, span) = match Frame::begin::<F>(page, u32_at(bytes, 0)) {
        Some(begun @ (.., span)) if span <= page.end::<F>() - at => begun,
        _ => return Ok((Place::Junk, Chip::<F>::UNIT)),
    };
    let (mut prefix, mut crc, mut done) = ([0; PAYLOAD], 0, 0);
    loop {
        let end = (payload_at + usize::from(frame.len)).saturating_sub(done).min(bytes.len());
        crc = crc32c(crc, bytes.get(TAG.saturating_sub(done)..end).unwrap_or_default());
        for byte in bytes {
            let target = match done.checked_sub(payload_at) {
                Some(index) => buffer.get_mut(index),
                None => prefix.get_mut(done),
            };
            if let Some(target) = target {
                *target = *byte;
            }
            done += 1;
        }
        if done as u32 >= span {
            break;
        }
        bytes = chip.read(at + done as u32, CHUNK.min(span - done as u32)).await?;
        if bytes.is_empty() {
            return Ok((Place::Junk, span));
        }
    }
    let checksum = if frame.is_mark() { frame.descriptor() } else { crc };
    let found_salt = checksum ^ u32_at(&prefix, CHECKSUM);
    let syndrome = found_salt ^ salt(page);
    // Entries are not corrected: one that was written again because of a stuck bit would be there twice.
    let is_valid = match (prefix.get_mut(TAG..payload_at), buffer.get_mut(..frame.len.into())) {
        (Some(tag), Some(value)) if frame.kind == Kind::Value => correct(syndrome, tag, value),
        _ => syndrome.count_ones() <= frame.is_mark().into(),
    };
    if !frame.is_mark() {
        frame.tag = u16::from_le_bytes([prefix[TAG], prefix[TAG + 1]]);
    }
    let mismatch = Place::Mismatch(frame.kind, found_salt.wrapping_mul(SALT_INVERSE));
    Ok((if is_valid { Place::Valid(frame) } else { mismatch }, span))
}

fn salt(page: &Page) -> u32 {
    if page.is_legacy() { u32::MAX } else { page.stamp.wrapping_mul(SALT) }
}

/// Appends a CRC of 13 bits to 19 bits of `fields`.
fn protect(fields: u32) -> u32 {
    let mut remainder = fields << 13;
    while remainder >> 13 != 0 {
        remainder ^= 0x3cf5 << (18 - remainder.leading_zeros());
    }
    // The constant keeps words of zeros and of ones invalid.
    fields << 13 | (remainder ^ 0x0a5a)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptors_correct_one_flipped_bit_and_detect_two() {
        let frame = Frame { kind: Kind::Value, follows_failure: true, tag: 0, len: 300 };
        for first in 0..32 {
            let word = frame.descriptor() ^ 1 << first;
            assert_eq!(Frame::from_descriptor(word), Some(frame));
            (0..first).for_each(|bit| assert_eq!(Frame::from_descriptor(word ^ 1 << bit), None));
        }
    }

    #[test]
    fn uniform_words_are_no_descriptors() {
        for word in (0..32).map(|bit| 1 << bit).chain([0]) {
            assert_eq!([word, !word].map(Frame::from_descriptor), [None; 2]);
        }
    }
}
