//! The tasks that wait for the client.

use core::task::Waker;

/// The wakers of waiting tasks, up to four for each [`Interest`].
#[derive(Default)]
pub(crate) struct Wakers {
    waiting: [heapless::Vec<Waker, 4>; 5],
    /// `true` from an event for the store until its task has caught up.
    has_store_work: bool,
}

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
        let wakers = &mut self.waiting[interest as usize];
        wakers.iter().any(|known| known.will_wake(waker)) || wakers.push(waker.clone()).is_ok()
    }

    #[inline(never)]
    pub(crate) fn wake(&mut self, interest: Interest) {
        core::mem::take(&mut self.waiting[interest as usize]).into_iter().for_each(Waker::wake);
        match interest {
            Interest::Progress => self.wake(Interest::Status),
            Interest::Store => self.has_store_work = true,
            _ => {}
        }
    }

    pub(crate) fn has_store_work(&self) -> bool {
        self.has_store_work
    }

    pub(crate) fn end_store_work(&mut self) {
        self.has_store_work = false;
    }
}
