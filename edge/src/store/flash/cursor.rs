//! Reading and appending the frames of a page.
//!
//! A writer appends after at most one failed write, and says so in the next frame. So readers can tell failed writes from damage.

use crate::store::flash::chip::{Chip, u32_at};
use crate::store::flash::error::Fallible;
use crate::store::flash::frame::{
    FILLER, Frame, Kind, LOSS, OVERFLOW, Place, mark_span, max_payload, read_place,
};
use crate::store::flash::page::Page;
use embedded_storage_async::nor_flash::NorFlash;

/// The number of failed writes in a row that close a page.
const MAX_FAILURES: u8 = 2;
/// The number of blank bytes that end the frames of a page. Fewer may be part of a damaged frame.
const BLANK_RUN: u32 = 256;

/// A position between two frames.
#[derive(Clone, Copy, Debug)]
pub(super) struct Cursor {
    pub(super) page: Page,
    pub(super) at: u32,
    /// The number of invalid places since the last valid frame.
    failures: u8,
    /// `true` if no commit mark follows the last valid frame.
    is_uncommitted: bool,
}

/// The next thing that a reader finds.
#[derive(Clone, Copy)]
pub(super) enum Item {
    /// An entry or a value.
    Data {
        at: u32,
        tag: u16,
        len: u16,
    },
    /// The end of the next entry, or of one whose push was interrupted.
    Overflow {
        len: u16,
    },
    Commit {
        tag: u16,
    },
    /// Frames that were complete, and are lost.
    Damage,
    End,
}

impl Cursor {
    pub(super) fn new<F: NorFlash>(page: &Page) -> Self {
        Self { page: *page, at: page.start::<F>(), failures: 0, is_uncommitted: false }
    }

    /// Moves past the next item of the page that begins before `limit`. A payload is copied to `buffer` as far as it fits.
    pub(super) async fn next<F: NorFlash>(
        &mut self,
        chip: &mut Chip<F>,
        limit: u32,
        buffer: &mut [u8],
    ) -> Fallible<Item, F> {
        let mut at = self.at;
        while at + Chip::<F>::UNIT <= limit.min(self.page.end::<F>()) && at - self.at < BLANK_RUN {
            let (place, span) = read_place(chip, &self.page, at, buffer).await?;
            match place {
                Place::Blank if self.page.is_legacy() => break,
                Place::Blank => {}
                Place::Junk | Place::Mismatch(..) => {
                    // Format 1 does not tell failed writes from damage.
                    self.failures = self.failures.saturating_add((!self.page.is_legacy()).into());
                    self.at = at + span;
                }
                Place::Valid(frame) => {
                    if let Some(item) = self.pass(frame, at, span) {
                        return Ok(item);
                    }
                }
            }
            at += span;
        }
        if self.failures > MAX_FAILURES {
            (self.at, self.failures) = (self.page.end::<F>().min(limit), 0);
            return Ok(Item::Damage);
        }
        Ok(Item::End)
    }

    /// Moves to the last commit mark but one, or less far. Reads only descriptors.
    pub(super) async fn skim<F: NorFlash>(&mut self, chip: &mut Chip<F>) -> Fallible<(), F> {
        let (mut at, mut last_commit) = (self.at, self.at);
        while !self.page.is_legacy()
            && at + Chip::<F>::UNIT <= self.page.end::<F>()
            && let Some(frame) =
                Frame::from_descriptor(u32_at(chip.read(at, Chip::<F>::UNIT).await?, 0))
        {
            if frame.kind == Kind::Commit {
                (self.at, last_commit) = (last_commit, at);
            }
            at += frame.span::<F>();
        }
        Ok(())
    }

    /// Moves past the valid frame at `at`, or up to it if damage comes first.
    fn pass(&mut self, frame: Frame, at: u32, span: u32) -> Option<Item> {
        let skipped = self.failures.max((at != self.at).into());
        (self.at, self.failures) = (at, 0);
        if skipped > frame.follows_failure.into() {
            return Some(Item::Damage);
        }
        (self.at, self.is_uncommitted) = (at + span, frame.kind != Kind::Commit);
        match frame.kind {
            Kind::Entry if frame.tag == OVERFLOW => Some(Item::Overflow { len: frame.len }),
            Kind::Entry | Kind::Value => Some(Item::Data { at, tag: frame.tag, len: frame.len }),
            Kind::Commit => Some(Item::Commit { tag: frame.tag }),
            Kind::Note => (frame.tag == LOSS).then_some(Item::Damage),
        }
    }

    /// Returns `true` if `item`, which the cursor has just passed, is an entry with an overflow in the page before.
    pub(super) fn is_long_entry<F: NorFlash>(&self, item: Item) -> bool {
        !self.page.is_legacy()
            && matches!(item, Item::Data { len, .. } if usize::from(len) >= max_payload::<F>())
    }

    /// Returns a pair that rises along the chain.
    pub(super) fn order(&self) -> (u32, u32) {
        (self.page.last, self.at)
    }

    /// Returns the number of bytes that can be appended.
    pub(super) fn room<F: NorFlash>(&self) -> u32 {
        let is_closed = self.page.is_legacy() || self.failures >= MAX_FAILURES;
        if is_closed { 0 } else { self.page.end::<F>() - self.at }
    }

    pub(super) fn is_at_start<F: NorFlash>(&self) -> bool {
        self.at == self.page.start::<F>()
    }

    /// Appends a frame, and returns its address, or `None` if the page has no good place for it. A commit mark is left out if there
    /// is nothing to commit.
    pub(super) async fn append<F: NorFlash>(
        &mut self,
        chip: &mut Chip<F>,
        kind: Kind,
        tag: u16,
        payload: &[u8],
    ) -> Fallible<Option<u32>, F> {
        while kind != Kind::Commit || self.is_uncommitted {
            let follows_failure = self.failures > 0;
            // A short filler is less likely to fail too, which would close the page.
            let is_filler = follows_failure && !payload.is_empty();
            let (kind, tag, payload) =
                if is_filler { (Kind::Note, FILLER, &[][..]) } else { (kind, tag, payload) };
            let frame = Frame { kind, follows_failure, tag, len: payload.len() as u16 };
            let (at, span) = (self.at, frame.span::<F>());
            // Only a frame that needs the whole page takes the room of the last commit mark.
            let needs_mark = !frame.is_mark() && !self.is_at_start::<F>();
            if span + u32::from(needs_mark) * mark_span::<F>() > self.room::<F>() {
                break;
            }
            let parts = [&frame.encode(&self.page, payload), payload];
            // The descriptor is written first. If the rest is interrupted, it tells which words are used.
            let is_verified = chip.write(at, 0..Chip::<F>::UNIT, &parts, 0).await?
                && chip.write(at, Chip::<F>::UNIT..span, &parts, 0).await?;
            if !is_verified {
                // The writer has to continue where readers will.
                let (place, skipped) = read_place(chip, &self.page, at, &mut []).await?;
                if !matches!(place, Place::Valid(found) if found == frame && kind == Kind::Entry) {
                    (self.at, self.failures) = (at + skipped, self.failures + 1);
                    continue;
                }
            }
            (self.at, self.failures, self.is_uncommitted) = (at + span, 0, kind != Kind::Commit);
            if !is_filler {
                return Ok(Some(at));
            }
        }
        Ok(None)
    }
}
