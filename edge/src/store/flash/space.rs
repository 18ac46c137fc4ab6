//! The division of the pages between entries, values and spares.
//!
//! One page stays free, so that a page of either chain can be replaced.

use crate::store::flash::page::{Chain, Page};

#[derive(Debug)]
pub(super) struct Space {
    free: u32,
    used: [u32; 2],
    /// The numbers of pages that the client needs and wants for values.
    needed: u32,
    wanted: u32,
    /// The number of used pages of format 1.
    legacy: [u32; 2],
}

impl Space {
    pub(super) const fn new() -> Self {
        Self { free: 0, used: [0; 2], needed: 1, wanted: 1, legacy: [0; 2] }
    }

    /// Starts to count anew, with `pages` free pages.
    pub(super) fn reset(&mut self, pages: u32) {
        (self.free, self.used, self.legacy) = (pages, [0; 2], [0; 2]);
    }

    pub(super) fn reserve(&mut self, needed: u32, wanted: u32) {
        (self.needed, self.wanted) = (needed, wanted);
    }

    /// Returns the number of pages that values have, or can take at any time.
    pub(super) fn value_pages(&self) -> u32 {
        self.used(Chain::Values) + self.owed_to_values().min(self.free.saturating_sub(1))
    }

    pub(super) fn free(&self) -> u32 {
        self.free
    }

    pub(super) fn used(&self, chain: Chain) -> u32 {
        self.used[chain as usize]
    }

    fn legacy(&self, chain: Chain) -> u32 {
        self.legacy[chain as usize]
    }

    pub(super) fn take(&mut self, page: &Page) {
        self.lose_page();
        self.used[page.chain as usize] += 1;
        self.legacy[page.chain as usize] += u32::from(page.is_legacy());
    }

    pub(super) fn release(&mut self, page: &Page) {
        self.free += 1;
        self.used[page.chain as usize] = self.used(page.chain).saturating_sub(1);
        self.legacy[page.chain as usize] =
            self.legacy(page.chain).saturating_sub(page.is_legacy().into());
    }

    pub(super) fn lose_page(&mut self) {
        self.free = self.free.saturating_sub(1);
    }

    /// Returns `true` if no page is free, although values cannot have borrowed the spare.
    pub(super) fn has_lost_spare(&self) -> bool {
        self.free == 0 && self.legacy(Chain::Entries) == 0
    }

    pub(super) fn good_pages(&self) -> u32 {
        self.free + self.used(Chain::Entries) + self.used(Chain::Values)
    }

    /// Returns the number of free pages that are kept for values. They get less than half of the region, unless they need more.
    fn owed_to_values(&self) -> u32 {
        // The values of one page of format 1 may need two.
        let wanted = self.wanted.max(2 * self.legacy(Chain::Values));
        let needed = self.needed.min(self.good_pages().saturating_sub(2));
        let reserved = wanted.min(self.good_pages().saturating_sub(1) / 2).max(needed).max(1);
        reserved.saturating_sub(self.used(Chain::Values))
    }

    /// Returns `true` if a page is free that is neither a spare nor reserved.
    pub(super) fn has_surplus(&self) -> bool {
        // Further spares stand in for pages that turn out bad while the store is full.
        let spares = if self.good_pages() < 12 { 1 } else { 2 + self.good_pages() / 64 };
        self.free > spares + self.owed_to_values()
    }

    pub(super) fn entries_can_grow(&self) -> bool {
        let is_first = self.used(Chain::Entries) == 0;
        self.has_surplus() || is_first && self.can_grow_beside(Chain::Values)
    }

    /// Returns `true` if values can take another page when they fit in no other way.
    pub(super) fn values_can_grow(&self) -> bool {
        // Format 1 has reserved only one page for values. They borrow the spare, which is back once a page has drained.
        self.can_grow_beside(Chain::Entries) || self.free == 1 && self.legacy(Chain::Entries) > 1
    }

    /// Returns `true` if values can take another page only to be copied less often.
    pub(super) fn values_can_spread(&self) -> bool {
        let is_small = self.used(Chain::Values) < self.good_pages() / 3;
        self.can_grow_beside(Chain::Entries)
            && (self.owed_to_values() > 0 || is_small && self.has_surplus())
    }

    /// Returns `true` if taking a page leaves a spare, and one page for `other`.
    fn can_grow_beside(&self, other: Chain) -> bool {
        self.free > 1 + u32::from(self.used(other) == 0)
    }
}
