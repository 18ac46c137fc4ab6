//! The frames of format 2: a tag and a payload, with a length and a checksum.
//!
//! The length and the checksum are masked with a hash of a random salt and the frame's offset. So neither a payload nor the
//! remains of earlier data pass for a frame, and a reader can search for the next frame after damage.

use crate::base::bytes::copy;
use crc_fast::{CrcAlgorithm, checksum};
use std::hash::{BuildHasher, RandomState};

/// The size of a frame without its payload.
pub(super) const OVERHEAD: u64 = (PREFIX + TAG) as u64;
/// The size of the longest payload.
pub(super) const LONGEST: usize = 2 << 20;
const PREFIX: usize = size_of::<u64>();
const TAG: usize = size_of::<u32>();

#[derive(Clone, Copy)]
pub(super) struct Frame<'a> {
    pub(super) tag: u32,
    pub(super) payload: &'a [u8],
}

impl<'a> Frame<'a> {
    /// Returns the frame at the start of `bytes`, if it was written with this salt and offset.
    pub(super) fn decode(bytes: &'a [u8], salt: u64, offset: u64) -> Option<Self> {
        let (prefix, rest) = bytes.split_first_chunk()?;
        let prefix = u64::from_le_bytes(*prefix) ^ mask(salt, offset);
        let len = Some(prefix as u32 as usize).filter(|len| *len <= LONGEST)?;
        let body = rest.get(..TAG + len).filter(|body| crc(body) == (prefix >> 32) as u32)?;
        let (tag, payload) = body.split_first_chunk()?;
        Some(Self { tag: u32::from_le_bytes(*tag), payload })
    }

    /// Appends the frame to `out`.
    pub(super) fn encode(self, salt: u64, offset: u64, out: &mut Vec<u8>) {
        let start = out.len();
        out.extend_from_slice(&[0; PREFIX]);
        out.extend_from_slice(&self.tag.to_le_bytes());
        out.extend_from_slice(self.payload);
        let crc = crc(out.get(start + PREFIX..).unwrap_or_default());
        let prefix = (u64::from(crc) << 32 | self.payload.len() as u64) ^ mask(salt, offset);
        copy(&prefix.to_le_bytes(), out.get_mut(start..).unwrap_or_default());
    }

    pub(super) fn size(self) -> u64 {
        OVERHEAD + self.payload.len() as u64
    }
}

pub(super) fn new_salt() -> u64 {
    RandomState::new().hash_one(0_u8)
}

fn mask(salt: u64, offset: u64) -> u64 {
    let product = u128::from(salt ^ offset) * 0x9e37_79b9_7f4a_7c15;
    (product >> 64) as u64 ^ product as u64
}

pub(super) fn crc(bytes: &[u8]) -> u32 {
    checksum(CrcAlgorithm::Crc32Iscsi, bytes) as u32
}

pub(super) fn encode_words(words: &[u64]) -> Vec<u8> {
    words.iter().flat_map(|word| word.to_le_bytes()).collect()
}

pub(super) fn decode_words<const N: usize>(bytes: &[u8]) -> Option<[u64; N]> {
    Some(bytes.as_chunks().0.first_chunk()?.map(u64::from_le_bytes))
}
