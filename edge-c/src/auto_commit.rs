//! `enable.auto.commit`: commits the records that the program has gone past, and hides the events about partitions from it.
//!
//! Each poll first marks the records before it. The client commits marked offsets to a group after each heartbeat, and when the
//! program asks whether the power can go. A store gets them from a timer here.

use crate::transport::Callbacks;
use kafka_edge::binding::Transport as _;
use kafka_edge::{Consumer, Event, Kafka};

/// The shortest time in milliseconds between two automatic commits to a store, since flash wears out.
const STORE_INTERVAL: u32 = 60_000;

/// Polls for the next record or gap, and commits before a partition is given up. Returns the result of `describe` for it.
pub(crate) fn poll<T>(
    consumer: &mut Consumer<'_>,
    buffer: &mut [u8],
    describe: impl FnOnce(Event<'_>) -> T,
) -> Option<T> {
    consumer.mark_polled();
    loop {
        match consumer.try_poll(buffer)? {
            event @ (Event::Record(_) | Event::Long { .. } | Event::Missed { .. }) => {
                return Some(describe(event));
            }
            // If the commit fails, the records come again.
            Event::Revoked { .. } => _ = consumer.try_commit(),
            _ => {}
        }
    }
}

/// The timer for automatic commits to a store.
#[derive(Default)]
pub(crate) struct StoreTimer {
    /// Set by the first subscription, so that a producer links no code for commits.
    commit: Option<fn(Kafka<'_>) -> bool>,
    /// The low bits of the clock at the last commit. The clock may have only 32 bits.
    committed_at: Option<u32>,
}

impl StoreTimer {
    pub(crate) fn start(&mut self) {
        self.commit = Some(|kafka| kafka.commit_marked());
    }

    /// Commits the marked offsets if that is due. Returns the milliseconds until the next commit can be due.
    pub(crate) fn poll(&mut self, kafka: Kafka<'_>, callbacks: &mut Callbacks) -> u32 {
        let Some(commit) = self.commit else { return u32::MAX };
        let now = callbacks.now() as u32;
        let elapsed = self.committed_at.map_or(STORE_INTERVAL, |time| now.wrapping_sub(time));
        if elapsed < STORE_INTERVAL {
            STORE_INTERVAL - elapsed
        } else if commit(kafka) {
            u32::MAX
        } else {
            self.committed_at = Some(now);
            STORE_INTERVAL
        }
    }
}
