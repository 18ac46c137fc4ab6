//! Truth about the commits of a `Consumer`.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Log;
use crate::oracle::readings::assignment::Notice;
use crate::oracle::readings::{Cursor, Readings};
use crate::site::Site;
use crate::trace::{short, trace};
use kafka_edge::{Cause, StoreFault};

/// The bounds of the offset that the store or the group has for a partition. They differ while a commit has no result.
#[derive(Clone, Copy, Default)]
pub(super) struct Commit {
    pub(super) lowest: usize,
    pub(super) highest: usize,
    /// `true` if an offset is committed for certain, so that `Start::Newest` no longer applies.
    pub(super) has_start: bool,
}

impl Commit {
    pub(super) fn at(offset: usize) -> Self {
        Self { lowest: offset, highest: offset, has_start: true }
    }

    pub(super) fn union(self, other: Self) -> Self {
        Self {
            lowest: self.lowest.min(other.lowest),
            highest: self.highest.max(other.highest),
            ..self
        }
    }

    /// Notes that the log was destroyed from the offset `end` on.
    pub(super) fn truncate(&mut self, end: usize) {
        *self =
            Self { lowest: self.lowest.min(end), highest: self.highest.min(end), has_start: false };
    }
}

impl Readings<'_> {
    /// Checks the `result` of a commit, and moves the bounds of the saved offsets.
    pub(in crate::oracle) fn commit(
        &mut self,
        site: &Site<'_>,
        topic: usize,
        offsets: Option<&[(i32, i64)]>,
        result: Option<Result<(), Cause>>,
        logs: &[Log],
    ) -> Verdict {
        if let Some(result) = result {
            let name = short(&self.world.topics[topic].name);
            trace!("consume", "{name}: the commit of {offsets:?} returns {result:?}");
            self.check_result(result)?;
        }
        let (cursors, is_saved) = (&mut self.cursors[topic], result == Some(Ok(())));
        match (result, offsets) {
            (Some(Err(Cause::PartitionLost)), _) => {
                cursors.iter_mut().for_each(|cursor| cursor.has_polled = false);
            }
            (Some(Err(Cause::NoOffsetStore | Cause::Selection(_))), _) => {}
            (_, None) => {
                cursors.iter_mut().for_each(|cursor| cursor.commit(cursor.position, is_saved));
            }
            (_, Some(offsets)) => {
                for &(partition, offset) in offsets {
                    cursors[partition as usize].commit(offset as usize, is_saved);
                }
            }
        }
        match offsets {
            // These can be before an earlier commit.
            Some(_) => self.note_uncommitted(topic),
            None if is_saved => self.note_committed(topic),
            None => {}
        }
        if is_saved { self.check_saved(site, topic, offsets.is_none(), logs) } else { Ok(()) }
    }

    /// Checks that a commit that `is_whole` has waited for each seek, and that the group has the offsets.
    fn check_saved(&self, site: &Site<'_>, topic: usize, is_whole: bool, logs: &[Log]) -> Verdict {
        let cursors = self.cursors[topic].iter().enumerate();
        for (partition, cursor) in cursors.filter(|(_, cursor)| cursor.notice == Notice::Assigned) {
            let place = || self.place(topic, partition);
            ensure!(
                cursor.seek.is_none() || !is_whole,
                "truth: a commit succeeds without the target of a seek",
                "{} seeks {:?}",
                place(),
                cursor.seek
            );
            if self.world.has(Feature::Group) && cursor.doubt.is_none() {
                let Commit { lowest, highest, .. } = cursor.saved();
                let offset = site.group_offset(topic, partition);
                let is_sought = |offset| {
                    cursor.committed_seek.is_some_and(|seek| seek.is_at(offset, &logs[partition]))
                };
                ensure!(
                    offset.is_some_and(|at| (lowest..=highest).contains(&at) || is_sought(at)),
                    "truth: the group has another offset than the committed one",
                    "{} has {offset:?} instead of {lowest}..={highest}",
                    place()
                );
            }
        }
        Ok(())
    }

    /// Notes that a broker delays a request beyond its timeout. That can be a commit (docs/clients/consuming.md#limits).
    pub fn allow_late_commit(&mut self) {
        for cursor in self.cursors.iter_mut().flatten() {
            cursor.late_commit = self.world.has(Feature::Group).then_some(cursor.saved());
        }
    }

    fn check_result(&self, result: Result<(), Cause>) -> Verdict {
        let has_reason = match result {
            Ok(()) => self.has_offset_store(),
            Err(Cause::NoOffsetStore) => !self.has_offset_store(),
            Err(Cause::PartitionLost) => self.may_lose_partitions(),
            Err(Cause::Refused(_)) => self.world.has(Feature::Group),
            // The client has lost the partition or gone back in it, and the program has not polled since.
            Err(Cause::Selection(_)) => self.may_lose_partitions() || self.world.destroys_records(),
            // docs/clients/consuming.md#commit: new offsets wait while records have the room.
            Err(Cause::Store(StoreFault::NoRoomForValues)) => self.world.has(Feature::FullStore),
            Err(_) => false,
        };
        ensure!(has_reason, "truth: the result of a commit has no reason", "{result:?}");
        Ok(())
    }

    pub(super) fn has_offset_store(&self) -> bool {
        self.world.features.any(&[Feature::Group, Feature::Store])
    }
}

impl Cursor {
    /// Returns the bounds of the offset at which a new owner of the partition begins.
    pub(super) fn saved(&self) -> Commit {
        self.late_commit.map_or(self.commit, |late| self.commit.union(late))
    }

    fn commit(&mut self, offset: usize, is_saved: bool) {
        if self.seek.is_some() {
            self.committed_seek = self.seek;
            return;
        }
        // Further offsets are those of destroyed records.
        let offset = offset.min(self.position);
        if is_saved && self.has_polled {
            self.commit = Commit::at(offset);
        } else {
            self.commit.lowest = self.commit.lowest.min(offset);
            self.commit.highest = self.commit.highest.max(offset);
        }
    }
}
