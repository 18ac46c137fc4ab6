//! The commands in the program's buffer. They wait there for the checksum of their batch, and then for the program.

use crate::command::{Command, Skip};

/// The size of the bytes before each key: the offset, the number of a [`Skip`] or 0, and the sizes of the key and the value.
/// A compressed batch that is skipped has the size that it needs in place of those.
pub(crate) const HEADER_LEN: usize = 13;

pub(super) struct Queue<'a> {
    buffer: &'a mut [u8],
    /// The ends of the commands that the program has taken, of those with a valid checksum, and of all.
    taken: usize,
    verified: usize,
    filled: usize,
    /// The sizes of the key and the value of the next command so far, including the bytes that do not fit.
    key_len: usize,
    value_len: usize,
}

impl<'a> Queue<'a> {
    /// Uses up to 65,535 bytes of `buffer`, so that each size fits a `u16`.
    pub(super) fn new(buffer: &'a mut [u8]) -> Self {
        let len = buffer.len().min(u16::MAX.into());
        let buffer = buffer.get_mut(..len).unwrap_or_default();
        Self { buffer, taken: 0, verified: 0, filled: 0, key_len: 0, value_len: 0 }
    }

    pub(super) const fn capacity(&self) -> usize {
        self.buffer.len()
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.taken == self.verified
    }

    pub(super) fn clear(&mut self) {
        (self.taken, self.verified, self.filled) = (0, 0, 0);
        self.begin();
    }

    /// Forgets the key and the value that were written since the last `push`.
    pub(super) fn begin(&mut self) {
        (self.key_len, self.value_len) = (0, 0);
    }

    /// Adds bytes to the key of the next command, or after that to its value.
    pub(super) fn write(&mut self, bytes: &[u8], is_key: bool) {
        let at = self.filled + HEADER_LEN + self.key_len + self.value_len;
        self.buffer.iter_mut().skip(at).zip(bytes).for_each(|(to, from)| *to = *from);
        *if is_key { &mut self.key_len } else { &mut self.value_len } += bytes.len();
    }

    /// Completes the next command. Returns `false` if it has to wait until the buffer is empty. `need` is 0 unless the command
    /// is [`Skip::Compressed`].
    #[inline(never)] // Its two callers share it.
    pub(super) fn push(&mut self, offset: i64, mut skip: Option<Skip>, need: u32) -> bool {
        let (mut key_len, mut value_len) = (self.key_len, self.value_len);
        self.begin();
        if HEADER_LEN + key_len + value_len > self.capacity() {
            (skip, value_len) = (Some(Skip::TooLarge), 0);
            if HEADER_LEN + key_len > self.capacity() {
                key_len = 0;
            }
        }
        let end = self.filled + HEADER_LEN + key_len + value_len;
        let Some((front, [number, k0, k1, v0, v1, ..])) =
            self.buffer.get_mut(self.filled..end).and_then(<[u8]>::split_first_chunk_mut)
        else {
            return false;
        };
        (*front, *number) = (offset.to_le_bytes(), skip.map_or(0, |skip| skip as u8));
        [*k0, *k1, *v0, *v1] = (need | key_len as u32 | (value_len as u32) << 16).to_le_bytes();
        self.filled = end;
        true
    }

    /// Lets the program take all commands so far.
    pub(super) const fn release(&mut self) {
        self.verified = self.filled;
    }

    pub(super) fn take(&mut self) -> Option<Command<'_>> {
        let (offset, [number, k0, k1, v0, v1, rest @ ..]) =
            self.buffer.get(self.taken..self.verified)?.split_first_chunk()?
        else {
            return None;
        };
        let (skip, sizes) = (Skip::from_number(*number), u32::from_le_bytes([*k0, *k1, *v0, *v1]));
        let (need, sizes) = if skip == Some(Skip::Compressed) { (sizes, 0) } else { (0, sizes) };
        let (key, rest) = rest.split_at_checked((sizes as u16).into())?;
        let value = rest.get(..(sizes >> 16) as usize)?;
        self.taken += HEADER_LEN + key.len() + value.len();
        Some(Command {
            offset: i64::from_le_bytes(*offset),
            key,
            value: skip.map_or(Ok(value), Err),
            need,
        })
    }
}
