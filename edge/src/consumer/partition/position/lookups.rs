//! Finds the position, and checks that it is still one in the same log.
//!
//! A topic that was recreated has another id. A log can only be truncated by a new leader, which has another epoch, and tells
//! where the earlier ones end (KIP-320). A function that returns a number of records has found such a gap, of which the program has
//! to learn. The number is 0 if it is not known.

use crate::base::wakers::Interest;
use crate::cluster::topics::TopicTag;
use crate::consumer::offset::{Bookmark, Offset};
use crate::consumer::partition::position::{Cursor, Phase, RangeCheck, Target};
use crate::consumer::partition::{AssignedPartition, Kind};
use crate::consumer::start::StartAt;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::ErrorCode;

impl AssignedPartition {
    pub(in crate::consumer) fn next_request(&self) -> Kind {
        if self.needs_validation() {
            Kind::OffsetForLeaderEpoch
        } else if self.timestamp_to_list().is_some() {
            Kind::ListOffsets
        } else {
            Kind::Fetch
        }
    }

    /// Returns the timestamp for ListOffsets, if that has to come before the next Fetch.
    pub(crate) fn timestamp_to_list(&self) -> Option<i64> {
        let end = match self.position.phase {
            Phase::AwaitingGroupOffset(_) | Phase::Reading(Cursor { check: None, .. }) => {
                return None;
            }
            Phase::SearchingTime(Target { start: StartAt::Time(time), .. }, _) => {
                return Some(time);
            }
            Phase::Locating(Target { start: StartAt::Oldest, .. })
            | Phase::Reading(Cursor { check: Some(RangeCheck::IsBeforeStart), .. }) => {
                Bookmark::Oldest
            }
            _ => Bookmark::Newest,
        };
        Some(end.encode())
    }

    /// Returns `true` if a negative offset in a ListOffsets response is an answer: no record is as late as the time.
    pub(crate) fn is_searching_time(&self) -> bool {
        matches!(self.position.phase, Phase::SearchingTime(..))
    }

    /// Finds out why a broker has called the position out of range.
    pub(in crate::consumer::partition) fn check_range(&mut self) {
        self.position.update(|cursor| cursor.check = Some(RangeCheck::IsAfterEnd));
    }

    /// Takes the offset of a ListOffsets response.
    pub(crate) fn handle_listed_offset(
        &mut self,
        cx: &mut Context<'_>,
        offset: i64,
    ) -> Option<u64> {
        let (current, mut missed) = (self.fetch_offset().unwrap_or(0), None);
        match &mut self.position.phase {
            Phase::Reading(Cursor { check: check @ Some(RangeCheck::IsAfterEnd), .. }) => {
                if offset < current {
                    // Neither a topic id nor an epoch has told where the logs part. The program gets all records that there are.
                    return self.handle_other_log(cx, Bookmark::Oldest, Cause::LogTruncated);
                }
                *check = Some(RangeCheck::IsBeforeStart);
                return None;
            }
            // If the position is not before the start either, the broker was mistaken.
            Phase::Reading(_) => {
                missed = (offset > current).then(|| offset.abs_diff(current));
                self.read_from(offset.max(current));
            }
            &mut Phase::Locating(target @ Target { start: StartAt::Time(_), .. }) => {
                self.position.phase = Phase::SearchingTime(target, Offset::new(offset));
                return None;
            }
            &mut Phase::Locating(Target { start: StartAt::Offset(start), .. }) => {
                if start > offset {
                    let cause = Cause::Refused(ErrorCode::OffsetOutOfRange);
                    cx.raise(Scope::Decode(self.topic, self.index), cause);
                }
                self.read_from(start.min(offset));
            }
            &mut Phase::SearchingTime(target, end) if offset < 0 => match end {
                Some(end) => self.read_from(end.get()),
                None => self.position.phase = Phase::Locating(target),
            },
            _ => self.read_from(offset),
        }
        self.request_commit();
        cx.wake(Interest::Progress);
        cx.wake(Interest::Store);
        missed
    }

    /// Returns `true` if the leader has changed since the position was valid, so that the log may have been truncated.
    fn needs_validation(&self) -> bool {
        let (valid, current) = (self.lineage().leader_epoch, self.leader_epoch());
        // The client takes a lower epoch only once all brokers have named one, so it is not stale metadata.
        current != valid && valid >= 0 && current >= 0 && self.fetch_offset() > Some(0)
    }

    /// Notes that the position is valid with the current leader.
    pub(in crate::consumer::partition) fn confirm_epoch(&mut self) {
        let keeps_higher = self.lineage().topic != TopicTag::NONE && self.fetch_offset() > Some(0);
        if self.leader_epoch() > self.lineage().leader_epoch || !keeps_higher {
            self.position.lineage.leader_epoch = self.leader_epoch();
        }
    }

    /// Takes the offset up to which the leader's log is the one that was read. It is negative if the leader does not know that.
    pub(crate) fn handle_epoch_end(&mut self, cx: &mut Context<'_>, end: i64) -> Option<u64> {
        if self.leader_epoch() < self.lineage().leader_epoch {
            // The epochs have begun again. If the topic has kept its id, it was restored from a backup, which may end anywhere.
            let (bookmark, cause) = match self.lineage().topic {
                TopicTag::NONE => (Bookmark::Offset(0), Cause::TopicRecreated),
                _ => (Bookmark::Oldest, Cause::LogTruncated),
            };
            return self.handle_other_log(cx, bookmark, cause);
        } else if end >= 0 && Some(end) < self.position() {
            return self.handle_other_log(cx, Bookmark::Offset(end), Cause::LogTruncated);
        }
        self.confirm_epoch();
        if end >= 0 {
            self.refetch(end);
        }
        None
    }

    /// Notes the tag of the topic's id. Returns `true` if the position was in a topic with another one.
    pub(crate) fn retag(&mut self, tag: TopicTag) -> bool {
        let old = core::mem::replace(&mut self.position.lineage.topic, tag);
        old != tag
            && old != TopicTag::NONE
            && !matches!(self.position.phase, Phase::AwaitingGroupOffset(_))
    }

    /// Goes back, since the records from `bookmark` on were replaced.
    pub(in crate::consumer) fn handle_other_log(
        &mut self,
        cx: &mut Context<'_>,
        bookmark: Bookmark,
        cause: Cause,
    ) -> Option<u64> {
        self.restart(bookmark);
        cx.raise(Scope::Decode(self.topic, self.index), cause);
        cx.wake(Interest::Store);
        cx.wake(Interest::Network);
        Some(0)
    }

    /// Notes that the topic lacks the partition. If it has no offset yet, all records that it gets later are new.
    pub(crate) fn handle_missing(&mut self) {
        if matches!(self.bookmark(), Bookmark::Newest | Bookmark::SubscriptionStart) {
            self.restart(Bookmark::Oldest);
        }
    }

    /// Begins again in the current leader's log.
    fn restart(&mut self, bookmark: Bookmark) {
        self.void_commit(bookmark);
        self.move_to(bookmark, StartAt::Oldest);
        self.leave_request();
        self.position.lineage.leader_epoch = self.leader_epoch();
    }
}
