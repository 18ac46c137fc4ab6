//! Lets the optimizer remove the consumer from a program that never subscribes.
//!
//! Other parts tell the consumer about metadata and brokers, and the journal saves its offsets. A table of function pointers would
//! link the code for offsets into each consumer, also without a store. A flag that only a subscription sets links it only if the
//! program has both: with link-time optimization, a flag that nothing sets is a constant.

use crate::consumer::Consumer;
use core::sync::atomic::{AtomicBool, Ordering};

/// `true` once any client of this program has subscribed to a topic.
static IS_USED: AtomicBool = AtomicBool::new(false);

impl Consumer<'_> {
    /// Notes that the program is about to subscribe.
    pub(crate) fn mark_used(&mut self) {
        // A thread that must see this has taken the client's lock since.
        IS_USED.store(true, Ordering::Relaxed);
    }

    /// Returns the consumer, unless it surely has no subscription.
    pub(crate) fn used(&self) -> Option<&Self> {
        IS_USED.load(Ordering::Relaxed).then_some(self)
    }

    /// Returns the consumer for a change, unless it surely has no subscription.
    pub(crate) fn used_mut(&mut self) -> Option<&mut Self> {
        IS_USED.load(Ordering::Relaxed).then_some(self)
    }
}
