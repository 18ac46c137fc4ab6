//! The states of a stored batch on its way to the partition's log, and what is saved before each step.
//!
//! A partition's *checkpoint* is its [`State`] together with its value in the store, a [`PartitionSnapshot`]. The value
//! holds:
//!
//! - the producer id and epoch;
//! - the position and the sequence number of the oldest record that is not *complete* (delivered or refused);
//! - the [`Reservation`], which says how many records, from that one on, have been given sequence numbers;
//! - a log offset before the reserved records, at which a search of the log for them can begin.
//!
//! A change survives a power cut once the store has *synced* it. The records themselves and the producer id are synced
//! before a reservation is made.
//!
//! # Rules
//! A batch is *in doubt* if it may be in the log, but is not acknowledged. A broker recognizes a repeated batch by its
//! producer id, epoch and sequence numbers, but only while it remembers the producer. Three rules therefore keep a power cut
//! from duplicating a record unnoticed:
//!
//! 1. **Reserve, sync, send.** A batch is sent only after the store has synced its reservation. [`Checkpoint::permit`],
//!    which tells the sender what it may send, allows nothing while the value has a change that is not synced.
//! 2. **After a restart, a reservation counts as sent.** Nothing is saved when a batch is sent, so [`Checkpoint::restore`]
//!    has to assume that the log may have the batch. Its records are sent again if the leader is certain to recognize them,
//!    or certain not to have them. If the client cannot find that out, it first counts them as uncertain, and the delivery
//!    guarantee in its status becomes "at least once".
//! 3. **Complete, sync, report.** The program learns of an acknowledgement only after the store has synced it. The same save
//!    takes the records out of the reservation, so a power cut before the sync leaves the batch in doubt, as under rule 2.
//!
//! The rules assume that records in the log keep their offsets, and that a request reaches the broker either soon or never.
//! `docs/clients/delivery.md` lists the cases in which that is not so.
//!
//! # States
//! At each `*`, the store syncs before the partition sends again.
//!
//! ```text
//!                      reserve *               send            acknowledged *
//!  Locating ···► Idle ───────────► Reserved ──────────► Sent ────────────────► Idle
//!                 ▲                                     ▲ │
//!                 │ the log had all records *           │ │ no acknowledgement, or a restart with a reservation
//!                 └──────────── Skipping ───────────────┘ ▼
//!                                  ▲     send the rest  Querying ◄────► Resendable ── acknowledged * ──► Idle
//!                                  └───── Decided ◄───────┘
//! ```
//!
//! - `Locating`: no batch is in doubt, but the partition has to ask the leader where the log ends, for example because it is
//!   new or its log was replaced. It continues through `Decided` and `Skipping`, with nothing to skip.
//! - `Idle`: no record has a sequence number.
//! - `Reserved`: the oldest records have sequence numbers, and are certainly not in the log.
//! - `Sent`: the batch is in flight, or a recovery has cleared it for another attempt.
//! - `Querying`: the batch is in doubt, and a *recovery* asks the leader about it, or searches the log for it.
//! - `Resendable`: the batch is in doubt, but so recent that the leader still recognizes it, so it is sent again without a
//!   query. This state needs the time of day and `Options::producer_id_expiration(expiration, retention)`. A batch is
//!   recent while its age is below `min(expiration, retention) / 2`.
//! - `Decided`: the recovery has found out how many of the reserved records the log has, or that this cannot be known.
//! - `Skipping`: the records that the log has are completed without being sent. The rest are then sent under the same
//!   reservation. After a search that has read other producers' batches, they get a new reservation instead, so that a power
//!   cut does not cause a second search.
//!
//! # Transitions
//! | From | [`Event`] | To | Synced before the partition sends again |
//! |---|---|---|---|
//! | **A usual batch** | | | |
//! | `Idle` | `Reserve` | `Reserved` | The reservation |
//! | `Reserved` | `Launched` | `Sent` | |
//! | `Sent` or `Resendable` | `Acknowledged`, then `Completed` | `Idle`, or `Reserved` if not all reserved records fit into the batch | The completion |
//! | **A batch in doubt** | | | |
//! | `Sent` | `Interrupted` or `OutOfSequence` | `Querying` | |
//! | A restart with a reservation | | `Querying` | |
//! | `Querying` | `AgeChecked`, if the leader still recognizes the batch | `Resendable` | |
//! | `Resendable` | `AgeChecked`, if the leader may have forgotten the batch | `Querying` | |
//! | `Querying` | `Concluded` | `Decided` | |
//! | `Decided` | `Skip` | `Skipping` | The completion of the records that the log has |
//! | `Skipping` | `Cleared` | `Idle`, or `Sent` if reserved records are left | The end of the search, if the log was searched |
//! | `Sent` | `Cancel`, after a search that has read other producers' batches, or for a new epoch | `Idle` | The end of the reservation |
//! | **A new partition, or a new log** | | | |
//! | `Locating` | `Concluded`, then `Skip`, then `Cleared` | `Idle` | |
//!
//! [`Checkpoint::apply`] has all transitions, including the rare ones. No other function changes the state, or marks the
//! value as unsaved.
//!
//! # Modules
//! A checkpoint consists of its [`progress`] through the stored records, its [`reservation`], and the [`findings`] of a
//! recovery. [`snapshot`] defines its value in the store, and [`access`] has the methods that make no transition.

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
    /// `true` if the next reservation replaces one that was sent. It keeps the producer id, since that request can still arrive.
    is_repeating: bool,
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
            is_repeating: false,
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
                self.is_repeating = false;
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
