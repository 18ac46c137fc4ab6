//! Lets the optimizer remove the consumer from a program that never subscribes.
//!
//! Other parts tell the consumer about metadata and brokers, and the journal saves its offsets. A table of function pointers would
//! link the code for offsets into each consumer, also without a store. A flag that only a subscription sets links it only if the
//! program has both: with link-time optimization, a flag that nothing sets is a constant.

use core::sync::atomic::{AtomicBool, Ordering};

/// `true` once any client of this program has subscribed to a topic.
static IS_USED: AtomicBool = AtomicBool::new(false);

/// Notes that the program is about to subscribe.
pub(crate) fn mark() {
    // A thread that must see this has taken the client's lock since.
    IS_USED.store(true, Ordering::Relaxed);
}

pub(super) fn is_marked() -> bool {
    IS_USED.load(Ordering::Relaxed)
}
