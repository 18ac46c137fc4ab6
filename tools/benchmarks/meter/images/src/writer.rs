//! Kafka's types, as a program without a codec would write them.

/// Writes to a buffer. Each method returns `None` if the buffer is too small, or if a length does not fit its field.
pub struct Writer<'b, const IS_FLEXIBLE: bool> {
    /// The part of the buffer that has not been written.
    pub rest: &'b mut [u8],
}

impl<const IS_FLEXIBLE: bool> Writer<'_, IS_FLEXIBLE> {
    /// Writes a value of a fixed size.
    pub fn fixed<const N: usize>(&mut self, bytes: [u8; N]) -> Option<()> {
        let (space, rest) = core::mem::take(&mut self.rest).split_first_chunk_mut()?;
        *space = bytes;
        self.rest = rest;
        Some(())
    }

    /// Writes a UUID.
    pub fn uuid(&mut self, uuid: &[u8; 16]) -> Option<()> {
        // In one step, the compiler would call `memmove`, which takes 80 instructions.
        uuid.as_chunks::<8>().0.iter().try_for_each(|half| self.fixed(*half))
    }

    /// Writes a string with its length.
    pub fn string(&mut self, text: &str) -> Option<()> {
        self.string_length(Some(text.len()))?;
        self.copy(text.as_bytes())
    }

    /// Writes bytes with their length.
    pub fn bytes(&mut self, bytes: &[u8]) -> Option<()> {
        self.length(Some(bytes.len()))?;
        self.copy(bytes)
    }

    /// Writes the length of a string, or `None` for null.
    pub fn string_length(&mut self, len: Option<usize>) -> Option<()> {
        let len = len.map_or(Ok(-1), i16::try_from).ok()?;
        if IS_FLEXIBLE { self.compact_length(len.into()) } else { self.fixed(len.to_be_bytes()) }
    }

    /// Writes the length of an array or of bytes, or `None` for null.
    pub fn length(&mut self, len: Option<usize>) -> Option<()> {
        let len = len.map_or(Ok(-1), i32::try_from).ok()?;
        if IS_FLEXIBLE { self.compact_length(len) } else { self.fixed(len.to_be_bytes()) }
    }

    /// Ends a structure.
    pub fn no_tagged_fields(&mut self) -> Option<()> {
        if IS_FLEXIBLE { self.fixed([0]) } else { Some(()) }
    }

    fn compact_length(&mut self, len: i32) -> Option<()> {
        let mut varint = len.wrapping_add(1) as u32;
        while varint >= 0x80 {
            self.fixed([varint as u8 | 0x80])?;
            varint >>= 7;
        }
        self.fixed([varint as u8])
    }

    fn copy(&mut self, bytes: &[u8]) -> Option<()> {
        self.rest.split_off_mut(..bytes.len())?.copy_from_slice(bytes);
        Some(())
    }
}
