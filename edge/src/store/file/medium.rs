//! A file that buffers writes, repeats them after a failed sync, and reads around bad sectors.

use crate::base::bytes::copy;
use crate::store::file::disk::{DiskFile, is_full};
use std::io::{self, ErrorKind};
use std::ops::Range;

/// The unit in which operating systems write, and the largest sector.
pub(super) const PAGE: u64 = 4096;
const SECTOR: u64 = 512;
/// A longer unreadable range is taken for an outage of the device, not for damage.
const MAX_BAD_RANGE: u64 = 64 << 10;
const READ_ATTEMPTS: usize = 3;
const MIN_STEP: u64 = 32 << 10;
const MAX_STEP: u64 = 256 << 10;
/// Fills new space. File systems and copying tools may turn zeros into holes, which reserve nothing.
const FILLER: u8 = 0xff;

pub(super) struct Medium {
    file: Box<dyn DiskFile>,
    len: u64,
    /// The length beyond which no space is allocated, even if the file is already longer.
    max_len: u64,
    /// The process's limit for file sizes is known to be at least this.
    writable: u64,
    /// The writes since the last successful sync: an address, and a range of `bytes`.
    writes: Vec<(u64, Range<usize>)>,
    bytes: Vec<u8>,
    /// The number of `writes` that the operating system has.
    flushed: usize,
    filler: Vec<u8>,
}

impl Medium {
    pub(super) fn new(file: Box<dyn DiskFile>) -> io::Result<Self> {
        let len = file.len()?;
        let (writes, bytes, filler) = Default::default();
        Ok(Self { file, len, max_len: u64::MAX, writable: 0, writes, bytes, flushed: 0, filler })
    }

    pub(super) fn len(&self) -> u64 {
        self.len
    }

    pub(super) fn max_len(&self) -> u64 {
        self.max_len
    }

    pub(super) fn set_max_len(&mut self, len: u64) {
        self.max_len = len - len % PAGE;
    }

    /// Returns `true` if the unsynced bytes have reached their limit, and the caller should sync.
    pub(super) fn is_congested(&self) -> bool {
        self.bytes.len() > 4 << 20
    }

    /// Allocates disk space until the file has at least `len` bytes. All new space comes from here.
    pub(super) fn grow(&mut self, len: u64) -> io::Result<()> {
        if len > self.max_len {
            return Err(io::Error::new(
                ErrorKind::FileTooLarge,
                "the store has reached its size limit",
            ));
        }
        while self.len < len {
            // Long steps take less CPU, but filler that entries do not replace before the next sync wears the disk.
            let unit = (self.bytes.len() as u64 / 8).next_power_of_two().clamp(MIN_STEP, MAX_STEP);
            let step = (unit - self.len % unit).min(self.max_len - self.len);
            self.filler.resize(self.filler.len().max(step as usize), FILLER);
            let filler = self.filler.get(..step as usize).unwrap_or_default();
            // Linux may cache a long write as one large folio. Each later write of a few bytes then counts as one of the whole
            // folio, and some file systems carry it out as such.
            let is_trickle = (self.bytes.len() as u64) < MIN_STEP / 2;
            let piece = if is_trickle { PAGE as usize } else { filler.len() };
            let mut pieces = (self.len..).step_by(piece).zip(filler.chunks(piece));
            if let Err(error) = pieces.try_for_each(|(at, piece)| self.write_now(at, piece)) {
                self.len = self.file.len()?;
                return if self.len < len { Err(error) } else { Ok(()) };
            }
            self.len += step;
            self.writable = self.len;
        }
        Ok(())
    }

    /// Checks that unused space up to `end` can be written. `RLIMIT_FSIZE` also applies within a file that is already longer.
    pub(super) fn probe(&mut self, end: u64) -> io::Result<()> {
        let end = end.min(self.len);
        if end > self.writable {
            self.write_now(end - 1, &[FILLER])?;
            self.writable = end;
        }
        Ok(())
    }

    /// Shortens the file to about `len` bytes, and no fewer.
    pub(super) fn truncate(&mut self, len: u64) -> io::Result<()> {
        let len = len.next_multiple_of(PAGE);
        if len < self.len {
            // Even a call that fails may have released the space.
            self.len = len;
            self.file.truncate(len)?;
        }
        Ok(())
    }

    /// Queues a write to allocated space.
    pub(super) fn write(&mut self, at: u64, bytes: &[u8]) {
        self.write_with(at, |out| out.extend_from_slice(bytes));
    }

    /// Queues a write of the bytes that `append` adds to a buffer.
    pub(super) fn write_with(&mut self, at: u64, append: impl FnOnce(&mut Vec<u8>)) {
        let start = self.bytes.len();
        append(&mut self.bytes);
        let end = self.bytes.len();
        match self.writes.get_mut(self.flushed..).and_then(<[_]>::last_mut) {
            Some((last, range)) if *last + range.len() as u64 == at => range.end = end,
            _ if start < end => self.writes.push((at, start..end)),
            _ => {}
        }
    }

    /// Writes bytes at once, which marks them as unsynced. Unlike a queued write, this is not repeated after an error.
    pub(super) fn rewrite(&mut self, at: u64, bytes: &[u8]) -> io::Result<()> {
        if !bytes.is_empty() {
            self.write_now(at, bytes)?;
            self.len = self.len.max(at + bytes.len() as u64);
        }
        Ok(())
    }

    /// Passes the queued writes to the operating system.
    pub(super) fn flush(&mut self) -> io::Result<()> {
        while let Some((at, range)) = self.writes.get(self.flushed) {
            self.write_now(*at, self.bytes.get(range.clone()).unwrap_or_default())?;
            self.flushed += 1;
        }
        Ok(())
    }

    pub(super) fn sync(&mut self) -> io::Result<()> {
        self.flush()?;
        // After a failure Linux marks the pages as clean, and the next sync would succeed without them.
        self.flushed = 0;
        self.file.sync()?;
        self.writes.clear();
        self.bytes.clear();
        Ok(())
    }

    /// Reads a range. Bad sectors read as zeros. Bytes after the end of the file read as they will once it has grown.
    pub(super) fn read(&mut self, range: Range<u64>) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; range.end.saturating_sub(range.start) as usize];
        self.read_into(range.start, &mut bytes).map(|()| bytes)
    }

    /// Does the same as [`read`](Self::read) with the caller's buffer.
    pub(super) fn read_into(&mut self, at: u64, bytes: &mut [u8]) -> io::Result<()> {
        self.flush()?;
        self.read_now(at, bytes)
    }

    /// Reads a range of a file without queued writes. A bad sector is an error.
    pub(super) fn read_intact(&self, range: Range<u64>) -> io::Result<Vec<u8>> {
        let mut bytes = vec![0; range.end.saturating_sub(range.start) as usize];
        self.file.read(range.start, &mut bytes).map(|()| bytes)
    }

    fn write_now(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        match self.file.write(at, bytes) {
            Err(error) if !is_full(&error) => {
                // To write a part of a page, the system has to read it. Writing all of it makes the disk replace a bad sector.
                let (start, end) = (at - at % PAGE, at + bytes.len() as u64);
                let end = end.next_multiple_of(PAGE).min(self.len).max(end);
                let mut pages = vec![0; (end - start) as usize];
                self.read_now(start, &mut pages)?;
                copy(bytes, pages.get_mut((at - start) as usize..).unwrap_or_default());
                self.file.write(start, &pages)
            }
            result => result,
        }
    }

    fn read_now(&self, mut at: u64, bytes: &mut [u8]) -> io::Result<()> {
        let present = self.len.saturating_sub(at).min(bytes.len() as u64);
        let (mut rest, absent) = bytes.split_at_mut(present as usize);
        absent.fill(FILLER);
        if !rest.is_empty() && self.file.read(at, rest).is_err() {
            while !rest.is_empty() {
                let (sector, after) =
                    rest.split_at_mut(rest.len().min((SECTOR - at % SECTOR) as usize));
                self.read_sector(at, sector)?;
                (at, rest) = (at + sector.len() as u64, after);
            }
        }
        Ok(())
    }

    /// Reads within one sector. The sector is bad if it fails repeatedly while a later one can be read.
    fn read_sector(&self, at: u64, bytes: &mut [u8]) -> io::Result<()> {
        for _ in 0..READ_ATTEMPTS {
            let Err(error) = self.file.read(at, bytes) else { return Ok(()) };
            let mut later = (1..=MAX_BAD_RANGE / PAGE).map(|page| (at + page * PAGE) % self.len);
            if !later.any(|at| self.file.read(at, &mut [0]).is_ok()) {
                return Err(error);
            }
        }
        log::warn!("the store has an unreadable sector at byte {at}");
        bytes.fill(0);
        Ok(())
    }
}
