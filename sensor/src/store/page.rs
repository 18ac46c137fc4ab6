//! Finds the frames of a page, and erases it.
//!
//! A read can return wrong bytes without an error. So a single read is trusted only if it yields a valid frame, and any
//! other result is read again.

use super::Fault;
use super::chip::{Chip, Reading, Unit};
use super::frame::Frame;
use embedded_storage::nor_flash::NorFlash;

/// The number of blank bytes after a frame, or at the start of a page, at which a scan ends.
const BLANK_RUN: u32 = 128;
/// The most headers that a skim follows before it verifies a frame. It bounds the work that a torn frame wastes.
const SKIM_FRAMES: u32 = 32;

/// A position in a page, from which frames are read.
#[derive(Clone, Copy)]
pub(super) struct Scan {
    pub(super) page: u32,
    /// The address after the last frame or other unit that is not blank.
    pub(super) used: u32,
}

/// The contents of a whole page.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Contents {
    Blank,
    /// At least one valid frame, the first of which has this address.
    Frames(u32),
    Other,
}

impl Scan {
    pub(super) const fn new(page: u32) -> Self {
        Self { page, used: page }
    }
}

impl<F: NorFlash> Chip<F> {
    /// Returns the next valid frame of a page.
    pub(super) fn next_frame(&mut self, scan: &mut Scan) -> Result<Option<Frame>, Fault> {
        self.frame_at_or_next(scan.used, scan)
    }

    /// Returns a later valid frame of a page, if there is one. It may skip frames with numbers below `number`, but never
    /// the last of them.
    ///
    /// Checksums take most of the time of a scan, so this follows the sizes in the headers. A wrong size does no harm,
    /// since a frame is valid only at its own address.
    pub(super) fn skim(&mut self, scan: &mut Scan, number: u32) -> Result<Option<Frame>, Fault> {
        let last = self.follow_headers(scan, number);
        self.frame_at_or_next(last, scan)
    }

    /// Returns the address of the last header below `number` to which the headers after `scan` lead.
    #[inline(never)] // Its buffer stays off the stack of the caller.
    fn follow_headers(&mut self, scan: &Scan, number: u32) -> u32 {
        let (mut last, mut at, mut unit) = (scan.used, scan.used, Unit::default());
        for _ in 0..SKIM_FRAMES {
            if self.can_have_frame(scan, at)
                && self.read_once(at, &mut unit)
                && let Some(header) = Self::header(at, &unit)
                && header.number < number
            {
                (last, at) = (at, Self::end_of(&header));
            } else {
                break;
            }
        }
        last
    }

    fn can_have_frame(&self, scan: &Scan, at: u32) -> bool {
        at < scan.page + Self::PAGE && self.erased.is_some()
    }

    /// Returns the frame at the address `at` if it is valid, and otherwise the next one of `scan`.
    fn frame_at_or_next(&mut self, at: u32, scan: &mut Scan) -> Result<Option<Frame>, Fault> {
        if !self.can_have_frame(scan, at) {
            return Ok(None);
        } else if let Some(frame) = self.read_frame(at, Reading::Quick, None)? {
            scan.used = Self::end_of(&frame);
            return Ok(Some(frame));
        }
        // Most scans end here, and `search` would need more reads to tell.
        let end = (scan.used + BLANK_RUN).min(scan.page + Self::PAGE);
        if self.uniform_value(scan.used..end) == self.erased {
            self.check_response()?;
            if self.uniform_value(scan.used..end) == self.erased {
                return Ok(None);
            }
        }
        self.search(scan, BLANK_RUN)
    }

    /// Tries every unit as the start of a frame, so that a torn or damaged frame hides no other. It gives up if the first
    /// `blank_run` bytes are blank.
    fn search(&mut self, scan: &mut Scan, blank_run: u32) -> Result<Option<Frame>, Fault> {
        let (start, mut at) = (scan.used, scan.used);
        // After a torn frame, blank units may be a part of its payload.
        while at < scan.page + Self::PAGE && (scan.used > start || at - start < blank_run) {
            if !self.is_blank_at(at)? {
                if let Some(frame) = self.read_frame(at, Reading::Careful, None)? {
                    scan.used = Self::end_of(&frame);
                    return Ok(Some(frame));
                }
                scan.used = at + Self::UNIT;
            }
            at += Self::UNIT;
        }
        Ok(None)
    }

    /// Returns the contents of a page. A blank page is read only once.
    pub(super) fn inspect(&mut self, page: u32) -> Result<Contents, Fault> {
        if let Some(0 | 0xff) = self.uniform_value(page..page + Self::PAGE) {
            return Ok(Contents::Blank);
        }
        let mut scan = Scan::new(page);
        Ok(match self.search(&mut scan, Self::PAGE)? {
            Some(frame) => Contents::Frames(frame.at),
            None if scan.used == page => Contents::Blank,
            None => Contents::Other,
        })
    }

    /// Erases a page. Fails if it keeps a frame, since worn pages cause no error on many chips. Stuck bits may remain.
    pub(super) fn erase(&mut self, page: u32) -> Result<(), Fault> {
        self.request_erase(page)?;
        // A silence that has swallowed the erase must not also hide the old frames.
        self.check_response()?;
        match self.inspect(page) {
            Ok(Contents::Blank | Contents::Other) => self.learn_erased(page),
            Ok(Contents::Frames(_)) | Err(_) => Err(Fault::Flash),
        }
    }
}
