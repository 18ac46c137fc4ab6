//! The tasks that wait for the client.

use core::future::poll_fn;
use core::pin::Pin;
use core::task::{Context, Waker};

/// The limit of [`Wakers::overflow`]. Tasks that have stopped waiting keep their entry until the next event.
#[cfg(feature = "std")]
const MAX_OVERFLOW: usize = 1_020;

/// The wakers of waiting tasks, up to four for each [`Interest`], or 1,024 where there is a heap.
#[derive(Default)]
pub(crate) struct Wakers {
    waiting: [heapless::Vec<Waker, 4>; 5],
    #[cfg(feature = "std")]
    overflow: [Vec<Waker>; 5],
    /// The events since the last [`take_events`](Self::take_events).
    #[cfg(feature = "std")]
    events: Events,
    /// `true` from an event for the store until its task has caught up.
    has_store_work: bool,
    /// `true` from an event for the program until [`take_news`](Self::take_news).
    has_news: bool,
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

/// A set of events.
#[cfg(feature = "std")]
#[derive(Clone, Copy, Default)]
pub(crate) struct Events(u8);

#[cfg(feature = "std")]
impl Events {
    pub(crate) fn insert(&mut self, interest: Interest) {
        self.0 |= 1 << interest as u8;
    }

    pub(crate) fn contains(self, interest: Interest) -> bool {
        self.0 & 1 << interest as u8 != 0
    }

    pub(crate) fn is_empty(self) -> bool {
        self.0 == 0
    }
}

impl Wakers {
    /// Registers a task until the next such event. Returns `false` if there is no room.
    pub(crate) fn register(&mut self, interest: Interest, waker: &Waker) -> bool {
        let wakers = &mut self.waiting[interest as usize];
        // See `with_cloned_waker`.
        let waker = waker.clone();
        let is_in = |wakers: &[Waker]| wakers.iter().any(|known| known.will_wake(&waker));
        if is_in(wakers) {
            return true;
        }
        #[cfg(feature = "std")]
        if wakers.is_full() {
            let overflow = &mut self.overflow[interest as usize];
            return is_in(overflow)
                || (overflow.len() < MAX_OVERFLOW).then(|| overflow.push(waker)).is_some();
        }
        wakers.push(waker).is_ok()
    }

    #[inline(never)]
    pub(crate) fn wake(&mut self, interest: Interest) {
        #[cfg(feature = "std")]
        self.events.insert(interest);
        if !self.waiting[interest as usize].is_empty() {
            core::mem::take(&mut self.waiting[interest as usize]).into_iter().for_each(Waker::wake);
            #[cfg(feature = "std")]
            self.overflow[interest as usize].drain(..).for_each(Waker::wake);
        }
        match interest {
            Interest::Progress => self.wake(Interest::Status),
            Interest::Room | Interest::Status => self.has_news = true,
            Interest::Store => self.has_store_work = true,
            Interest::Network => {}
        }
    }

    /// Returns the events since the last call. A driver with threads keeps its own wakers, and wakes them outside of its lock.
    #[cfg(feature = "std")]
    pub(crate) fn take_events(&mut self) -> Events {
        core::mem::take(&mut self.events)
    }

    pub(crate) fn take_news(&mut self) -> bool {
        core::mem::take(&mut self.has_news)
    }

    pub(crate) fn has_store_work(&self) -> bool {
        self.has_store_work
    }

    pub(crate) fn end_store_work(&mut self) {
        self.has_store_work = false;
    }
}

/// Polls a future with a clone of the task's waker.
// A waker can have another vtable than its clones, as in tokio's `block_on`, and then `will_wake` matches only the clones with
// each other. Given the original, the queue of embassy-time adds an entry at each poll, and once it is full wakes the task at each.
pub(crate) fn with_cloned_waker<F: Future>(
    mut future: Pin<&mut F>,
) -> impl Future<Output = F::Output> {
    poll_fn(move |task| future.as_mut().poll(&mut Context::from_waker(&task.waker().clone())))
}
