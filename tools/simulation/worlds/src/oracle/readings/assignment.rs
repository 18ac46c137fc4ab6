//! Truth about the partitions of a `Consumer`: which ones it reads, and where it begins in them.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Log;
use crate::oracle::readings::commits::Commit;
use crate::oracle::readings::{Choice, Cursor, Readings};
use crate::site::Site;
use crate::trace::{short, trace};

/// The relation of a partition to the program's selection.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Role {
    #[default]
    Unselected,
    Selected,
    /// The key has moved to another partition. The program still has to get the records before `end`.
    Former {
        end: usize,
    },
}

/// The last event that the program has received about a partition.
#[derive(Clone, Copy, Default, PartialEq)]
pub(super) enum Notice {
    #[default]
    None,
    Assigned,
    Revoked,
    Lost,
}

impl Readings<'_> {
    /// Notes the first `subscribe` after a start of the device.
    pub fn subscribe(&mut self, topic: usize) {
        if !self.has_offset_store() {
            for cursor in &mut self.cursors[topic] {
                cursor.commit = Commit::default();
                if let Role::Former { end } = &mut cursor.role {
                    *end = 0;
                }
            }
        }
        self.note_committed(topic);
        self.replace_consumer(topic);
    }

    /// Notes that the topic has a new `Consumer`, which begins at the last commit.
    pub fn replace_consumer(&mut self, topic: usize) {
        for cursor in &mut self.cursors[topic] {
            (cursor.notice, cursor.has_polled) = (Notice::None, false);
            cursor.return_to_commit(self.world.has(Feature::Newest));
        }
    }

    /// Notes the number of partitions of a topic, which decides the partition of a key.
    pub fn watch_size(&mut self, site: &Site<'_>, topic: usize) {
        let Some(home) = self.choices[topic].home(site.partitions(topic)) else { return };
        let cursors = &mut self.cursors[topic];
        if cursors[home].role == Role::Selected {
            return;
        }
        trace!("oracle", "the key of {} is in {home}", short(&self.world.topics[topic].name));
        if let Some(former) = cursors.iter().position(|cursor| cursor.role == Role::Selected) {
            let old = &mut cursors[former];
            // A partition that the client has not begun to read may be left out (docs/clients/consuming.md#limits).
            let is_read = old.notice == Notice::Assigned && old.doubt.is_none();
            let end = if is_read { site.end_offset(topic, former) } else { 0 };
            old.role = Role::Former { end };
            let (is_floating, has_start) = (old.is_floating, old.commit.has_start);
            let new = &mut cursors[home];
            // If the key returns to a partition that the client has given up, its records come again (the same section).
            new.resets += usize::from(new.role != Role::Unselected);
            (new.is_floating, new.commit.has_start, new.has_polled) =
                (is_floating, has_start, false);
        }
        cursors[home].role = Role::Selected;
    }

    /// Checks an `Event::Assigned`, and continues at its `position`.
    pub(in crate::oracle) fn assign(
        &mut self,
        topic: usize,
        partition: usize,
        position: Option<usize>,
        log: &Log,
    ) -> Verdict {
        let place = self.place(topic, partition);
        trace!("consume", "{place} is assigned at {position:?}");
        let (has_offsets, is_newest) = (self.has_offset_store(), self.world.has(Feature::Newest));
        let cursor = &mut self.cursors[topic][partition];
        ensure!(
            cursor.role != Role::Unselected,
            "truth: a partition that is not selected is assigned",
            "{place}"
        );
        ensure!(
            cursor.notice != Notice::Assigned,
            "truth: a partition is assigned twice",
            "{place}"
        );
        // A member loses only some of its partitions if the topic has shrunk. It keeps its position in the others.
        let may_be_kept = cursor.notice == Notice::Lost
            && self.world.has(Feature::TopicShrinks)
            && cursor.doubt.is_some()
            && position.is_some_and(|position| position >= cursor.position);
        if may_be_kept {
            cursor.is_floating |= is_newest && !cursor.commit.has_start;
        } else if self.world.has(Feature::Group) {
            cursor.return_to_commit(is_newest);
        }
        cursor.notice = Notice::Assigned;
        if cursor.doubt.is_some() {
            // The position may be one of the destroyed log.
            return Ok(());
        }
        ensure!(position.is_some(), "truth: an assigned partition has no position", "{place}");
        if let Some(position) = position {
            self.check_beginning(topic, partition, position, log)?;
        }
        let cursor = &mut self.cursors[topic][partition];
        if let Some(start) = position.filter(|_| cursor.is_floating) {
            (cursor.unread, cursor.position, cursor.is_floating) = (start, start, false);
            cursor.commit = Commit::at(start);
        }
        cursor.commit.has_start = has_offsets;
        Ok(())
    }

    /// Notes an `Event::Revoked`.
    pub fn revoke(&mut self, topic: usize, partition: usize) -> Verdict {
        let place = self.place(topic, partition);
        trace!("consume", "{place} is revoked");
        let cursors = &mut self.cursors[topic];
        let has_key_moved = matches!(self.choices[topic], Choice::Key(_))
            && cursors.iter().any(|cursor| matches!(cursor.role, Role::Former { .. }));
        ensure!(
            cursors[partition].notice == Notice::Assigned
                && (self.world.has(Feature::Group) || has_key_moved),
            "truth: a partition is revoked without a reason",
            "{place}"
        );
        cursors[partition].notice = Notice::Revoked;
        Ok(())
    }

    /// Notes an `Event::Lost`.
    pub fn lose_partitions(&mut self, topic: usize) -> Verdict {
        let name = short(&self.world.topics[topic].name);
        trace!("consume", "{name}: the partitions are lost");
        ensure!(
            self.may_lose_partitions(),
            "truth: partitions are lost without a reason",
            "{name}"
        );
        for cursor in &mut self.cursors[topic] {
            if cursor.notice == Notice::Assigned {
                cursor.notice = Notice::Lost;
            }
        }
        Ok(())
    }

    pub(super) fn may_lose_partitions(&self) -> bool {
        self.world.features.any(&[Feature::Group, Feature::ClusterReplaced])
    }
}

impl Cursor {
    /// Returns `true` if the program has to get the record at `unread`.
    pub(super) fn is_due(&self) -> bool {
        match self.role {
            Role::Unselected => false,
            Role::Selected => true,
            Role::Former { end } => self.unread < end,
        }
    }

    /// Expects the uncommitted records again, and allows those whose commit has no result.
    fn return_to_commit(&mut self, is_newest: bool) {
        let saved = self.saved();
        (self.unread, self.position) = match self.has_moved {
            true => (saved.highest, saved.lowest),
            false => (self.unread.min(self.commit.highest), self.position.min(saved.lowest)),
        };
        self.seek = None;
        (self.is_floating, self.has_polled) = (is_newest && !self.commit.has_start, false);
    }
}
