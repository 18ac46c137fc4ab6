//! Lets the optimizer remove the consumer's part of the journal from a program that never subscribes.
//!
//! Function pointers, as for the rest of the consumer, would link the code for stored offsets into each consumer, also without a
//! store. A flag that only a subscription sets links it only if the program has both: with link-time optimization, a flag that
//! nothing sets is a constant.

use core::sync::atomic::{AtomicBool, Ordering};

/// `true` once any client of this program has subscribed to a topic.
static IS_USED: AtomicBool = AtomicBool::new(false);

/// The library for C has no global state. It exports its subscriptions, so the flag would never be a constant there.
const HAS_FLAG: bool = !cfg!(feature = "_c-library");

/// Notes that the program is about to subscribe.
pub(crate) fn mark() {
    if HAS_FLAG {
        // A thread that must see this has taken the client's lock since.
        IS_USED.store(true, Ordering::Relaxed);
    }
}

pub(super) fn is_marked() -> bool {
    !HAS_FLAG || IS_USED.load(Ordering::Relaxed)
}
