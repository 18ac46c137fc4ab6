//! The states that a stored batch passes on its way to the log, and what is saved before each step.
//!
//! Each partition has one value in the store, a [`PartitionSnapshot`]. It has the producer id and epoch, the oldest incomplete record
//! and its sequence number, the [`Reservation`] of the records that have the next ones, and a log offset before those records. The
//! records themselves, and the producer id, are synced before a reservation is made.
//!
//! A broker recognizes a repeated batch by its producer id, epoch and sequence numbers, but only while it remembers the producer.
//! Three rules therefore keep a power cut from doubling a record unnoticed:
//!
//! 1. **Reserve, sync, send.** A batch leaves only after the store has synced its reservation. [`Checkpoint::permit`] enforces this:
//!    the sender may send nothing while the value is unsaved.
//! 2. **After a restart, a reservation counts as sent.** Sending saves nothing, so [`Checkpoint::restore`] has to assume that the log
//!    has the batch. Its records are sent again if the leader surely still recognizes them, or surely lacks them. If that cannot be
//!    found out, they are counted as uncertain first, and the promise becomes "at least once".
//! 3. **Complete, sync, report.** The program learns of an acknowledgement only after the store has synced it. The same save takes
//!    the records out of the reservation, so a power cut before that leaves the batch in doubt, as under rule 2.
//!
//! The rules rely on a log that keeps its offsets, and on a request arriving soon or never. `docs/delivery.md` lists the exceptions.
//!
//! | From | [`Event`] | To | Synced before the partition sends again |
//! |---|---|---|---|
//! | **A usual batch** | | | |
//! | `Idle` | `Reserve` | `Reserved` | The reservation |
//! | `Reserved` | `Launched` | `Sent` | |
//! | `Sent` or `Resendable` | `Acknowledged`, then `Completed` | `Idle`, or `Reserved` if the batch had no room for all reserved records | The completion |
//! | **A batch in doubt** | | | |
//! | `Sent`, or a restart with a reservation | `Interrupted`, `OutOfSequence` | `Querying` | |
//! | `Querying` | `AgeChecked`, if the batch is young | `Resendable`, and back once it is old | |
//! | `Querying` | `Concluded` | `Decided` | |
//! | `Decided` | `Skip` | `Skipping` | The completion of the records that the log has |
//! | `Skipping` | `Cleared` | `Idle`, or `Sent` if reserved records are left | The end of a search of the log |
//! | `Sent`, after a search has read batches of others, or for a new epoch | `Cancel` | `Idle` | The end of the reservation |
//! | **A new partition, or a new log** | | | |
//! | `Locating` | `Concluded`, `Skip`, `Cleared` | `Idle` | |
//!
//! [`Checkpoint::apply`] has all transitions, including the rare ones, and is the only function that marks the value as unsaved.
//!
//! The parts of a checkpoint are its [`progress`] in the stored records, its [`reservation`], and the [`findings`] of a recovery.
//! [`snapshot`] is its value in the store, and [`access`] has the methods that are no transitions.

mod access;
pub(crate) mod findings;
pub(crate) mod progress;
pub(crate) mod reservation;
pub(crate) mod snapshot;

use crate::base::ids::{BacklogId, ValueKey};
use crate::cluster::topics::TopicTag;
use crate::outbox::checkpoint::findings::{Findings, Search, Verdict};
use crate::outbox::checkpoint::progress::Progress;
use crate::outbox::checkpoint::reservation::Reservation;
use crate::outbox::checkpoint::snapshot::{PartitionSnapshot, Source};
use crate::outbox::saved::Saved;
use crate::producer::permit::{Completed, Gate, Permit};

/// The state of a partition's oldest stored records.
#[derive(Clone, Copy)]
pub(crate) enum State {
    /// The leader is asked where its log ends, since a later search for a batch begins there. No batch is in doubt.
    Locating(Findings),
    /// No record has a sequence number.
    Idle,
    /// The oldest records have sequence numbers, and the log surely does not have them.
    Reserved,
    /// The reserved records are in flight, or a recovery has cleared them for another attempt. That holds until the connection ends.
    Sent,
    /// The log may have the reserved records, but the leader surely still recognizes them. So they are sent again as they are.
    /// Only a program that has set [`Options::producer_id_expiration`](crate::Options::producer_id_expiration) gets here.
    Resendable,
    /// The log may have the reserved records. The leader is asked, and its log is searched if it has forgotten the producer.
    Querying(Doubt, Findings),
    /// The recovery has a verdict. The store's task acts on the verdict once all values are synced.
    Decided(Doubt, Verdict),
    /// The log has this number of further reserved records. They complete as they are read from the store, without being sent.
    Skipping(Doubt, u32),
    /// The next save frees the slot and the key.
    Retired,
}

/// The reason why the log may have reserved records.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Doubt {
    None,
    /// A batch was sent, or may have been before a restart, and is not acknowledged.
    Unacknowledged,
    /// The leader did not expect the sequence number, epoch or producer id of a batch.
    OutOfSequence,
    /// The records are from store format 1, so the producer id may belong to another cluster.
    Migrated,
}

/// A cause of a transition.
#[derive(Clone, Copy)]
pub(crate) enum Event {
    /// The sender has a batch that is due, and needs sequence numbers for it.
    BatchDue,
    /// That batch has left memory before it got them.
    BatchGone,
    /// The `count` oldest records, which are those before `end`, get sequence numbers.
    Reserve { count: u32, end: u64, made_at: u32 },
    /// A batch with reserved records is in a request.
    Launched,
    /// The broker has surely not appended that batch.
    NotAppended,
    /// The broker has that batch.
    Acknowledged,
    /// The broker will never accept the content of that batch.
    Refused,
    /// The broker did not expect the sequence number, the epoch or the producer id of that batch.
    OutOfSequence,
    /// The batch has failed, the connection has closed, or the leader has changed.
    ///
    /// An unfinished recovery starts again. A verdict stands, since it counts only replicated records.
    Interrupted,
    /// The oldest records are delivered or refused.
    Completed(Completed),
    /// The reserved records lose their sequence numbers.
    Cancel,
    /// The batch in doubt is, or is no longer, young enough for the leader to recognize it.
    AgeChecked { is_recognizable: bool },
    /// The time of day is no longer known, so the next attempt has no timestamp, and brokers can forget it at any moment.
    ClockLost,
    /// A search of the log has made progress that should survive a restart.
    SearchAdvanced,
    /// The recovery has ended with this verdict.
    Concluded(Verdict),
    /// Only the `count` oldest reserved records, which are those before `end`, were ever sent.
    Shorten { count: u32, end: u64 },
    /// The log has `found` reserved records, of which `left` are not in memory.
    Skip { found: u32, left: u32 },
    /// The record with this number is the next of those.
    Skipped(u64),
    /// The records that the store has lost are the rest of those, so they count as delivered.
    SkippedMissing,
    /// The verdict is carried out, so the partition may send again.
    Cleared,
    /// The reserved records are counted as uncertain, since they may be written twice.
    CountedAsUncertain,
    /// The id of the topic has become known.
    TopicIdentified(TopicTag),
    /// The partition continues in another log, since its topic or its cluster was replaced.
    LogReplaced(TopicTag),
    /// The partition has got its index.
    Resolved,
    /// A census has not found all reserved records.
    RecordsMissing,
    /// A census has found a record that was missing before. It is unknown which records the sequence numbers stand for.
    RecordReturned,
    /// The partition gives up its slot.
    Retire,
    /// The value is being saved under this key.
    Saving(ValueKey),
    /// The store has synced all saved values.
    Synced,
}

/// The durable state of a partition. Its positions are the numbers of stored records.
///
/// The partition owns the records of its backlog that have its `source`, from its progress up to the backlog's cursor.
#[derive(Clone, Copy)]
pub(crate) struct Checkpoint {
    state: State,
    saved: Saved,
    backlog: BacklogId,
    source: Source,
    key: Option<ValueKey>,
    progress: Progress,
    reservation: Reservation,
    search: Search,
    /// The topic to which the sequence numbers and the partition's log offset belong.
    topic_tag: TopicTag,
    /// The doubt before the batch in flight.
    earlier_doubt: Doubt,
    /// `true` if a batch is due, and has no reserved records.
    is_batch_due: bool,
    /// `true` if the reserved records were counted as uncertain.
    is_uncertain: bool,
    /// `true` if the last new batch has got no timestamp from the broker, so that a timestamp for the next one reveals a clone.
    has_create_time: bool,
}

/// The need for the store to know of a transition before the partition sends again.
#[derive(PartialEq)]
enum Save {
    No,
    Yes,
}

impl Checkpoint {
    /// Returns the checkpoint of a new partition whose first record has the number `first`. It has yet to be saved.
    pub(super) fn new(backlog: BacklogId, source: Source, first: u64) -> Self {
        Self {
            state: State::asking(Doubt::None),
            saved: Saved::Dirty,
            backlog,
            source,
            key: None,
            progress: Progress::new(first),
            reservation: Reservation::default(),
            search: Search::default(),
            topic_tag: TopicTag::NONE,
            earlier_doubt: Doubt::None,
            is_batch_due: false,
            is_uncertain: false,
            has_create_time: false,
        }
    }

    /// Returns the checkpoint that was saved under `key` before a restart.
    pub(super) fn restore(backlog: BacklogId, key: ValueKey, saved: &PartitionSnapshot) -> Self {
        let state = match (saved.reserved, saved.sequence) {
            // A sequence number above 0 shows that a batch was delivered, so the saved log offset is valid.
            (0, 1..) => State::Idle,
            (0, _) => State::asking(Doubt::None),
            _ if saved.is_migrated => State::asking(Doubt::Migrated),
            _ => State::asking(Doubt::Unacknowledged),
        };
        Self {
            state,
            saved: Saved::Current,
            key: Some(key),
            reservation: Reservation::restore(
                saved.reserved,
                saved.reserved_end,
                saved.reserved_at,
            ),
            search: saved.search,
            topic_tag: saved.topic_tag,
            is_uncertain: saved.is_uncertain,
            has_create_time: saved.has_create_time,
            ..Self::new(backlog, saved.source, saved.done)
        }
    }

    /// Makes the transition for an event.
    pub(super) fn apply(&mut self, event: Event) {
        let (state, doubt) = (self.state, self.doubt());
        let (next, save) = match event {
            // The usual way of a batch.
            Event::BatchDue => {
                self.is_batch_due = true;
                (state, Save::No)
            }
            Event::BatchGone => {
                (self.is_batch_due, self.is_uncertain) = (false, false);
                (state, Save::No)
            }
            Event::Reserve { count, end, made_at } => {
                (self.is_batch_due, self.is_uncertain) = (false, false);
                self.reservation.make(count, end, made_at, self.source != Source::Format1);
                (self.with_doubt(doubt), Save::Yes)
            }
            Event::Launched => {
                debug_assert!(self.permit().allows_batch(), "a batch has left without a permit");
                self.earlier_doubt = doubt;
                (self.with_doubt(Doubt::Unacknowledged), Save::No)
            }
            // `Completed` follows at once, so the new state describes the reserved records that were not in the batch.
            // `with_doubt` would ask the leader where its log ends, which the acknowledgement has just said.
            Event::Acknowledged if matches!(state, State::Resendable) => {
                (State::Reserved, Save::No)
            }
            Event::Acknowledged => (self.with_doubt(Doubt::None), Save::No),
            Event::Completed(completed) => {
                self.complete(completed);
                (self.with_doubt(doubt), Save::Yes)
            }

            // Failures.
            Event::NotAppended => (self.with_doubt(self.earlier_doubt), Save::No),
            Event::Refused if self.needs_leader_check() => {
                // Brokers check a batch before they look for duplicates, so only the leader can tell whether an earlier attempt
                // has passed. Without its time, the batch is no longer resendable.
                self.reservation.forget_time();
                (State::asking(doubt), Save::No)
            }
            Event::Refused => (self.with_doubt(Doubt::None), Save::No),
            Event::OutOfSequence if self.is_cleared() => {
                (State::asking(Doubt::OutOfSequence), Save::No)
            }
            Event::OutOfSequence => (self.with_doubt(Doubt::OutOfSequence), Save::No),
            Event::Interrupted => match state {
                State::Sent | State::Locating(_) | State::Querying(..) => {
                    (State::asking(doubt), Save::No)
                }
                _ => (state, Save::No),
            },
            Event::Cancel => {
                self.reservation.cancel();
                self.search = Search::default();
                (
                    if self.is_cleared() { State::Idle } else { State::asking(Doubt::None) },
                    Save::Yes,
                )
            }

            // The recovery of a batch in doubt.
            Event::AgeChecked { is_recognizable } => match (state, is_recognizable) {
                (State::Querying(Doubt::Unacknowledged, _), true) => (State::Resendable, Save::No),
                (State::Resendable, false) => (State::asking(Doubt::Unacknowledged), Save::No),
                _ => (state, Save::No),
            },
            Event::ClockLost => {
                self.reservation.forget_time();
                (state, Save::Yes)
            }
            Event::SearchAdvanced => (state, Save::Yes),
            Event::Concluded(verdict) => (State::Decided(doubt, verdict), Save::No),
            Event::Shorten { count, end } => {
                self.reservation.shorten(count, end);
                (state, Save::No)
            }
            // The records in the log explain the rejection.
            Event::Skip { found: 1.., left } if doubt == Doubt::OutOfSequence => {
                (State::Skipping(Doubt::Unacknowledged, left), Save::No)
            }
            Event::Skip { left, .. } => (State::Skipping(doubt, left), Save::No),
            Event::Skipped(number) => {
                self.complete(Completed { delivered: 1, refused: 0, end: number + 1 });
                self.progress.set_next(number + 1);
                (State::Skipping(doubt, self.left_to_skip() - 1), Save::Yes)
            }
            Event::SkippedMissing => {
                self.progress.count_delivered(self.reservation.take_missing());
                (state, Save::Yes)
            }
            Event::Cleared => {
                let has_progress = core::mem::take(&mut self.search) != Search::default();
                // A migrated partition has yet to learn where the log ends.
                let next = if doubt == Doubt::Migrated {
                    State::asking(doubt)
                } else {
                    self.cleared(doubt)
                };
                (next, if has_progress { Save::Yes } else { Save::No })
            }
            Event::CountedAsUncertain => {
                self.is_uncertain = true;
                (state, Save::Yes)
            }

            // Changes of the cluster, and damage to the store.
            Event::TopicIdentified(tag) => {
                self.topic_tag = tag;
                // The known log offset may be one of an earlier topic.
                (if self.is_cleared() { State::asking(doubt) } else { state }, Save::No)
            }
            Event::LogReplaced(tag) => {
                self.topic_tag = tag;
                (State::asking(doubt), Save::Yes)
            }
            Event::Resolved => (state, Save::Yes),
            Event::RecordsMissing => {
                (if self.is_cleared() { State::asking(doubt) } else { state }, Save::No)
            }
            Event::RecordReturned => {
                (State::Decided(Doubt::OutOfSequence, Verdict::UNKNOWN), Save::No)
            }

            // The value in the store.
            Event::Retire => (State::Retired, Save::Yes),
            Event::Saving(key) => {
                (self.key, self.saved) = (Some(key), Saved::Unsynced);
                (state, Save::No)
            }
            Event::Synced => {
                self.saved.sync();
                if self.saved == Saved::Current {
                    self.progress.report();
                }
                (state, Save::No)
            }
        };
        if !matches!(state, State::Retired) {
            self.state = next;
        }
        if save == Save::Yes {
            self.saved = Saved::Dirty;
        }
    }

    /// Returns what the sender may do with the partition's records.
    pub(super) fn permit(&self) -> Permit {
        let gate = match (self.saved, self.state) {
            (Saved::Current, State::Idle | State::Reserved | State::Sent) => Gate::Open,
            // A broker recognizes a batch only if it has the same records, so all of them have to be in memory. If the retry
            // still ends at another record, the broker rejects it, and the leader is queried.
            (Saved::Current, State::Resendable) => Gate::OpenIfWhole,
            _ => Gate::Closed,
        };
        Permit::Limited {
            records: self.reservation.count(),
            may_be_written: self.doubt() != Doubt::None,
            gate,
        }
    }

    /// Returns the current state with another doubt, and in line with the reservation.
    fn with_doubt(&self, doubt: Doubt) -> State {
        match (self.state, doubt) {
            (State::Idle | State::Reserved | State::Sent, _) => self.cleared(doubt),
            (State::Resendable, Doubt::Unacknowledged) => State::Resendable,
            (State::Locating(_) | State::Resendable | State::Querying(..), _) => {
                State::asking(doubt)
            }
            (State::Decided(_, verdict), _) => State::Decided(doubt, verdict),
            (State::Skipping(_, left), _) => State::Skipping(doubt, left),
            (State::Retired, _) => State::Retired,
        }
    }

    /// Returns the state for a partition that may send without asking its leader.
    fn cleared(&self, doubt: Doubt) -> State {
        match (self.reservation.count(), doubt) {
            (0, _) => State::Idle,
            (_, Doubt::None) => State::Reserved,
            _ => State::Sent,
        }
    }

    fn complete(&mut self, completed: Completed) {
        self.progress.complete(completed);
        self.reservation.release(completed.delivered + completed.refused);
    }
}

impl State {
    /// Returns the state in which the leader is asked from the first question on.
    fn asking(doubt: Doubt) -> Self {
        match doubt {
            Doubt::None => Self::Locating(Findings::default()),
            _ => Self::Querying(doubt, Findings::default()),
        }
    }
}
