//! Truth about commands: each is the next one of the log, and each report is true.
//!
//! The oracle cannot see the sensor's offset. It keeps all places at which a correct sensor can be, and each result of the
//! sensor has to follow from one of them.

mod history;

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Work;
use crate::oracle::commands::history::{History, Version};
use crate::site::Site;
use crate::site::commands::Post;
use crate::trace::{short, trace};
use crate::world::World;
use kafka_codec::ApiKey;
use kafka_sensor::{Command, Skip};
use kafka_sim::{Effect, Fault};
use std::collections::BTreeSet;

/// The place of the next command.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Oldest,
    /// The commands before `offset` are from posts before `posts`.
    At {
        identity: usize,
        offset: usize,
        posts: usize,
    },
}

impl Version {
    fn place(&self, identity: usize, offset: usize) -> Place {
        let last = offset.checked_sub(1).and_then(|offset| self.entries.get(offset));
        Place::At { identity, offset, posts: last.map_or(0, |entry| entry.post + 1) }
    }

    /// Returns the offset at which this log diverges from the one that was read up to `offset`, if it does.
    fn divergence(&self, offset: usize, posts: usize) -> Option<usize> {
        // Retention also deletes the epochs that would tell an earlier offset.
        let end = self.entries.partition_point(|entry| entry.post < posts).max(self.start);
        Some(end).filter(|end| *end < offset)
    }
}

pub struct Inbox<'w> {
    world: &'w World,
    history: History,
    /// The places at which the next wake can begin.
    confirmed: BTreeSet<Place>,
    /// The places that the current or the last wake can have reached.
    reached: BTreeSet<Place>,
    is_awake: bool,
    has_unconfirmed: bool,
    /// `true` if the last wake has read the log to its end, and the log has not changed since that wake began.
    is_read: bool,
    /// `true` if a replaced leader may have served this wake.
    may_be_stale: bool,
    work: Work,
}

impl<'w> Inbox<'w> {
    pub fn new(world: &'w World) -> Self {
        Self {
            world,
            history: History::new(),
            confirmed: [Place::Oldest].into(),
            reached: [Place::Oldest].into(),
            is_awake: false,
            has_unconfirmed: false,
            is_read: false,
            may_be_stale: false,
            work: Work::default(),
        }
    }

    /// Returns the number of commands and reports so far, and the size of their batches.
    pub fn work(&self) -> Work {
        self.work
    }

    pub fn is_awake(&self) -> bool {
        self.is_awake
    }

    /// Returns `true` if the program has got and confirmed all that the log has.
    pub fn is_complete(&self) -> bool {
        self.is_read && !self.has_unconfirmed
    }

    /// Copies the log. It has to be called before and after each change of the cluster.
    pub fn sync(&mut self, site: &Site<'_>) {
        if self.world.commands.is_none() {
            return;
        }
        self.history.sync(site);
        self.may_be_stale |= site.has_replaced_leader();
        self.is_read &= self.is_unchanged();
        if self.is_awake {
            self.spread();
        }
    }

    fn is_unchanged(&self) -> bool {
        matches!(self.history.versions(), [only] if only.first_end == only.entries.len())
    }

    /// Adds the places to which the sensor can move without a report: to the start of a log, and past compacted records.
    fn spread(&mut self) {
        for version in self.history.versions() {
            let Some(identity) = version.identity else { continue };
            if self.reached.contains(&Place::Oldest) {
                self.reached.insert(version.place(identity, version.start));
            }
            for (offset, entry) in version.entries.iter().enumerate().skip(version.start) {
                if entry.is_gone && self.reached.iter().any(|place| matches!(*place, Place::At { identity: own, offset: at, .. } if (own, at) == (identity, offset))) {
                    self.reached.insert(version.place(identity, offset + 1));
                }
            }
        }
        if !self.has_unconfirmed {
            self.confirmed.extend(&self.reached);
        }
    }

    /// Notes a call that begins a wake, unless one has begun.
    pub fn wake(&mut self, site: &Site<'_>) {
        if !self.is_awake {
            self.may_be_stale = false;
            self.sync(site);
            if !self.may_be_stale {
                self.history.forget();
            }
            self.reached.clone_from(&self.confirmed);
            (self.is_awake, self.has_unconfirmed, self.is_read) = (true, false, false);
        }
    }

    /// Checks a command or a report that the sensor has returned.
    pub fn take(&mut self, site: &Site<'_>, command: &Command<'_>) -> Verdict {
        let show = |bytes| short(&String::from_utf8_lossy(bytes));
        let describe =
            || format!("{} {:?} {:?}", command.offset, show(command.key), command.value.map(show));
        trace!("command", "{}", describe());
        self.sync(site);
        let mut after = BTreeSet::new();
        for version in self.history.versions() {
            let Some(own) = version.identity else { continue };
            let is_due = |place: &Place| match *place {
                Place::Oldest => false,
                // ListOffsets has no topic id, so a topic that is recreated within a wake can first show as a shorter log.
                Place::At { identity, offset, .. } if identity != own => {
                    let is_shorter = offset > version.first_end
                        && self.history.versions().iter().any(|old| old.identity == Some(identity));
                    command.offset == -1
                        && (command.value == Err(Skip::Recreated)
                            || command.value == Err(Skip::Truncated) && is_shorter)
                }
                // Without topic ids, its lower leader epoch reveals a new topic, which has none of the earlier posts.
                Place::At { posts, .. } if command.value == Err(Skip::Recreated) => {
                    command.offset == -1
                        && !self.world.has_topic_ids()
                        && self.world.has(Feature::CommandsRecreated)
                        && version.entries.iter().all(|entry| entry.post >= posts)
                }
                Place::At { offset, posts, .. } => match version.divergence(offset, posts) {
                    Some(end)
                        if command.value == Err(Skip::Truncated)
                            && command.offset + 1 == end as i64 =>
                    {
                        true
                    }
                    Some(_) if self.world.tells_divergence() => false,
                    _ => self.is_next(site, version, offset, command),
                },
            };
            if self.reached.iter().any(is_due) {
                let next = usize::try_from(command.offset).map(|offset| offset + 1);
                after.insert(next.map_or(Place::Oldest, |offset| version.place(own, offset)));
            }
        }
        ensure!(
            !after.is_empty(),
            self.name_fault(command),
            "{} instead of one of {:?}",
            describe(),
            self.reached
        );
        let entry = self.history.newest().entries.get(command.offset as usize);
        self.work.add(entry.map_or(0, |entry| site.mailbox().posts[entry.post].size));
        (self.reached, self.has_unconfirmed) = (after, true);
        Ok(())
    }

    /// Returns `true` if a sensor that is at `next` in this log may return `command`.
    fn is_next(&self, site: &Site<'_>, log: &Version, next: usize, command: &Command<'_>) -> bool {
        let Ok(offset) = usize::try_from(command.offset) else {
            return command.value == Err(Skip::Truncated) && next > log.first_end;
        };
        if next < log.start {
            return command.value == Err(Skip::Deleted) && offset + 1 == log.start;
        }
        let Some(entry) = log.entries.get(offset) else { return false };
        let mailbox = site.mailbox();
        let Post { commands, size, plain_size, is_compressed } = &mailbox.posts[entry.post];
        let ends_batch = entry.index + 1 == commands.len()
            && (offset - entry.index..=offset).contains(&next)
            && command.key.is_empty();
        let is_above_limit = mailbox.settings.max_batch_bytes.is_some_and(|limit| *size > limit);
        match command.value {
            Err(Skip::Corrupt) => return offset == next && self.repeats_damage(),
            Err(Skip::Compressed) => {
                let buffer = self.world.sensor.as_ref().map_or(0, |setup| setup.buffer);
                let is_compressed = *is_compressed || self.world.has(Feature::WarpStream);
                return ends_batch
                    && is_compressed
                    && size + plain_size > buffer
                    && command.need as usize > buffer;
            }
            Err(Skip::TooLarge) if ends_batch && is_above_limit => return true,
            _ => {}
        }
        let (key, value) = &commands[entry.index];
        let (key, value) =
            (key.as_deref().unwrap_or("").as_bytes(), value.as_deref().map(str::as_bytes));
        let room = mailbox.settings.room();
        let expected = match value {
            _ if key.len() > room => (&[][..], Err(Skip::TooLarge)),
            Some(value) if key.len() + value.len() > room => (key, Err(Skip::TooLarge)),
            _ => (key, value.ok_or(Skip::Tombstone)),
        };
        offset == next && !entry.is_gone && (command.key, command.value) == expected
    }

    /// Returns `true` if the cluster can damage two Fetch responses. It always flips the same bit.
    fn repeats_damage(&self) -> bool {
        let faults = Fault::of_seed(self.world.seed)
            .into_iter()
            .filter(|fault| fault.effect == Effect::Corrupt && fault.api != Some(ApiKey::PRODUCE));
        // A new cluster has the same faults again.
        let least = if self.world.has(Feature::ClusterReplaced) { 1 } else { 2 };
        self.world.has(Feature::Faults) && faults.map(|fault| fault.count).sum::<u32>() >= least
    }

    /// Returns the kind of failure for a command that follows from no place.
    fn name_fault(&self, command: &Command<'_>) -> String {
        let offsets = self.reached.iter().filter_map(|place| match place {
            Place::Oldest => None,
            Place::At { offset, .. } => Some(*offset as i64),
        });
        match command.value {
            Err(skip) => format!("truth: the report {skip:?} is false or out of turn"),
            Ok(_) if offsets.clone().all(|next| command.offset > next) => {
                "loss: commands are passed over".into()
            }
            Ok(_) if offsets.clone().all(|next| command.offset < next) => {
                "duplicates: a command comes again".into()
            }
            Ok(_) => "truth: a command is not the next one of the log".into(),
        }
    }

    /// Notes a call of `confirm`. Unless it `is_saved`, the flash can have the old offset or the new one.
    pub fn confirm(&mut self, site: &Site<'_>, is_saved: bool) {
        trace!("command", "confirm, saved: {is_saved}");
        self.sync(site);
        if is_saved {
            self.confirmed.clear();
        }
        self.confirmed.extend(&self.reached);
        self.has_unconfirmed = false;
    }

    /// Notes the end of a wake. If the sensor says that it `is_at_end`, it has to be where the log ended when the wake began.
    pub fn sleep(&mut self, site: &Site<'_>, is_at_end: bool) -> Verdict {
        self.sync(site);
        self.is_awake = false;
        // sensor/README.md: the sensor notices a replaced leader only at its next reading or check.
        let is_at_end = is_at_end && !self.may_be_stale;
        self.is_read = is_at_end && self.is_unchanged();
        let is_end = |place: &Place| {
            self.history.versions().iter().any(|log| {
                matches!(*place, Place::At { identity, offset, .. }
                    if Some(identity) == log.identity && (log.first_end..=log.written).contains(&offset))
            })
        };
        ensure!(
            !is_at_end || self.reached.iter().any(is_end),
            "loss: a wake ends before the end of the commands",
            "at one of {:?}, but the end was {}",
            self.reached,
            self.history.versions()[0].first_end
        );
        Ok(())
    }

    /// Notes that the power has failed.
    pub fn interrupt(&mut self, site: &Site<'_>) {
        self.sync(site);
        self.is_awake = false;
    }
}
