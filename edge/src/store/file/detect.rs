//! Recognizes the format of a file, even if its magic is damaged. Writes nothing.

use crate::store::file::blank::is_blank;
use crate::store::file::format1::{self, FIRST_FRAME, Reader};
use crate::store::file::header::{self, Header};
use crate::store::file::medium::Medium;
use crate::store::file::migration::DRAINING;
use std::io::{self, ErrorKind};

pub(super) enum Format {
    /// A file without data.
    Blank(Medium),
    One {
        reader: Reader,
        is_draining: bool,
    },
    Two(Medium, Header),
}

pub(super) fn detect(mut medium: Medium) -> io::Result<Format> {
    let magic: [u8; 8] = medium.read(0..FIRST_FRAME)?.try_into().unwrap_or_default();
    let version = magic.strip_prefix(b"kafkaed");
    if let Some([b'2'..=b'9']) = version {
        return refuse(
            "the store has a newer format: update the program, or erase the store with FileStore::erase",
        );
    }
    let resembles =
        |other| (u64::from_le_bytes(magic) ^ u64::from_le_bytes(other)).count_ones() <= 1;
    let is_draining = resembles(DRAINING);
    if is_draining || resembles(format1::MAGIC) {
        return Ok(Format::One { reader: Reader::new(medium), is_draining });
    }
    if let Some(header) = Header::read(&mut medium)? {
        return Ok(Format::Two(medium, header));
    }
    let blank = is_blank(&medium);
    if matches!(blank, Ok(true)) {
        return Ok(Format::Blank(medium));
    } else if magic == header::MAGIC {
        return refuse(
            "both headers of the store are damaged: restore a copy, or erase the store with FileStore::erase",
        );
    }
    // Zeros are a bad first sector, or an interrupted change of the magic.
    let mut reader = Reader::new(medium);
    if (magic == [0; 8] || version == Some(&[0])) && reader.has_valid_marker()? {
        return Ok(Format::One { reader, is_draining: false });
    }
    // A read error comes last, since format 1 opens in spite of a bad sector.
    blank?;
    refuse("this is not a store of kafka-edge, choose another file")
}

fn refuse(text: &str) -> io::Result<Format> {
    Err(io::Error::new(ErrorKind::InvalidData, text))
}
