//! Merging runs of pages whose needed entries fit in one.
//!
//! The merged page covers the positions of the whole run, so it replaces the run at the moment when its header is written.

use crate::store::flash::cursor::{Cursor, Item};
use crate::store::flash::error::Fallible;
use crate::store::flash::frame::{Kind, LOSS, OVERFLOW, mark_span, span};
use crate::store::flash::page::Page;
use crate::store::flash::pool::Pool;
use crate::store::flash::queue::{Queue, payload};
use crate::store::flash::rank::{rank_of, tag_of};
use embedded_storage_async::nor_flash::NorFlash;

pub(super) struct Compaction<'c, F, P> {
    pub(super) pool: &'c mut Pool<F>,
    pub(super) queue: &'c Queue,
    pub(super) buffer: &'c mut [u8],
    pub(super) is_needed: P,
}

/// Consecutive pages of the queue, which may be merged into one page.
#[derive(Clone, Copy)]
struct Run {
    /// The position in the queue's chain at which the run ends.
    last: u32,
    /// The highest [rank](super::rank) in the run, which goes into the merged page's header.
    rank: u64,
    /// The number of bytes that the merged page needs for the frames that it keeps, and for one commit mark.
    size: u32,
}

impl<F: NorFlash, P: FnMut(&[u8]) -> bool> Compaction<'_, F, P> {
    /// Merges all runs where that frees a page, or room in the newest. Returns `true` if the queue has to be mounted again.
    pub(super) async fn run(&mut self) -> Fallible<bool, F> {
        let (mut start, head) = (*self.queue.tail(), self.queue.head());
        let mut has_merged = false;
        loop {
            let mut next = start;
            let run = self.measure(&mut next).await?;
            let is_newest = run.last >= head.page.last;
            let room = Page::capacity::<F>().saturating_sub(run.size);
            // Rewriting only the newest page is worth an erase if no other page can follow it.
            let gains_room = is_newest
                && !self.pool.space.entries_can_grow()
                && room >= head.room::<F>() + Page::capacity::<F>() / 4;
            if (run.last > start.page.last || gains_room) && self.pool.space.free() > 0 {
                self.merge(&mut start, &run).await?;
                has_merged = true;
            }
            if is_newest {
                return Ok(has_merged);
            }
            start = Cursor::new::<F>(&next.page);
        }
    }

    /// Returns the longest run from `cursor` on that fits in a page, or else one page. Leaves `cursor` in the page after it.
    async fn measure(&mut self, cursor: &mut Cursor) -> Fallible<Run, F> {
        let mut run =
            Run { last: cursor.page.last, rank: cursor.page.rank, size: mark_span::<F>() };
        let (mut fitting, mut is_after_loss) = (None, false);
        loop {
            let item = self.pool.next(cursor, self.queue.head(), self.buffer).await?;
            if cursor.page.last != run.last {
                fitting = Some(run);
                (run.last, run.rank) = (cursor.page.last, run.rank.max(cursor.page.rank));
            }
            if let Item::Data { tag, .. } | Item::Commit { tag } = item {
                run.rank = run.rank.max(rank_of(&cursor.page, tag));
            }
            match self.kept(cursor, item, &mut is_after_loss)? {
                Some((Kind::Entry, _, len)) => run.size += span::<F>(len.into()),
                Some(_) => run.size += mark_span::<F>(),
                None => {}
            }
            match (fitting, item) {
                (Some(fitting), _) if run.size > Page::capacity::<F>() => return Ok(fitting),
                (_, Item::End) => return Ok(Run { rank: self.queue.rank(), ..run }),
                _ => {}
            }
        }
    }

    /// Returns the kind, tag and size of the frame that stands for `item` in a merged page, if any.
    fn kept(
        &mut self,
        cursor: &Cursor,
        item: Item,
        is_after_loss: &mut bool,
    ) -> Fallible<Option<(Kind, u16, u16)>, F> {
        let kept = match item {
            // `is_needed` cannot judge a part of an entry.
            Item::Overflow { len } => (Kind::Entry, OVERFLOW, len),
            Item::Data { tag, len, .. }
                if cursor.is_long_entry::<F>(item)
                    || (self.is_needed)(payload(self.buffer, len)?) =>
            {
                (Kind::Entry, tag, len)
            }
            Item::Damage if !*is_after_loss => (Kind::Note, LOSS, 0),
            _ => return Ok(None),
        };
        *is_after_loss = kept.0 == Kind::Note;
        Ok(Some(kept))
    }

    /// Replaces the run that begins at `start`, unless a write to the new page fails.
    async fn merge(&mut self, start: &mut Cursor, run: &Run) -> Fallible<(), F> {
        let mut draft = Cursor::new::<F>(&Page { last: run.last, rank: run.rank, ..start.page });
        let (mut old, mut is_after_loss, mut is_complete) = (start.page, false, true);
        self.pool.allocate(&mut draft).await?;
        while is_complete {
            let item = self.pool.next(start, self.queue.head(), self.buffer).await?;
            if start.page.last > run.last || matches!(item, Item::End) {
                break;
            }
            let Some((kind, mut tag, len)) = self.kept(start, item, &mut is_after_loss)? else {
                continue;
            };
            if matches!(item, Item::Data { .. }) {
                tag = tag_of(&draft.page, rank_of(&start.page, tag)).unwrap_or_default();
            }
            let entry = payload(self.buffer, len)?;
            is_complete = draft.append(&mut self.pool.chip, kind, tag, entry).await?.is_some();
        }
        // One repeated frame can make the run too long, so that does not show a bad page.
        if !is_complete || !self.pool.publish(&mut draft, true).await? {
            return Ok(());
        }
        let tag = tag_of(&draft.page, run.rank).unwrap_or_default();
        draft.append(&mut self.pool.chip, Kind::Commit, tag, &[]).await?;
        while old.last <= run.last {
            self.pool.retire(&old).await?;
            if old.last == run.last {
                break;
            }
            self.pool.advance(&mut old).await?;
        }
        Ok(())
    }
}
