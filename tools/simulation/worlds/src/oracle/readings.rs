//! Truth about consumed records: contents, offsets, gaps and repetitions.

use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::{Log, Work};
use crate::program::Consumed;
use crate::trace::{short, trace};
use crate::world::World;
use kafka_sim::Record;
use std::ops::Range;

pub struct Readings<'w> {
    world: &'w World,
    /// By topic and partition.
    cursors: Vec<Vec<Cursor>>,
    work: Work,
}

#[derive(Clone, Default)]
struct Cursor {
    /// The first offset that the program has never received.
    unread: usize,
    /// The offset after the last received record.
    position: usize,
    /// The number of times that the consumer has a reason to go back.
    rewinds: usize,
    /// `true` while `Start::Newest` may choose any position.
    is_floating: bool,
    doubt: Option<Doubt>,
}

/// Records were destroyed, so the consumer's offset may be one of the old log.
#[derive(Clone, Copy)]
struct Doubt {
    old_end: usize,
    cause: &'static str,
    /// `true` if the client has reported a gap, or cannot detect one.
    is_excused: bool,
}

impl<'w> Readings<'w> {
    pub fn new(world: &'w World) -> Self {
        let cursor = Cursor { is_floating: world.has(Feature::Newest), ..Cursor::default() };
        let cursors =
            world.topics.iter().map(|topic| vec![cursor.clone(); topic.max_partitions]).collect();
        Self { world, cursors, work: Work::default() }
    }

    pub fn work(&self) -> Work {
        self.work
    }

    pub fn unread(&self, topic: usize, partition: usize) -> usize {
        self.cursors[topic][partition].unread
    }

    pub fn is_floating(&self, topic: usize, partition: usize) -> bool {
        self.cursors[topic][partition].is_floating
    }

    /// Returns the highest offset that the consumer may have from a destroyed log. Only a record there shows what it has skipped.
    pub fn stale_offset(&self, topic: usize, partition: usize) -> usize {
        self.cursors[topic][partition].doubt.map_or(0, |doubt| doubt.old_end)
    }

    pub fn consume(&mut self, topic: usize, record: &Consumed, log: &Log) -> Verdict {
        let Consumed { partition, offset, .. } = *record;
        let world = self.world;
        let place = || format!("{}/{partition}@{offset}", short(&world.topics[topic].name));
        trace!("consume", "{} {}", place(), short(&String::from_utf8_lossy(&record.value)));
        self.work.add(record.value.len());
        let is_same = |known: &Record| {
            (known.offset as usize, known.timestamp) == (offset, record.timestamp)
                && known.key == record.key
                && known.value == record.value
        };
        let (is_live, is_destroyed) =
            (log.live.get(offset).is_some_and(is_same), log.destroyed.iter().any(is_same));
        ensure!(
            is_live || is_destroyed,
            "truth: a consumed record is not in the log",
            "{}",
            place()
        );
        let cursor = &mut self.cursors[topic][partition];
        if is_destroyed && !(is_live && offset == cursor.unread) {
            // It was on its way.
            return Ok(());
        }
        let doubt = cursor.doubt.filter(|doubt| offset <= doubt.old_end);
        ensure!(
            offset <= cursor.unread
                || cursor.is_floating
                || doubt.is_some_and(|doubt| doubt.is_excused),
            format!(
                "truth: records are skipped silently in {}",
                doubt.map_or("an intact log", |doubt| doubt.cause)
            ),
            "{} instead of offset {}",
            place(),
            cursor.unread
        );
        if offset < cursor.position {
            ensure!(
                cursor.rewinds > 0,
                "duplicates: a record is consumed again without a reason",
                "{}",
                place()
            );
            cursor.rewinds -= 1;
        }
        (cursor.unread, cursor.position) = (cursor.unread.max(offset + 1), offset + 1);
        cursor.is_floating = false;
        Ok(())
    }

    /// Notes a `Next::Missed`.
    pub fn miss(&mut self, topic: usize, records: u64) -> Verdict {
        let name = short(&self.world.topics[topic].name);
        trace!("consume", "{name}: missed {records}");
        let doubts: Vec<_> =
            self.cursors[topic].iter_mut().filter_map(|cursor| cursor.doubt.as_mut()).collect();
        ensure!(
            !doubts.is_empty(),
            "truth: records of an intact topic are reported as missed",
            "{records} of {name}"
        );
        doubts.into_iter().for_each(|doubt| doubt.is_excused = true);
        Ok(())
    }

    /// Notes that the cluster has destroyed the end of a log.
    pub fn lose(
        &mut self,
        topic: usize,
        partition: usize,
        offsets: Range<usize>,
        cause: &'static str,
        is_detectable: bool,
    ) {
        let old_end = offsets.end.max(self.stale_offset(topic, partition));
        let cursor = &mut self.cursors[topic][partition];
        let was_excused =
            cursor.doubt.is_some_and(|doubt| doubt.is_excused && cursor.unread <= doubt.old_end);
        cursor.doubt = Some(Doubt { old_end, cause, is_excused: was_excused || !is_detectable });
        (cursor.unread, cursor.position) =
            (cursor.unread.min(offsets.start), cursor.position.min(offsets.start));
        cursor.rewinds += 1;
        cursor.is_floating = self.world.has(Feature::Newest);
    }

    /// Notes that the consumer may return to its committed offsets, or to its start.
    pub fn allow_restart(&mut self) {
        for cursor in self.cursors.iter_mut().flatten() {
            cursor.rewinds += 1;
            cursor.is_floating = self.world.has(Feature::Newest);
        }
    }
}
