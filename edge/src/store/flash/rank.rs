//! The numbers of entries.
//!
//! The rank of an entry is its number plus 1, or 0 if no entry up to it has a number. A frame holds it as a tag of 16 bits, relative
//! to the rank in the page header.

use crate::store::flash::frame::OVERFLOW;
use crate::store::flash::page::{MAX_RANK, Page};

/// The tag of an entry with the rank of its page.
const ORIGIN: u64 = 0x8000;

pub(super) fn rank_of_number(number: u64) -> u64 {
    number.min(MAX_RANK - 1) + 1
}

/// Returns the tag for `rank`, or `None` if it is too high for the page. All ranks that are too low get the tag 0.
pub(super) fn tag_of(page: &Page, rank: u64) -> Option<u16> {
    (rank + ORIGIN).saturating_sub(page.rank).try_into().ok().filter(|tag| *tag != OVERFLOW)
}

/// Returns the highest rank that has this tag.
pub(super) fn rank_of(page: &Page, tag: u16) -> u64 {
    (page.rank + u64::from(tag)).saturating_sub(ORIGIN).min(MAX_RANK)
}

/// Returns `true` if the tag stands for several numbers.
pub(super) fn is_vague(page: &Page, tag: u16) -> bool {
    tag == 0 && page.rank > ORIGIN || rank_of(page, tag) == MAX_RANK
}

/// Returns `true` if all entries up to `rank` have a number below `number`.
pub(super) fn is_below(rank: u64, number: u64) -> bool {
    rank.max(1) <= number && rank < MAX_RANK
}
