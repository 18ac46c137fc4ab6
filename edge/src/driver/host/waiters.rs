//! The threads and tasks that wait for a client on a host.

use crate::base::wakers::{Events, Interest};
use std::collections::BTreeMap;
use std::task::Waker;

const INTERESTS: [Interest; 5] =
    [Interest::Room, Interest::Progress, Interest::Status, Interest::Network, Interest::Store];

/// Any number of wakers. Each stays until its event, or until it is removed.
///
/// A waker can run any code, also when it is dropped. So this only hands wakers out, for the time after the client is unlocked.
#[derive(Default)]
pub(super) struct Waiters {
    /// For each interest, in the order of arrival.
    waiting: [BTreeMap<u64, Entry>; INTERESTS.len()],
    next_number: u64,
    /// The wakers whose event has happened.
    due: Vec<Waker>,
    /// Changes with each event for the network.
    network_events: u32,
}

struct Entry {
    waker: Waker,
    /// The least urgency that wakes it.
    threshold: Urgency,
}

/// Tells if events may wait for a thread that wakes within a millisecond anyway.
#[derive(Clone, Copy, PartialEq, PartialOrd)]
pub(super) enum Urgency {
    /// They come from single records, of which many more may follow.
    Routine,
    Immediate,
}

/// Identifies a waker in [`Waiters`].
#[derive(Clone, Copy)]
pub(super) struct Key(Interest, u64);

impl Waiters {
    pub(super) fn insert(&mut self, interest: Interest, waker: Waker, threshold: Urgency) -> Key {
        self.next_number += 1;
        self.waiting[interest as usize].insert(self.next_number, Entry { waker, threshold });
        Key(interest, self.next_number)
    }

    pub(super) fn remove(&mut self, Key(interest, number): Key) -> Option<Waker> {
        self.waiting[interest as usize].remove(&number).map(|entry| entry.waker)
    }

    /// Makes the wakers due that wait for these events.
    #[inline]
    pub(super) fn notify(&mut self, events: Events, urgency: Urgency) {
        if events.is_empty() {
            return;
        }
        self.network_events =
            self.network_events.wrapping_add(events.contains(Interest::Network).into());
        for interest in INTERESTS {
            if events.contains(interest) && !self.waiting[interest as usize].is_empty() {
                self.release(interest, urgency);
            }
        }
    }

    /// Makes all wakers due.
    pub(super) fn notify_all(&mut self) {
        INTERESTS.into_iter().for_each(|interest| self.release(interest, Urgency::Immediate));
    }

    fn release(&mut self, interest: Interest, urgency: Urgency) {
        self.waiting[interest as usize].retain(|_, entry| {
            let is_due = urgency >= entry.threshold;
            if is_due {
                self.due.push(std::mem::replace(&mut entry.waker, Waker::noop().clone()));
            }
            !is_due
        });
    }

    /// Returns the wakers that are due, if there are any.
    #[inline]
    pub(super) fn take_due(&mut self) -> Option<Vec<Waker>> {
        (!self.due.is_empty()).then(|| std::mem::take(&mut self.due))
    }

    /// Returns a number that changes with each event for the network.
    pub(super) fn network_events(&self) -> u32 {
        self.network_events
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn due(waiters: &mut Waiters, interest: Interest, urgency: Urgency) -> usize {
        let mut events = Events::default();
        events.insert(interest);
        waiters.notify(events, urgency);
        waiters.take_due().map_or(0, |due| due.len())
    }

    #[test]
    fn an_event_wakes_only_those_that_wait_for_it() {
        let mut waiters = Waiters::default();
        let mut insert =
            |interest, threshold| waiters.insert(interest, Waker::noop().clone(), threshold);
        insert(Interest::Store, Urgency::Routine);
        insert(Interest::Network, Urgency::Routine);
        insert(Interest::Network, Urgency::Immediate);
        let removed = insert(Interest::Network, Urgency::Routine);
        assert!(waiters.remove(removed).is_some());

        assert_eq!(due(&mut waiters, Interest::Network, Urgency::Routine), 1);
        assert_eq!(due(&mut waiters, Interest::Network, Urgency::Routine), 0);
        assert_eq!(due(&mut waiters, Interest::Network, Urgency::Immediate), 1);
        assert_eq!(due(&mut waiters, Interest::Store, Urgency::Routine), 1);
    }
}
