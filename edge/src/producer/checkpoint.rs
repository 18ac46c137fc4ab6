//! The progress of a partition through the stored records.

use crate::base::ids::{BacklogId, ValueKey};
use crate::cluster::topics::TopicTag;
use crate::producer::saved::Saved;

/// The part of a partition that matters only with a store. Its positions are the numbers of stored records.
///
/// The partition owns the records of its backlog that have its `source`, from `done` up to the backlog's cursor. The oldest of
/// them are *reserved*: they have sequence numbers, and may be sent once the store knows that.
#[derive(Clone, Copy, Default)]
pub(super) struct Checkpoint {
    pub(super) backlog: BacklogId,
    pub(super) source: Source,
    pub(super) key: Option<ValueKey>,
    pub(super) saved: Saved,
    /// `true` if the slot is freed once the store knows that.
    pub(super) is_retired: bool,

    /// All of the partition's records before this one are complete.
    pub(super) done: u64,
    /// The value of `done` that the store has. The program learns of no later records.
    pub(super) reported: u64,
    /// The records that have completed since the last save.
    pub(super) unsaved_delivered: u32,
    pub(super) unsaved_refused: u16,
    /// The records from this one on are not in memory.
    pub(super) next: u64,
    /// `true` while a pass through the store has loaded each of the partition's records that it has met.
    pub(super) is_loading: bool,
    /// `true` if the next record to load comes after dropped ones, and waits for the queue to drain.
    pub(super) waits_at_floor: bool,

    pub(super) reserved: u32,
    /// The position after the newest record that is or was reserved.
    pub(super) reserved_end: u64,
    /// The number of records before `reserved_end` whose reservation was cancelled.
    pub(super) cancelled: u32,
    /// The number of reserved records that the store has lost.
    pub(super) missing: u32,
    /// `true` if a batch is due, and has no reserved records.
    pub(super) wants_reservation: bool,
    /// A log offset before all reserved records that the leader has.
    pub(super) log_offset: i64,
    /// The topic to which that offset and the sequence numbers belong.
    pub(super) topic_tag: TopicTag,
    /// A Unix time in seconds that no timestamp of the reserved records in the log is before, or 0 if none is known.
    pub(super) reserved_at: u32,
    /// `true` if the batch in doubt needs no recovery, since the leader still recognizes it.
    pub(super) is_recognizable: bool,
    /// `true` if the last new batch has got no timestamp from the broker.
    pub(super) has_create_time: bool,
    pub(super) search: Search,
    pub(super) doubt: Doubt,
    /// The doubt before the batches in flight.
    pub(super) earlier_doubt: Doubt,
    pub(super) check: Check,
    pub(super) findings: Findings,
    /// `true` if the reserved records were counted as uncertain.
    pub(super) is_uncertain: bool,
}

/// The stored records that belong to a partition.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Source {
    /// Those that the backlog routes to this index.
    Index(i32),
    /// Entries of store format 1 with the key of the checkpoint. They have their own numbers.
    #[default]
    Format1,
}

/// The reason why the log may have reserved records.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Doubt {
    #[default]
    None,
    /// A batch was sent, or may have been before a restart, and is not acknowledged.
    Sent,
    /// The leader did not expect the sequence number or epoch of a batch.
    Rejected,
    /// They are from store format 1, so the producer id may belong to another cluster.
    Migrated,
}

/// The progress of finding out which reserved records the leader has. No batch is sent until it has passed.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Check {
    #[default]
    Pending,
    Answered(Verdict),
    /// The log has this number of further sequence numbers. Their records complete as they are loaded.
    Skipping(u32),
    Passed,
}

/// The leader's answers about a partition on the current connection.
#[derive(Clone, Copy, Default)]
pub(crate) struct Findings {
    /// The question whose answer is needed next.
    pub(crate) question: Question,
    /// `true` if the partition is in the requests that are under way.
    pub(crate) is_asked: bool,
    /// `true` if the log is read without asking for the list of producers.
    pub(crate) skips_listing: bool,
    /// The result of DescribeProducers, if it lists the producer.
    pub(crate) described: Option<Verdict>,
    /// The time of the producer's last batch, or -1.
    pub(crate) last_timestamp: i64,
    pub(crate) log_end: i64,
}

/// The questions of a recovery, in their order.
#[derive(Clone, Copy, Default, PartialEq, PartialOrd)]
pub(crate) enum Question {
    /// The high watermark. Only the leader tells it.
    #[default]
    Leadership,
    /// The producer's last sequence number.
    Producers,
    /// The end of the log, with the records that are not replicated yet.
    LogEnd,
    /// The high watermark, until it has reached that end. Without a batch in doubt, this is the only question.
    HighWatermark,
    /// The batches after the last one known to be acknowledged, if the leader has forgotten the producer, or what it says has to
    /// be confirmed.
    Log,
}

/// The progress of a recovery that outlasts its connection, and a restart. The log has been read up to the checkpoint's offset.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) struct Search {
    /// The end of the log when the search began, or 0. The batch in doubt was sent before.
    pub(crate) end: i64,
    /// `true` if records that had to be read were deleted.
    pub(crate) has_hole: bool,
    pub(crate) listing: Listing,
}

/// The state of the leader's list of producers, in a recovery.
#[derive(Clone, Copy, Default, PartialEq)]
pub(crate) enum Listing {
    /// It is asked for next.
    #[default]
    Wanted = 0,
    /// It is long, and has broken off. The log is read instead, since that makes progress in any time.
    Interrupted = 1,
    /// It does not have the producer.
    Lacking = 2,
}

/// The result of a recovery.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Verdict {
    /// The log has the first `count` reserved records. It may have more, unless that `is_exact`.
    Has { count: u32, is_exact: bool },
    /// Stands for `Has`, provided that the stored records from `first` to `count` have this digest.
    HasIfEqual { first: u32, count: u32, digest: u32, is_exact: bool },
    /// The cluster has lost acknowledged records, so the leader expects an earlier sequence number.
    Behind,
    /// A copy of the store has used the producer id too.
    Foreign,
}

impl Verdict {
    /// Nothing is known.
    pub(crate) const UNKNOWN: Self = Self::Has { count: 0, is_exact: false };
}

impl Checkpoint {
    /// Returns the checkpoint of a partition whose first record is at `first`.
    pub(super) fn new(backlog: BacklogId, source: Source, first: u64) -> Self {
        Self { backlog, source, done: first, reported: first, next: first, ..Self::default() }
    }

    /// Has the leader asked before the next batch, if one is in doubt.
    pub(super) fn recheck(&mut self) {
        self.findings = Findings::default();
        if self.doubt != Doubt::None && self.check == Check::Passed {
            self.check = Check::Pending;
        }
    }

    /// Notes that the oldest record, which is at `number`, is complete.
    pub(super) fn complete(&mut self, number: u64, is_delivered: bool) {
        (self.done, self.saved) = (number + 1, Saved::Behind);
        (self.reserved, self.cancelled) =
            (self.reserved.saturating_sub(1), self.cancelled.saturating_sub(1));
        self.unsaved_delivered += u32::from(is_delivered);
        self.unsaved_refused += u16::from(!is_delivered);
    }

    /// Moves past dropped records. The store knows them from the `floor` of the backlog, so this needs no save.
    pub(super) fn skip_to(&mut self, floor: u64) {
        self.done = self.done.max(floor);
        if self.saved == Saved::Current {
            self.reported = self.done;
        }
    }

    /// Reserves the `count` oldest records, which are those before `end`, and all that were reserved before.
    ///
    /// `reserved_end` never falls, since it keeps records that the log may have from being dropped.
    pub(super) fn reserve(&mut self, count: u32, end: u64) {
        let cancelled = core::mem::take(&mut self.cancelled);
        (self.reserved, self.reserved_end) =
            match cancelled > count && end < self.reserved_end && !self.is_format_1() {
                true => (cancelled, self.reserved_end),
                false => (count, end),
            };
        self.saved = Saved::Behind;
    }

    pub(super) fn cancel_reservation(&mut self) {
        self.cancelled += self.reserved.saturating_sub(self.missing);
        (self.reserved, self.doubt, self.saved) = (0, Doubt::None, Saved::Behind);
        (self.search, self.is_recognizable) = (Search::default(), false);
        self.recheck();
        if self.check != Check::Passed {
            self.check = Check::Pending;
        }
    }

    pub(super) fn is_format_1(&self) -> bool {
        self.source == Source::Format1
    }
}
