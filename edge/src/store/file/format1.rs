//! Reads the frames of format 1, and finds its way past damaged ones.

use crate::store::file::frame::{LONGEST, crc};
use crate::store::file::medium::Medium;
use std::io;

pub(super) const MAGIC: [u8; 8] = *b"kafkaed1";
pub(super) const FIRST_FRAME: u64 = MAGIC.len() as u64;
/// The size and the checksum, which precede the body: kind, key and payload.
const PREFIX: u64 = 8;
const MIN_BODY: u32 = 2;
const MAX_BODY: u32 = MIN_BODY + LONGEST as u32;
const ENTRY: u8 = 0;
const VALUE: u8 = 1;
const FORGET: u8 = 2;
const MARKER: u8 = 3;
const MARKER_BODY: u64 = 10;
/// In a longer body, other damage would too often have the checksum of one flipped bit.
const MAX_REPAIRED_BODY: usize = 4096;
const READ_AHEAD: u64 = 64 << 10;

/// The meaning of a frame or of a damaged range.
pub(super) enum Record {
    Entry(Vec<u8>),
    Value(u8, Vec<u8>),
    Forget(u64),
    Ignored,
    /// Exactly one entry is damaged.
    LostEntry,
    /// At most this many frames of any kind are damaged.
    LostFrames(u64),
}

impl Record {
    fn decode(body: &[u8]) -> Self {
        match body {
            [ENTRY, 0, entry @ ..] => Self::Entry(entry.to_vec()),
            [VALUE, key, value @ ..] => Self::Value(*key, value.to_vec()),
            [FORGET, 0, count @ ..] => Self::Forget(count.try_into().map_or(0, u64::from_le_bytes)),
            _ => Self::Ignored,
        }
    }

    /// Returns the most entries that this can stand for.
    pub(super) fn entries(&self) -> u64 {
        match self {
            Self::Entry(_) | Self::LostEntry => 1,
            Self::LostFrames(count) => *count,
            Self::Value(..) | Self::Forget(_) | Self::Ignored => 0,
        }
    }
}

pub(super) struct Reader {
    medium: Medium,
    window: Vec<u8>,
    window_start: u64,
}

impl Reader {
    pub(super) fn new(medium: Medium) -> Self {
        Self { medium, window: Vec::new(), window_start: 0 }
    }

    pub(super) fn medium(&mut self) -> &mut Medium {
        &mut self.medium
    }

    /// Returns the record at `at` and the address after it, or `None` at the end of the file or at an interrupted write.
    pub(super) fn record(&mut self, at: u64) -> io::Result<Option<(Record, u64)>> {
        let (size, checksum) = self.prefix(at)?;
        let end = frame_end(at, size);
        if let Some(body) = self.body(at, size)?.filter(|body| crc(body) == checksum) {
            return Ok(Some((Record::decode(body), end)));
        }
        let Some(marker) = self.next_marker(at + 1)? else { return Ok(None) };
        for size in (0..u32::BITS).map(|bit| size ^ 1 << bit) {
            if let Some(body) = self.body(at, size)?.filter(|body| crc(body) == checksum) {
                return Ok(Some((Record::decode(body), frame_end(at, size))));
            }
        }
        let body = self.body(at, size)?.filter(|_| end <= marker);
        if let Some(body) = body.and_then(|body| repair(body, checksum)) {
            return Ok(Some((Record::decode(&body), end)));
        }
        // The kind of an entry is 0, which says nothing if zeros follow it too.
        let is_entry = body.map(|body| matches!(body, [ENTRY, 0, 1..=255, ..]));
        if let Some(is_entry) = is_entry
            && (end == marker || self.valid_end(end)?.is_some())
        {
            return Ok(Some((
                if is_entry { Record::LostEntry } else { Record::LostFrames(1) },
                end,
            )));
        }
        let next = self.resynchronize(at + 1, marker)?;
        Ok(Some((Record::LostFrames((next - at).div_ceil(frame_end(0, MIN_BODY))), next)))
    }

    /// Returns `true` if there is a sync marker with a valid checksum, which no foreign file has by chance.
    pub(super) fn has_valid_marker(&mut self) -> io::Result<bool> {
        let mut start = FIRST_FRAME;
        while let Some(marker) = self.next_marker(start)? {
            if self.valid_end(marker)?.is_some() {
                return Ok(true);
            }
            start = marker + 1;
        }
        Ok(false)
    }

    /// Returns the address of the first sync marker from `start` on.
    fn next_marker(&mut self, start: u64) -> io::Result<Option<u64>> {
        for at in start..self.medium.len() {
            if let Some([MARKER, 0, address @ ..]) = self.bytes(at + PREFIX, MARKER_BODY)?
                && address == at.to_be_bytes()
            {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }

    /// Returns the first address from which valid frames lead to `marker`, or further than any payload could imitate.
    fn resynchronize(&mut self, mut start: u64, marker: u64) -> io::Result<u64> {
        let mut at = start;
        while at < marker && at - start <= MAX_BODY.into() {
            match self.valid_end(at)? {
                Some(end) if end <= marker => at = end,
                _ => (start, at) = (at + 1, at + 1),
            }
        }
        Ok(start)
    }

    /// Returns the end of the frame at `at`, if it is valid and of a known kind.
    fn valid_end(&mut self, at: u64) -> io::Result<Option<u64>> {
        let (size, checksum) = self.prefix(at)?;
        let is_valid = self.body(at, size)?.is_some_and(|body| {
            matches!(body, [ENTRY | FORGET | MARKER, 0, ..] | [VALUE, ..]) && crc(body) == checksum
        });
        Ok(is_valid.then_some(frame_end(at, size)))
    }

    /// Returns the size and the checksum of the frame at `at`, or zeros at the end of the file.
    fn prefix(&mut self, at: u64) -> io::Result<(u32, u32)> {
        let bytes = self.bytes(at, PREFIX)?.and_then(|bytes| bytes.try_into().ok());
        let prefix = bytes.map_or(0, u64::from_le_bytes);
        Ok((prefix as u32, (prefix >> 32) as u32))
    }

    fn body(&mut self, at: u64, size: u32) -> io::Result<Option<&[u8]>> {
        match size {
            MIN_BODY..=MAX_BODY => self.bytes(at + PREFIX, size.into()),
            _ => Ok(None),
        }
    }

    /// Returns `len` bytes, unless the file ends before.
    fn bytes(&mut self, at: u64, len: u64) -> io::Result<Option<&[u8]>> {
        if at + len > self.medium.len() {
            return Ok(None);
        }
        if at < self.window_start || at + len > self.window_start + self.window.len() as u64 {
            // A search goes back from a body to the prefix at the next address.
            let start = at.saturating_sub(PREFIX);
            self.window = self.medium.read(start..self.medium.len().min(at + len + READ_AHEAD))?;
            self.window_start = start;
        }
        let offset = (at - self.window_start) as usize;
        Ok(self.window.get(offset..offset + len as usize))
    }
}

fn frame_end(at: u64, size: u32) -> u64 {
    at + PREFIX + u64::from(size)
}

/// Returns the original body if one bit of it or of the checksum has flipped. Format 1 has no second copy of its values.
fn repair(body: &[u8], checksum: u32) -> Option<Vec<u8>> {
    const POLYNOMIAL: u32 = 0x82f6_3b78;
    let (syndrome, mut body) = (crc(body) ^ checksum, body.to_vec());
    if syndrome.is_power_of_two() {
        return Some(body);
    } else if body.len() > MAX_REPAIRED_BODY {
        return None;
    }
    // A CRC is linear: the effect of a flipped bit depends only on its distance from the end.
    let mut effect = 1;
    let bit = (0..8 * body.len()).rev().find(|_| {
        effect = (effect >> 1) ^ ((effect & 1) * POLYNOMIAL);
        effect == syndrome
    })?;
    *body.get_mut(bit / 8)? ^= 1 << (bit % 8);
    Some(body)
}
