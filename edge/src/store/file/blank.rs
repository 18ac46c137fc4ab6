//! Turns a file without data into an empty store. It does so in place, since a file that is a mount point cannot be replaced.
//!
//! The first header is always the same. So a file in which a loss of power has left a part of it is still known to have no data.

use crate::store::file::header::{Header, MIN_CAPACITY};
use crate::store::file::medium::{Medium, PAGE};
use std::io;

const READ_SIZE: u64 = 64 << 10;

fn first_header() -> Header {
    Header { capacity: MIN_CAPACITY, ..Header::default() }
}

/// Returns `true` if a file has only zeros, apart from the remains of an interrupted [`initialize`].
///
/// An unreadable sector is an error, since it may have data.
pub(super) fn is_blank(medium: &Medium) -> io::Result<bool> {
    let header = if medium.len() < PAGE { Vec::new() } else { first_header().encode() };
    let zeros = vec![0; READ_SIZE as usize];
    for at in (0..medium.len()).step_by(zeros.len()) {
        let mut bytes = medium.read_intact(at..medium.len().min(at + READ_SIZE))?;
        if at == 0 {
            let pairs = bytes.iter_mut().zip(&header);
            pairs.filter(|(byte, expected)| **byte == **expected).for_each(|(byte, _)| *byte = 0);
        }
        if !zeros.starts_with(&bytes) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Writes the header of an empty store to a blank file, and returns it.
pub(super) fn initialize(medium: &mut Medium) -> io::Result<Header> {
    // The zeros may be holes, and the store relies on all of its file having disk space.
    medium.truncate(PAGE)?;
    medium.rewrite(0, &[0; PAGE as usize])?;
    medium.sync()?;
    let header = first_header();
    header.write(medium);
    medium.sync().map(|()| header)
}
