//! The tasks that wait for the client.

use core::task::Waker;

/// The wakers of waiting tasks, up to four for each [`Interest`].
#[derive(Default)]
pub(crate) struct Wakers([heapless::Vec<Waker, 4>; 5]);

/// The event that a task waits for.
#[derive(Clone, Copy)]
pub(crate) enum Interest {
    /// There may be room for a record.
    Room,
    /// Records were stored, completed or fetched, or a problem has begun or ended.
    Progress,
    /// Anything in the status may have changed. This includes all `Progress`.
    Status,
    /// A connection may have a request to send.
    Network,
    /// The store may have work.
    Store,
}

impl Wakers {
    /// Registers a task until the next such event. Returns `false` if there is no room.
    pub(crate) fn register(&mut self, interest: Interest, waker: &Waker) -> bool {
        let wakers = &mut self.0[interest as usize];
        wakers.iter().any(|known| known.will_wake(waker)) || wakers.push(waker.clone()).is_ok()
    }

    #[inline(never)]
    pub(crate) fn wake(&mut self, interest: Interest) {
        core::mem::take(&mut self.0[interest as usize]).into_iter().for_each(Waker::wake);
        if matches!(interest, Interest::Progress) {
            self.wake(Interest::Status);
        }
    }
}
