//! The bytes that one side of a connection sends, and the place of its frames.

use std::mem;

/// The length of the size before a frame.
const SIZE: usize = 4;

/// The largest possible frame. The size at the start of text would be higher.
const MAX_LEN: usize = 0x1fff_ffff;

/// The number of bytes of a frame that are kept.
const MAX_KEPT: usize = 16 << 20;

/// The bytes of one side that wait for others.
#[derive(Debug)]
pub(super) struct Side {
    pub(super) place: Place,
    /// `true` if no bytes have been passed over since the start of a segment.
    pub(super) is_aligned: bool,
    /// The start of the next frame, or bytes that may begin one.
    buffer: Vec<u8>,
    /// The number of bytes until the end of the frame in `buffer`, if they will not be added.
    cut: Option<usize>,
    /// The number of bytes since the last frame that belong to no frame.
    pub(super) passed: u64,
}

/// The certainty that the next byte begins a frame.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Place {
    /// It is unknown where the next frame begins.
    Lost,
    /// It seems to begin a frame.
    Likely,
    /// It begins a frame.
    Sure,
}

/// A frame with its size. Its end can be missing.
#[derive(Clone, Copy, Debug)]
pub(super) struct Frame<'a> {
    pub(super) bytes: &'a [u8],
    /// The number of bytes after the size, including those that are missing.
    pub(super) len: usize,
}

impl<'a> Frame<'a> {
    /// Returns the frame at the start of `bytes`, as far as it is there. Returns `None` if its size is incomplete or
    /// impossible.
    pub(super) fn at(bytes: &'a [u8]) -> Option<Self> {
        let len = u32::from_be_bytes(*bytes.first_chunk()?) as usize;
        let bytes = bytes.get(..SIZE + len).unwrap_or(bytes);
        (len <= MAX_LEN).then_some(Self { bytes, len })
    }

    /// Returns the bytes after the size.
    pub(super) fn content(&self) -> &'a [u8] {
        self.bytes.get(SIZE..).unwrap_or_default()
    }

    /// Returns the number of missing bytes.
    pub(super) fn missing(&self) -> usize {
        (SIZE + self.len).saturating_sub(self.bytes.len())
    }
}

impl Side {
    pub(super) const fn new() -> Self {
        Self { place: Place::Lost, is_aligned: false, buffer: Vec::new(), cut: None, passed: 0 }
    }

    /// Returns `true` if no bytes wait.
    pub(super) fn is_empty(&self) -> bool {
        self.buffer.is_empty()
    }

    /// Returns the number of bytes that wait.
    pub(super) fn len(&self) -> usize {
        self.buffer.len()
    }

    /// Returns the bytes that wait.
    pub(super) fn bytes(&self) -> &[u8] {
        &self.buffer
    }

    /// Removes the bytes that wait, and returns them.
    pub(super) fn take(&mut self) -> Vec<u8> {
        mem::take(&mut self.buffer)
    }

    /// Lets bytes wait, except for the first `used`. If there are too many, the end of their frame will be left out.
    pub(super) fn wait(&mut self, mut bytes: Vec<u8>, used: usize) {
        bytes.drain(..used);
        if bytes.len() > MAX_KEPT {
            self.cut = Frame::at(&bytes).map(|frame| frame.missing());
            bytes.truncate(MAX_KEPT);
        }
        // There may be many connections, so the memory of large frames is returned.
        let is_wasteful = bytes.is_empty() && bytes.capacity() > 1 << 20;
        self.buffer = if is_wasteful { Vec::new() } else { bytes };
    }

    /// Leaves out the next `len` bytes of the frame that waits. Returns the number of bytes that are after its end, or
    /// `None` if the frame goes on.
    pub(super) fn leave_out(&mut self, len: usize) -> Option<usize> {
        let left = self.cut.or_else(|| Some(Frame::at(&self.buffer)?.missing())).unwrap_or(0);
        self.cut = left.checked_sub(len).filter(|left| *left > 0);
        if self.cut.is_some() { None } else { Some(len - left) }
    }

    /// Returns `true` if the end of the frame that waits is left out.
    pub(super) fn is_cut(&self) -> bool {
        self.cut.is_some()
    }

    /// Passes over the bytes that wait, and forgets the place of the next frame.
    pub(super) fn lose(&mut self) {
        self.passed += self.take().len() as u64;
        (self.place, self.cut, self.is_aligned) = (Place::Lost, None, false);
    }
}
