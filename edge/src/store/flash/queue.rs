//! The chain of entries.

use crate::base::bytes::shift;
use crate::status::cause::StoreFault;
use crate::store::flash::cursor::{Cursor, Item};
use crate::store::flash::error::Fallible;
use crate::store::flash::frame::{Kind, OVERFLOW, max_payload};
use crate::store::flash::page::{MAX_RANK, Page};
use crate::store::flash::pool::{Pool, State};
use crate::store::flash::rank::{is_below, is_vague, rank_of, tag_of};
use crate::store::flash::survey::Survey;
use core::ops::ControlFlow;
use embedded_storage_async::nor_flash::NorFlash;

/// A chain of at least one page. The newest page stays live when its entries are forgotten, as it holds the newest rank.
#[derive(Debug)]
pub(super) struct Queue {
    /// The oldest live page. Those before the tail are yet to be retired.
    oldest: Page,
    /// The position before the oldest entry that is not forgotten.
    tail: Cursor,
    /// The position of the next entry.
    head: Cursor,
    /// The rank of the newest entry.
    rank: u64,
    /// The address of the newest entry, or of the newest page if that has none.
    newest_at: u32,
    /// A position shortly before the newest entry.
    recent: Bookmark,
    /// The position at which the last read by number began.
    last_read: Bookmark,
    /// `true` if a page may be missing at either end.
    has_lost_page: bool,
}

/// A position, and a rank that no entry before it exceeds.
#[derive(Clone, Copy, Debug)]
struct Bookmark {
    cursor: Cursor,
    rank: u64,
}

/// The bytes of an entry that a frame holds.
#[derive(Clone, Copy, PartialEq)]
enum Part {
    Whole,
    /// The end of a long entry. It is written first, and means nothing without the body.
    Overflow,
    /// The other bytes of a long entry. They fill a page.
    Body,
}

impl Bookmark {
    fn new<F: NorFlash>(page: &Page) -> Self {
        Self { cursor: Cursor::new::<F>(page), rank: page.rank }
    }
}

impl Queue {
    /// Returns a queue of one empty page.
    fn new<F: NorFlash>(page: &Page) -> Self {
        let start = Bookmark::new::<F>(page);
        Self {
            oldest: *page,
            tail: start.cursor,
            head: start.cursor,
            rank: page.rank,
            newest_at: page.at,
            recent: start,
            last_read: start,
            has_lost_page: false,
        }
    }

    /// Brings `queue` up to date with the flash. Entries that it has forgotten stay so.
    pub(super) async fn mount<F: NorFlash>(
        queue: &mut Option<Self>,
        pool: &mut Pool<F>,
        survey: &Survey,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        let Some(ends) = &survey.entries else {
            *queue = None;
            return Ok(());
        };
        let queue = queue.get_or_insert_with(|| Self::new::<F>(&ends.oldest));
        let mut page = ends.oldest;
        let state = pool.inspect(queue.tail.page.at, &mut page).await?;
        if state != State::Live || page.stamp != queue.tail.page.stamp {
            queue.tail = Cursor::new::<F>(&ends.oldest);
        }
        (queue.oldest, queue.has_lost_page) = (ends.oldest, survey.has_lost_entries);
        queue.find_head(pool, &ends.newest, buffer).await
    }

    /// Makes `page` the newest page, and reads it to its end.
    async fn find_head<F: NorFlash>(
        &mut self,
        pool: &mut Pool<F>,
        page: &Page,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        let mut passed = Bookmark::new::<F>(page);
        (self.recent, self.last_read) = (passed, passed);
        self.head = passed.cursor;
        self.head.skim(&mut pool.chip).await?;
        let mut has_skimmed = !self.head.is_at_start::<F>();
        self.newest_at = page.at;
        loop {
            let tag = match self.head.next(&mut pool.chip, u32::MAX, buffer).await? {
                Item::Data { at, tag, .. } => {
                    (self.recent, self.newest_at) = (passed, at);
                    tag
                }
                Item::Commit { tag } => tag,
                Item::Damage | Item::Overflow { .. } => continue,
                // The newest intact entry is among the skimmed frames.
                Item::End if has_skimmed && self.newest_at == page.at => {
                    (passed, has_skimmed) = (self.recent, false);
                    self.head = passed.cursor;
                    continue;
                }
                Item::End => break,
            };
            passed = Bookmark { cursor: self.head, rank: passed.rank.max(rank_of(page, tag)) };
        }
        self.rank = passed.rank;
        Ok(())
    }

    pub(super) fn tail(&self) -> &Cursor {
        &self.tail
    }

    pub(super) fn head(&self) -> &Cursor {
        &self.head
    }

    pub(super) fn rank(&self) -> u64 {
        self.rank
    }

    /// Returns `true` if an entry begins at or after a [`Cursor::order`].
    pub(super) fn has_entry_from(&self, order: (u32, u32)) -> bool {
        self.newest_at != self.head.page.at && (self.head.page.last, self.newest_at) >= order
    }

    /// Returns the number after that of the newest entry, or 0 if it is unknown.
    pub(super) fn end_number(&self) -> u64 {
        if self.rank < MAX_RANK { self.rank } else { 0 }
    }

    /// Appends an entry with at least the rank of the one before it. Returns `false` if the store is full.
    pub(super) async fn push<F: NorFlash>(
        queue: &mut Option<Self>,
        pool: &mut Pool<F>,
        rank: u64,
        entry: &[u8],
    ) -> Fallible<bool, F> {
        let Some((body, overflow)) = entry.split_at_checked(max_payload::<F>()) else {
            return Self::push_part(queue, pool, Part::Whole, rank, entry).await;
        };
        if !pool.space.entries_can_grow() {
            // If values have left only one page, waiting would not help.
            let is_hopeless = queue.as_ref().is_none_or(Self::is_drained);
            return if is_hopeless { Err(StoreFault::NoRoomForValues.into()) } else { Ok(false) };
        }
        Ok(Self::push_part(queue, pool, Part::Overflow, 0, overflow).await?
            && Self::push_part(queue, pool, Part::Body, rank, body).await?)
    }

    /// Returns `true` if all entries are forgotten.
    fn is_drained(&self) -> bool {
        self.tail.page.at == self.head.page.at && self.tail.at > self.newest_at
    }

    async fn push_part<F: NorFlash>(
        queue: &mut Option<Self>,
        pool: &mut Pool<F>,
        part: Part,
        mut rank: u64,
        entry: &[u8],
    ) -> Fallible<bool, F> {
        let mut draft = Cursor::new::<F>(&Page { first: 1, last: 1, ..Page::default() });
        let mut replaces = false;
        let tag_in = |page: &Page, rank| {
            if part == Part::Overflow { Some(OVERFLOW) } else { tag_of(page, rank) }
        };
        if let Some(queue) = queue {
            rank = rank.max(queue.rank);
            queue.recent = Bookmark { cursor: queue.head, rank: queue.rank };
            if let Some(tag) = tag_in(&queue.head.page, rank)
                && let Some(at) = queue.head.append(&mut pool.chip, Kind::Entry, tag, entry).await?
            {
                if part != Part::Overflow {
                    (queue.rank, queue.newest_at) = (rank, at);
                }
                return Ok(true);
            }
            // If all entries are forgotten, the new page replaces the newest, so it can be the spare.
            let newest = &queue.head.page;
            replaces = part != Part::Body && queue.is_drained();
            draft.page.last = newest.last.checked_add(1).ok_or(StoreFault::WornOut)?;
            draft.page.first = if replaces { newest.first } else { draft.page.last };
            draft.page.rank = queue.rank;
        }
        // A page with the rank of its body keeps a search for that entry from skipping the overflow.
        draft.page.rank = draft.page.rank.max(rank.saturating_sub((part != Part::Body).into()));
        for _ in 0..=pool.space.free() {
            let has_room = replaces || pool.space.entries_can_grow();
            match queue {
                Some(queue) if has_room => _ = queue.commit(pool).await?,
                Some(_) => return Ok(false),
                None if has_room => {}
                None => break,
            }
            pool.allocate(&mut draft).await?;
            let tag = tag_in(&draft.page, rank).unwrap_or_default();
            let at = draft.append(&mut pool.chip, Kind::Entry, tag, entry).await?;
            if pool.publish(&mut draft, at.is_some()).await? {
                if replaces && let Some(old) = queue {
                    pool.retire(&old.head.page).await?;
                    *queue = None;
                }
                let queue = queue.get_or_insert_with(|| Self::new::<F>(&draft.page));
                (queue.head, queue.recent) = (draft, Bookmark::new::<F>(&draft.page));
                let at = at.filter(|_| part != Part::Overflow);
                (queue.rank, queue.newest_at) = (rank, at.unwrap_or(draft.page.at));
                return Ok(true);
            }
        }
        Err(StoreFault::WornOut.into())
    }

    pub(super) fn commit<F: NorFlash>(
        &mut self,
        pool: &mut Pool<F>,
    ) -> impl Future<Output = Fallible<Option<u32>, F>> {
        let tag = tag_of(&self.head.page, self.rank).unwrap_or_default();
        self.head.append(&mut pool.chip, Kind::Commit, tag, &[])
    }

    /// Moves `cursor` past the next item, and joins the parts of a long entry.
    async fn next<F: NorFlash>(
        &self,
        pool: &mut Pool<F>,
        cursor: &mut Cursor,
        buffer: &mut [u8],
    ) -> Fallible<Item, F> {
        let mut overflow = None;
        loop {
            match pool.next(cursor, &self.head, buffer).await? {
                Item::Overflow { len } => {
                    shift(buffer, 0, max_payload::<F>(), len.into());
                    overflow = Some(len);
                }
                Item::Commit { .. } if overflow.is_some() => {}
                item @ Item::Data { at, tag, len } if cursor.is_long_entry::<F>(item) => {
                    // Without its overflow, the entry is forgotten or lost, and only its rank remains.
                    let join = |rest| Item::Data { at, tag, len: len.saturating_add(rest) };
                    return Ok(overflow.map_or(Item::Commit { tag }, join));
                }
                item => return Ok(item),
            }
        }
    }

    /// Calls `each` for the entries from `number` on, and passes an empty entry for damage.
    pub(super) async fn read<F: NorFlash>(
        &mut self,
        pool: &mut Pool<F>,
        number: u64,
        mut each: impl FnMut(&[u8]) -> ControlFlow<()>,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        let mut cursor = self.tail;
        if number > 0 {
            self.seek(pool, &mut cursor, number, buffer).await?;
            self.last_read = Bookmark { cursor, rank: number.min(self.rank) };
        }
        let mut flow = if self.has_lost_page { each(&[]) } else { ControlFlow::Continue(()) };
        while flow.is_continue() {
            match self.next(pool, &mut cursor, buffer).await? {
                Item::Data { len, .. } => flow = each(payload(buffer, len)?),
                Item::Damage => flow = each(&[]),
                Item::Commit { .. } | Item::Overflow { .. } => {}
                Item::End => break,
            }
        }
        if self.has_lost_page && flow.is_continue() {
            _ = each(&[]);
        }
        Ok(())
    }

    /// Moves `cursor` past the entries that are known to be below `number`, but not past damage that may hide others.
    async fn seek<F: NorFlash>(
        &self,
        pool: &mut Pool<F>,
        cursor: &mut Cursor,
        number: u64,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        for Bookmark { cursor: known, rank } in [&self.last_read, &self.recent] {
            if is_below(*rank, number) && known.order() > cursor.order() {
                *cursor = *known;
            }
        }
        let mut ahead = *cursor;
        while ahead.page.at != self.head.page.at {
            pool.advance(&mut ahead.page).await?;
            if !is_below(ahead.page.rank, number) {
                break;
            }
            *cursor = Cursor::new::<F>(&ahead.page);
        }
        ahead = *cursor;
        let mut is_damaged = false;
        loop {
            match self.next(pool, &mut ahead, buffer).await? {
                Item::Data { tag, .. } | Item::Commit { tag }
                    if is_below(rank_of(&ahead.page, tag), number) =>
                {
                    (*cursor, is_damaged) = (ahead, false);
                }
                Item::Damage => is_damaged = true,
                // The page with its overflow must not be skipped.
                item if ahead.is_long_entry::<F>(item) => return Ok(()),
                _ => break,
            }
        }
        if !is_damaged && ahead.page.at != cursor.page.at {
            *cursor = Cursor::new::<F>(&ahead.page);
        }
        Ok(())
    }

    /// Forgets the entries before the first one that is needed.
    pub(super) async fn forget_unneeded<F: NorFlash>(
        &mut self,
        pool: &mut Pool<F>,
        mut is_needed: impl FnMut(&[u8]) -> bool,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        let (mut tail, mut ahead) = (self.tail, self.tail);
        loop {
            match self.next(pool, &mut ahead, buffer).await? {
                Item::Data { len, .. } if !is_needed(payload(buffer, len)?) => tail = ahead,
                // The page with its overflow must not be skipped.
                item if ahead.is_long_entry::<F>(item) => {
                    self.tail = tail;
                    return Ok(());
                }
                Item::Data { .. } | Item::End => break,
                Item::Damage | Item::Commit { .. } | Item::Overflow { .. } => {}
            }
        }
        self.tail =
            if ahead.page.at == tail.page.at { tail } else { Cursor::new::<F>(&ahead.page) };
        Ok(())
    }

    /// Forgets the entries below `number`. `is_needed` decides about those whose exact number is not stored.
    pub(super) async fn forget_before<F: NorFlash>(
        &mut self,
        pool: &mut Pool<F>,
        number: u64,
        mut is_needed: impl FnMut(&[u8]) -> bool,
        buffer: &mut [u8],
    ) -> Fallible<(), F> {
        let mut cursor = self.tail;
        loop {
            self.seek(pool, &mut cursor, number, buffer).await?;
            self.tail = cursor;
            match self.next(pool, &mut cursor, buffer).await? {
                Item::Data { tag, len, .. }
                    if is_vague(&cursor.page, tag) && !is_needed(payload(buffer, len)?) => {}
                Item::Commit { .. } => {}
                _ => return Ok(()),
            }
        }
    }

    /// Retires the pages before the tail, from the oldest on.
    pub(super) async fn release<F: NorFlash>(&mut self, pool: &mut Pool<F>) -> Fallible<(), F> {
        while self.oldest.last < self.tail.page.first.min(self.tail.page.last) {
            pool.retire(&self.oldest).await?;
            pool.advance(&mut self.oldest).await?;
            self.has_lost_page = false;
        }
        Ok(())
    }
}

/// Returns the entry that was just read.
pub(super) fn payload(buffer: &[u8], len: u16) -> Result<&[u8], StoreFault> {
    buffer.get(..len.into()).ok_or(StoreFault::BufferTooSmall)
}
