//! The packets in captures of both formats, pcap and pcapng.

use super::Time;
use anyhow::{Result, bail};
use pcap_parser::pcapng::{self, Block, parse_sectionheaderblock};
use pcap_parser::{
    LegacyPcapBlock, Linktype, PcapError, nom, parse_pcap_frame, parse_pcap_frame_be,
    parse_pcap_frame_modified, parse_pcap_header,
};
use std::io::{self, Read};
use std::ops::Range;

/// The largest packet or block in bytes. Captures with larger ones are damaged.
const LONGEST: usize = 64 << 20;

/// Finds the packets in the bytes of a capture, which arrive in pieces of any size.
///
/// Alternate between [`fill`](Self::fill) and [`next`](Self::next): the latter returns `None` if it needs more bytes.
#[derive(Debug)]
pub struct Packets {
    buffer: Vec<u8>,
    /// The bytes in `buffer` that have not been read.
    unread: Range<usize>,
    format: Format,
}

/// A packet of a capture.
#[derive(Clone, Copy, Debug)]
pub struct Packet<'a> {
    /// The time at which the packet was captured.
    pub time: Time,
    /// The type of the first header, from the registry of link types at <https://www.tcpdump.org/linktypes.html>.
    pub link: i32,
    /// The bytes of the packet, as far as they were captured.
    pub bytes: &'a [u8],
    /// The number of bytes after these that were not captured, because of a snap length.
    pub missing: u32,
}

#[derive(Debug)]
enum Format {
    Unknown,
    Pcap {
        parse: fn(&[u8]) -> Parsed<'_, LegacyPcapBlock<'_>>,
        link: i32,
        /// The length in nanoseconds of the unit in which fractions of seconds are counted.
        unit: i64,
    },
    PcapNg {
        is_big_endian: bool,
        interfaces: Vec<Interface>,
    },
}

type Parsed<'a, T> = nom::IResult<&'a [u8], T, PcapError<&'a [u8]>>;

/// An interface on which packets of a pcapng capture were captured.
#[derive(Clone, Copy, Debug)]
struct Interface {
    link: i32,
    snap_len: u32,
    /// The unit of times, as the option `if_tsresol` encodes it.
    resolution: u8,
    /// The number of seconds to add to times.
    offset: i64,
}

/// The place of a packet in the buffer.
struct Found {
    time: Time,
    link: i32,
    bytes: Range<usize>,
    missing: u32,
}

impl Default for Packets {
    fn default() -> Self {
        Self::new()
    }
}

impl Packets {
    /// Returns the packets of a capture of which no byte has been read.
    pub fn new() -> Self {
        Self { buffer: vec![0; 1 << 18], unread: 0..0, format: Format::Unknown }
    }

    /// Returns `true` if `bytes` begin as a capture does.
    pub fn are_in(bytes: &[u8]) -> bool {
        // pcap in both orders, with microseconds and with nanoseconds, and pcapng.
        matches!(
            bytes.first_chunk(),
            Some(
                [0xd4, 0xc3, 0xb2, 0xa1]
                    | [0xa1, 0xb2, 0xc3, 0xd4]
                    | [0x4d, 0x3c, 0xb2, 0xa1]
                    | [0xa1, 0xb2, 0x3c, 0x4d]
                    | [0x0a, 0x0d, 0x0d, 0x0a]
            )
        )
    }

    /// Reads more bytes, with one call of `read`. Returns `false` at the end of the capture.
    ///
    /// # Errors
    /// The errors of `input`.
    pub fn fill(&mut self, input: &mut impl Read) -> io::Result<bool> {
        self.buffer.copy_within(self.unread.clone(), 0);
        self.unread = 0..self.unread.len();
        if self.unread.end == self.buffer.len() {
            self.buffer.resize(self.buffer.len() * 2, 0);
        }
        loop {
            match input.read(&mut self.buffer[self.unread.end..]) {
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(error),
                Ok(len) => {
                    self.unread.end += len;
                    return Ok(len > 0);
                }
            }
        }
    }

    /// Returns the next packet, or `None` if more bytes are needed.
    ///
    /// # Errors
    /// If the bytes are no capture, or a damaged one.
    #[expect(clippy::should_implement_trait, reason = "a packet borrows the buffer")]
    pub fn next(&mut self) -> Result<Option<Packet<'_>>> {
        loop {
            let unread = &self.buffer[self.unread.clone()];
            let (len, found) = match self.format.parse(unread) {
                Ok((rest, found)) => (unread.len() - rest.len(), found),
                Err(nom::Err::Incomplete(needed)) if !is_too_long(needed) => return Ok(None),
                Err(_) if matches!(self.format, Format::Unknown) => bail!("{}", unknown(unread)),
                Err(_) => bail!("the capture is damaged"),
            };
            let start = self.unread.start;
            self.unread.start += len;
            if let Some(Found { time, link, bytes, missing }) = found {
                let bytes = &self.buffer[start + bytes.start..start + bytes.end];
                return Ok(Some(Packet { time, link, bytes, missing }));
            }
        }
    }

    /// Checks that the bytes had the header of a capture. Call this at their end.
    ///
    /// # Errors
    /// If there were no bytes, or too few for that header.
    pub fn check_start(&self) -> Result<()> {
        match self.format {
            Format::Unknown => bail!("{}", unknown(&self.buffer[self.unread.clone()])),
            _ => Ok(()),
        }
    }

    /// Returns `true` if the bytes end within a packet.
    pub fn is_cut(&self) -> bool {
        !self.unread.is_empty()
    }
}

fn is_too_long(needed: nom::Needed) -> bool {
    matches!(needed, nom::Needed::Size(len) if len.get() > LONGEST)
}

/// Describes an input that is no capture.
fn unknown(bytes: &[u8]) -> &'static str {
    match bytes {
        [] => "the capture is empty",
        _ if Packets::are_in(bytes) => "the capture ends within its header",
        [0x1f, 0x8b, ..] => "the capture is compressed; pass it through `gunzip -c` first",
        [0x28, 0xb5, 0x2f, 0xfd, ..] => {
            "the capture is compressed; pass it through `zstd -dc` first"
        }
        [0xfd, b'7', b'z', b'X', ..]
        | [2, 0x21, 0x4c, 0x18, ..]
        | [b'B', b'Z', b'h', ..]
        | [b'P', b'K', 3, 4, ..] => "the capture is compressed; unpack it first",
        // Windows PowerShell converts what it redirects.
        [0xff, 0xfe, ..] | [0xef, 0xbb, 0xbf, ..] => {
            "text, but no capture; save a capture with `tcpdump -w FILE`, not with `>`"
        }
        _ => "neither a pcap nor a pcapng capture",
    }
}

impl Format {
    /// Reads the next header, block or packet. Returns the bytes after it, and the place of the packet, if it is one.
    fn parse<'a>(&mut self, bytes: &'a [u8]) -> Parsed<'a, Option<Found>> {
        match self {
            Self::Unknown => {
                *self = match bytes.first_chunk() {
                    Some([0x0a, 0x0d, 0x0d, 0x0a]) => {
                        Self::PcapNg { is_big_endian: false, interfaces: Vec::new() }
                    }
                    _ => return self.pcap_header(bytes),
                };
                Ok((bytes, None))
            }
            Self::Pcap { parse, link, unit } => {
                let (rest, packet) = parse(bytes)?;
                let end = bytes.len() - rest.len();
                let found = Found {
                    time: Time::new(i64::from(packet.ts_sec), i64::from(packet.ts_usec) * *unit),
                    link: *link,
                    bytes: end - packet.data.len()..end,
                    missing: packet.origlen.saturating_sub(packet.caplen),
                };
                Ok((rest, Some(found)))
            }
            Self::PcapNg { is_big_endian, interfaces } => {
                // The block tells the order of its bytes, and of all that follow.
                if let Some([0x0a, 0x0d, 0x0d, 0x0a]) = bytes.first_chunk() {
                    let (rest, section) = parse_sectionheaderblock(bytes)?;
                    *is_big_endian = section.big_endian();
                    interfaces.clear();
                    return Ok((rest, None));
                }
                let (rest, block) = parse_block(bytes, *is_big_endian)?;
                Ok((rest, of_block(&block, interfaces, *is_big_endian)))
            }
        }
    }

    fn pcap_header<'a>(&mut self, bytes: &'a [u8]) -> Parsed<'a, Option<Found>> {
        let (rest, header) = parse_pcap_header(bytes)?;
        *self = Self::Pcap {
            parse: match header.is_modified_format() {
                true => parse_pcap_frame_modified,
                false if header.is_bigendian() => parse_pcap_frame_be,
                false => parse_pcap_frame,
            },
            // The upper bits tell the length of a checksum after each packet.
            link: header.network.0 & 0xffff,
            unit: if header.is_nanosecond_precision() { 1 } else { 1_000 },
        };
        Ok((rest, None))
    }
}

/// Parses the blocks of interfaces and packets. Others are unknown here: in a browser, their parsers would take too much
/// space.
fn parse_block(bytes: &[u8], is_big_endian: bool) -> Parsed<'_, Block<'_>> {
    use pcapng::{EPB_MAGIC, IDB_MAGIC, SPB_MAGIC};
    macro_rules! parse {
        ($kind:ident, $little:ident, $big:ident) => {{
            let parse = if is_big_endian { pcapng::$big } else { pcapng::$little };
            parse(bytes).map(|(rest, block)| (rest, Block::$kind(block)))
        }};
    }
    let kind = bytes.first_chunk().copied().unwrap_or_default();
    match if is_big_endian { u32::from_be_bytes(kind) } else { u32::from_le_bytes(kind) } {
        IDB_MAGIC => parse!(
            InterfaceDescription,
            parse_interfacedescriptionblock_le,
            parse_interfacedescriptionblock_be
        ),
        EPB_MAGIC => {
            parse!(EnhancedPacket, parse_enhancedpacketblock_le, parse_enhancedpacketblock_be)
        }
        SPB_MAGIC => parse!(SimplePacket, parse_simplepacketblock_le, parse_simplepacketblock_be),
        _ => parse!(Unknown, parse_unknownblock_le, parse_unknownblock_be),
    }
}

/// Remembers an interface. Returns the place of a packet in its block.
fn of_block(
    block: &Block<'_>,
    interfaces: &mut Vec<Interface>,
    is_big_endian: bool,
) -> Option<Found> {
    /// The length of the fields before the bytes of the packet.
    const ENHANCED: usize = 28;
    const SIMPLE: usize = 12;
    match block {
        Block::InterfaceDescription(block) => {
            let Linktype(link) = block.linktype;
            // The parser always reads the offset as little-endian.
            let offset = block.if_tsoffset;
            interfaces.push(Interface {
                link,
                snap_len: block.snaplen,
                resolution: block.if_tsresol,
                offset: if is_big_endian { offset.swap_bytes() } else { offset },
            });
            None
        }
        Block::EnhancedPacket(packet) => {
            let interface = interfaces.get(packet.if_id as usize)?;
            let len = packet.data.len().min(packet.caplen as usize);
            Some(Found {
                time: interface.time(u64::from(packet.ts_high) << 32 | u64::from(packet.ts_low)),
                link: interface.link,
                bytes: ENHANCED..ENHANCED + len,
                missing: packet.origlen.saturating_sub(packet.caplen),
            })
        }
        Block::SimplePacket(packet) => {
            let interface = interfaces.first()?;
            let snap_len = if interface.snap_len == 0 { u32::MAX } else { interface.snap_len };
            let len = packet.data.len().min(packet.origlen.min(snap_len) as usize);
            Some(Found {
                time: Time::default(),
                link: interface.link,
                bytes: SIMPLE..SIMPLE + len,
                missing: packet.origlen.saturating_sub(len as u32),
            })
        }
        _ => None,
    }
}

impl Interface {
    fn time(&self, ticks: u64) -> Time {
        // The upper bit chooses between a power of two and one of ten.
        let per_second = match self.resolution {
            power @ ..=19 => 10_u64.pow(u32::from(power)),
            power => 1_u64.checked_shl(u32::from(power & 0x7f)).unwrap_or(1),
        };
        let (seconds, ticks) = (ticks / per_second, ticks % per_second);
        let nanos = u128::from(ticks) * 1_000_000_000 / u128::from(per_second);
        Time::new((seconds as i64).saturating_add(self.offset), nanos as i64)
    }
}
