//! The producer with a store.
//!
//! A record goes to the store as it is ([`intake`]), and leaves memory. Once its topic's metadata is known, it is read back and
//! gets its partition ([`load`], [`routing`]). Its sequence number is saved before it is sent ([`reservation`]), and its
//! acknowledgement before it is reported ([`snapshot`]).
//!
//! Only the store's task assigns records, reserves them and frees slots, and only while all values are synced. So the values
//! that survive a loss of power always agree.

pub(crate) mod census;
mod discard;
mod doubt;
pub(crate) mod eviction;
mod express;
mod headroom;
mod inheritance;
pub(crate) mod intake;
pub(crate) mod load;
pub(crate) mod migrated;
mod names;
mod recall;
mod reservation;
mod routing;
pub(crate) mod snapshot;
mod whereabouts;

use crate::context::Context;
use crate::producer::Producer;

impl Producer<'_> {
    /// Makes the next change that needs all values to be synced. Returns `false` if there is none.
    ///
    /// The store has room for the values of `new_backlogs` further backlogs.
    pub(crate) fn advance_durable(&mut self, cx: &mut Context<'_>, new_backlogs: usize) -> bool {
        self.advance_discard().is_some()
            || self.advance_reservations(cx)
            || self.settle_inheritance(cx)
            || self.advance_routing(cx)
            || self.return_unneeded_topic(cx)
            || self.prepare_intake(cx, new_backlogs).is_some()
    }
}
