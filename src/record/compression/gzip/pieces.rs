//! Decompresses gzip that arrives in chunks.

use super::TRAILER_LEN;
use super::header::Header;
use crate::record::compression::bit_reader::BitReader;
use crate::record::compression::inflate::{Inflater, MAX_MATCH, Output, Whole};
use crate::record::compression::window::Window;
use crate::record::crc::{Checksum, Crc32};
use crate::tuning::UNPACKS_AT_ONCE;

/// The state between two chunks.
pub(in crate::record::compression) struct Pieces {
    part: Part,
    bits: BitReader<'static>,
    inflater: Inflater,
    /// The checksum and the size of the content so far.
    crc: Crc32,
    size: u32,
    /// `true` if a member has ended.
    has_member: bool,
}

/// The part of a member to read next.
enum Part {
    Header(Header),
    Content,
    /// The bytes after the content, of which this number has been read.
    Trailer([u8; TRAILER_LEN], usize),
    /// The rest of the input, which follows a member and does not begin with a header.
    Padding,
}

impl Pieces {
    /// The size of a window that is enough for any content.
    pub(in crate::record::compression) const WINDOW: u32 = 1 << 15;

    pub(in crate::record::compression) fn new() -> Self {
        Self {
            part: Part::Header(Header::new()),
            bits: BitReader::new(&[]),
            inflater: Inflater::new(),
            crc: Crc32::new(),
            size: 0,
            has_member: false,
        }
    }

    /// Expects the first byte.
    pub(in crate::record::compression) fn start(&mut self) {
        (self.part, self.bits) = (Part::Header(Header::new()), BitReader::new(&[]));
        self.has_member = false;
    }

    /// Returns `true` if the records of a batch can end here.
    pub(in crate::record::compression) fn is_complete(&self) -> bool {
        self.is_between_members()
            || self.has_member && matches!(self.part, Part::Header(_) | Part::Padding)
    }

    /// Returns `true` if each byte so far belongs to a complete member.
    pub(super) fn is_between_members(&self) -> bool {
        matches!(&self.part, Part::Header(header) if header.is_empty())
    }

    /// Returns `true` if a member is followed by bytes that cannot begin another one.
    pub(super) fn has_padding(&self) -> bool {
        matches!(self.part, Part::Padding)
    }

    /// Decompresses a part of `input` to the window, all bytes of which have been read. Returns `None` if the input is
    /// malformed, or the window is too small.
    pub(in crate::record::compression) fn read(
        &mut self,
        input: &mut &[u8],
        window: &mut Window<'_>,
    ) -> Option<()> {
        let mut bits = self.bits.resume(input);
        self.run(&mut bits, window)?;
        let (bits, rest) = bits.park();
        *input = input.get(input.len() - rest.len()..)?;
        self.bits = bits;
        Some(())
    }

    fn run(&mut self, bits: &mut BitReader<'_>, window: &mut Window<'_>) -> Option<()> {
        loop {
            match &mut self.part {
                Part::Header(header) => {
                    let Some(byte) = bits.byte() else { return Some(()) };
                    match header.push(byte) {
                        Some(false) => {}
                        Some(true) => {
                            // Matches never refer to an earlier member.
                            window.forget();
                            self.inflater.start();
                            (self.part, self.crc, self.size) = (Part::Content, Crc32::new(), 0);
                        }
                        None if self.has_member => self.part = Part::Padding,
                        None => return None,
                    }
                }
                Part::Content => {
                    let is_complete = self.inflater.run(bits, window)?;
                    for bytes in window.unread() {
                        self.crc.update(bytes);
                        self.size = self.size.wrapping_add(bytes.len() as u32);
                    }
                    if !is_complete {
                        return Some(());
                    }
                    bits.skip_to_byte();
                    self.part = Part::Trailer([0; TRAILER_LEN], 0);
                }
                Part::Trailer(bytes, read) => {
                    let Some(byte) = bits.byte() else { return Some(()) };
                    *bytes.get_mut(*read)? = byte;
                    *read += 1;
                    if *read == TRAILER_LEN {
                        if *bytes != super::trailer(self.crc.value(), self.size) {
                            return None;
                        }
                        self.part = Part::Header(Header::new());
                        self.has_member = true;
                        if window.has_unread() {
                            return Some(());
                        }
                    }
                }
                Part::Padding => {
                    let Some(_) = bits.byte() else { return Some(()) };
                }
            }
        }
    }
}

impl Output for Window<'_> {
    fn room(&self) -> usize {
        self.room()
    }

    fn push(&mut self, byte: u8) {
        self.push(byte);
    }

    fn append(&mut self, bytes: &[u8]) {
        self.append(bytes, bytes.len());
    }

    fn repeat(&mut self, length: usize, distance: usize) -> Option<()> {
        self.repeat(length, distance)
    }

    // Until the ring wraps around, it is a plain buffer. So a batch that fits gets the fast path of `GzipDecoder`.
    #[inline(always)]
    fn quick_symbols<'i>(
        &mut self,
        codes: &Inflater,
        mut bits: BitReader<'i>,
    ) -> Option<BitReader<'i>> {
        if !UNPACKS_AT_ONCE {
            return None;
        }
        self.extend(MAX_MATCH, |bytes, len| {
            let mut output = Whole { bytes, len };
            bits = output.quick_symbols(codes, bits)?;
            Some(output.len - len)
        })?;
        Some(bits)
    }
}
