//! Frames and the headers of their blocks (RFC 8878, 3.1).

pub(super) const MAGIC: [u8; 4] = 0xfd2f_b528u32.to_le_bytes();
/// The maximum size of a block, compressed and decompressed.
pub(super) const MAX_BLOCK: usize = 128 * 1024;

/// A frame whose header has been read.
#[derive(Clone, Copy)]
pub(super) struct Frame<'a> {
    /// The decompressed size, if the header has it.
    pub(super) content_len: Option<u64>,
    /// The encoded size of the window, unless the frame is a single segment.
    window_descriptor: Option<u8>,
    has_checksum: bool,
    is_last_block: bool,
    /// The bytes from the next block on.
    pub(super) rest: &'a [u8],
}

pub(super) enum Block<'a> {
    Stored(&'a [u8]),
    /// A byte, and the number of times that it is repeated.
    Repeated(u8, usize),
    Compressed(&'a [u8]),
    End,
}

impl<'a> Frame<'a> {
    /// Reads the header of a frame. Returns `None` if it is malformed, or if the frame needs a dictionary. A
    /// frame that decoders must skip becomes one without blocks.
    pub(super) fn open(input: &'a [u8]) -> Option<Self> {
        let (magic, rest) = input.split_first_chunk()?;
        if let [0x50..=0x5f, 0x2a, 0x4d, 0x18] = magic {
            let (len, rest) = rest.split_first_chunk()?;
            let rest = rest.get(u32::from_le_bytes(*len) as usize..)?;
            return Some(Self {
                content_len: None,
                window_descriptor: None,
                has_checksum: false,
                is_last_block: true,
                rest,
            });
        }
        let (descriptor, rest) = rest.split_first().filter(|_| *magic == MAGIC)?;
        let has_window = descriptor & 0x20 == 0;
        let (window, rest) = rest.split_at_checked(usize::from(has_window))?;
        let (dictionary, rest) = rest.split_at_checked((1 << (descriptor & 3)) >> 1)?;
        if descriptor & 8 != 0 || dictionary.iter().any(|byte| *byte != 0) {
            return None;
        }
        let size_len = match descriptor >> 6 {
            0 => usize::from(!has_window),
            code => 1 << code,
        };
        let (size, rest) = rest.split_at_checked(size_len)?;
        let size = little_endian(size) + if size_len == 2 { 256 } else { 0 };
        Some(Self {
            content_len: (size_len > 0).then_some(size),
            window_descriptor: window.first().copied(),
            has_checksum: descriptor & 4 != 0,
            is_last_block: false,
            rest,
        })
    }

    /// Returns the largest distance that a match may have. Our decoder ignores it, since its output has all bytes.
    pub(super) fn window(&self) -> u64 {
        match self.window_descriptor {
            // The descriptor has an exponent in 5 bits, and eighths of that power in 3 bits.
            Some(descriptor) => (8 + u64::from(descriptor & 7)) << (7 + (descriptor >> 3)),
            None => self.content_len.unwrap_or(0),
        }
    }

    /// Returns the bytes after the frame, or `None` if it is malformed.
    pub(super) fn skip(mut self) -> Option<&'a [u8]> {
        while !matches!(self.next_block()?, Block::End) {}
        self.checksum()?;
        Some(self.rest)
    }

    /// Splits off a block. Returns `None` if it is malformed.
    pub(super) fn next_block(&mut self) -> Option<Block<'a>> {
        if self.is_last_block {
            return Some(Block::End);
        }
        let (header, rest) = self.rest.split_first_chunk::<3>()?;
        let header = little_endian(header) as usize;
        let len = Some(header >> 3).filter(|len| *len <= MAX_BLOCK)?;
        let (block, rest) = match header >> 1 & 3 {
            0 => {
                let (bytes, rest) = rest.split_at_checked(len)?;
                (Block::Stored(bytes), rest)
            }
            1 => {
                let (byte, rest) = rest.split_first()?;
                (Block::Repeated(*byte, len), rest)
            }
            2 => {
                let (bytes, rest) = rest.split_at_checked(len)?;
                (Block::Compressed(bytes), rest)
            }
            _ => return None,
        };
        self.is_last_block = header & 1 != 0;
        self.rest = rest;
        Some(block)
    }

    /// Splits off the checksum after the last block. Returns `None` if it is incomplete.
    pub(super) fn checksum(&mut self) -> Option<Option<u32>> {
        if !self.has_checksum {
            return Some(None);
        }
        let (checksum, rest) = self.rest.split_first_chunk()?;
        self.rest = rest;
        Some(Some(u32::from_le_bytes(*checksum)))
    }
}

/// Returns the number in up to 8 bytes.
pub(super) fn little_endian(bytes: &[u8]) -> u64 {
    bytes.iter().rev().fold(0, |value, byte| value << 8 | u64::from(*byte))
}
