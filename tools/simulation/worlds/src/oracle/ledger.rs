//! Truth about produced records, for any client: what it has taken, and contents, duplicates, order and partitions in the log.

use crate::clock::{self, MINUTE};
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::Work;
use crate::oracle::progress::MAX_CONNECT_TIMEOUT;
use crate::trace::trace;
use crate::world::World;
use kafka_sim::Record;
use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

/// A timestamp in 2100, which Kafka 4.4 refuses.
pub const FUTURE: i64 = 4_102_444_800_000;

/// Java's `metadata.max.age.ms`.
pub const METADATA_AGE: Duration = Duration::from_secs(300);

/// The bytes that a record of another producer takes besides its value: its batch's header, and an entry in the list of producers.
const FOREIGN_OVERHEAD: usize = 110;

pub struct Ledger<'w> {
    world: &'w World,
    /// In the order in which the client took them.
    entries: Vec<Entry>,
    /// The index in `entries` of each id.
    indexes: BTreeMap<usize, usize>,
    /// The newest id of each topic, partition and route.
    newest: BTreeMap<(usize, usize, Route), usize>,
    /// Each topic's numbers of partitions, and the last time at which it had them.
    sizes: Vec<BTreeMap<usize, Duration>>,
    /// The last time at which each topic shrank after an earlier change of its size. That can merge the partitions of a key.
    merged_at: Vec<Option<Duration>>,
    /// Each topic's last number of partitions.
    last_sizes: Vec<usize>,
    /// The partition of each topic to which a record was written last.
    last_written: Vec<Option<usize>>,
    /// For each topic, the number of entries at the last time that a sensor took its backlog there.
    redirected: Vec<usize>,
    /// For each topic, `true` if it was forbidden or deleted at some time.
    unavailable: Vec<bool>,
    /// `true` if the client has reported that a broker may have taken a batch out of turn.
    may_reorder: bool,
    /// The number of bits that have flipped in the store.
    flips: u64,
    work: Work,
}

/// A record that the client has taken.
pub struct Entry {
    pub draft: Draft,
    pub taken_at: Duration,
    pub is_oversized: bool,
    /// `true` if a broker may reject the record's timestamp, or its lack of a key.
    pub is_invalid: bool,
    /// `true` if the client has evicted the record, since its topic was forbidden or missing.
    pub is_evicted: bool,
    /// `true` if a bit may have flipped in the stored record.
    pub is_damaged: bool,
    /// `true` if a sensor has dropped the record, and may have counted it as uncertain.
    is_dropped_in_doubt: bool,
    /// `true` if the record has reached the log after a later one, once it was dropped.
    is_late: bool,
    /// `true` if the client may know only the number of partitions that its store has from before a restart.
    may_go_ahead: bool,
    /// `true` if a power cut has taken the record from the client.
    pub is_forgotten: bool,
    /// `true` if the log has ever had the record.
    pub was_written: bool,
    /// `true` if the newest copy is at an offset that an unclean election has freed.
    has_reused_offset: bool,
    /// The number of copies in the log now.
    copies: usize,
}

impl Entry {
    /// Returns `true` if the cluster may refuse the record.
    pub fn is_refusable(&self) -> bool {
        self.is_oversized || self.is_invalid || self.is_evicted
    }
}

/// A record of the program. Its value begins with `#`, the id and `-`.
pub struct Draft {
    pub id: usize,
    pub topic: usize,
    pub route: Route,
    pub value: String,
    /// The timestamp, if the program sets it.
    pub timestamp: Option<i64>,
}

#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Route {
    Any,
    Key(String),
    Partition(usize),
    /// A key, and a partition that need not be Java's.
    Pinned(String, usize),
}

impl Route {
    pub fn key(&self) -> Option<&[u8]> {
        if let Self::Key(key) | Self::Pinned(key, _) = self { Some(key.as_bytes()) } else { None }
    }

    /// Returns the partition that Java chooses among `count`, unless any will do.
    pub fn partition(&self, count: usize) -> Option<usize> {
        match self {
            Self::Any => None,
            Self::Key(key) => {
                Some((murmur2::murmur2(key.as_bytes(), 0x9747_b28c) as usize & 0x7fff_ffff) % count)
            }
            Self::Partition(index) | Self::Pinned(_, index) => Some(*index),
        }
    }
}

impl<'w> Ledger<'w> {
    pub fn new(world: &'w World) -> Self {
        Self {
            world,
            entries: Vec::new(),
            indexes: BTreeMap::new(),
            newest: BTreeMap::new(),
            sizes: vec![BTreeMap::new(); world.topics.len()],
            merged_at: vec![None; world.topics.len()],
            last_sizes: vec![0; world.topics.len()],
            last_written: vec![None; world.topics.len()],
            redirected: vec![0; world.topics.len()],
            unavailable: vec![false; world.topics.len()],
            may_reorder: false,
            flips: 0,
            work: Work::default(),
        }
    }

    pub fn entries(&self) -> &[Entry] {
        &self.entries
    }

    pub fn work(&self) -> Work {
        self.work
    }

    pub fn note_size(&mut self, topic: usize, partitions: usize) {
        if partitions > 0 {
            if partitions < std::mem::replace(&mut self.last_sizes[topic], partitions)
                && self.sizes[topic].len() > 1
            {
                self.merged_at[topic] = Some(clock::now());
            }
            self.sizes[topic].insert(partitions, clock::now());
        }
    }

    /// Notes a record that is complete without being in the log.
    pub fn note_refusal(&mut self, bytes: usize) {
        self.work.add(bytes);
    }

    pub fn note_unavailable(&mut self, topic: usize) {
        self.unavailable[topic] = true;
    }

    /// Returns `true` if the client may evict an entry (docs/clients/reference.md#missing-and-forbidden-topics).
    pub fn was_unavailable(&self, index: usize) -> bool {
        self.unavailable[self.entries[index].draft.topic]
    }

    pub fn note_eviction(&mut self, index: usize) {
        self.entries[index].is_evicted = true;
    }

    pub fn allow_reordering(&mut self) {
        self.may_reorder = true;
    }

    /// Notes that the client has taken a record.
    pub fn take(&mut self, draft: Draft, may_go_ahead: bool) {
        let topic = &self.world.topics[draft.topic];
        self.indexes.insert(draft.id, self.entries.len());
        self.entries.push(Entry {
            is_oversized: topic.max_message_bytes.is_some_and(|limit| draft.value.len() > limit),
            is_invalid: draft.timestamp == Some(FUTURE)
                || topic.is_compacted && draft.route.key().is_none(),
            is_evicted: false,
            is_damaged: false,
            is_dropped_in_doubt: false,
            is_late: false,
            draft,
            taken_at: clock::now(),
            may_go_ahead,
            is_forgotten: false,
            was_written: false,
            has_reused_offset: false,
            copies: 0,
        });
    }

    /// Notes that a bit has flipped in the store, and the records that it may have hit.
    pub fn damage(&mut self, is_hit: impl Fn(&Draft) -> bool) {
        self.flips += 1;
        for entry in self.entries.iter_mut().filter(|entry| is_hit(&entry.draft)) {
            trace!("oracle", "#{} may be damaged", entry.draft.id);
            entry.is_damaged = true;
        }
    }

    /// Notes that a sensor has dropped these entries, which may have been in a batch in doubt.
    pub fn drop_in_doubt(&mut self, indexes: Range<usize>) {
        let entries = self.entries.iter_mut().take(indexes.end).skip(indexes.start);
        entries.for_each(|entry| entry.is_dropped_in_doubt = true);
    }

    pub fn flips(&self) -> u64 {
        self.flips
    }

    /// Notes that the records so far may go to `topic`.
    pub fn redirect(&mut self, topic: usize) {
        self.redirected[topic] = self.entries.len();
    }

    /// Notes that only the first `count` records that are not forgotten yet have survived a power cut.
    pub fn keep(&mut self, count: usize) {
        let kept = self.entries.iter_mut().filter(|entry| !entry.is_forgotten);
        kept.skip(count).for_each(|entry| entry.is_forgotten = true);
    }

    pub fn index_of(&self, record: &Record) -> Option<usize> {
        let (id, _) = str::from_utf8(&record.value).ok()?.strip_prefix('#')?.split_once('-')?;
        self.indexes.get(&id.parse().ok()?).copied()
    }

    /// Checks a record that has appeared in a log.
    pub fn find(&mut self, topic: usize, partition: usize, record: &Record) -> Verdict {
        let Some(index) = self.index_of(record) else {
            ensure!(
                record.value.starts_with(b"o"),
                "truth: the log has a record that nobody sent",
                "{record:?}"
            );
            if self.world.topics[topic].is_produced {
                self.work.foreign_bytes += record.value.len() + FOREIGN_OVERHEAD;
            }
            return Ok(());
        };
        self.check_partition(&self.entries[index], topic, partition)?;
        self.last_written[topic] = Some(partition);
        let entry = &mut self.entries[index];
        let Draft { id, route, value, timestamp, .. } = &entry.draft;
        let is_redirected = index < self.redirected[topic];
        // A sensor replaces some timestamps, which `Timestamps` checks.
        let is_same = (topic == entry.draft.topic || is_redirected)
            && record.value == value.as_bytes()
            && record.key.as_deref() == route.key()
            && (self.world.sensor.is_some() || timestamp.is_none_or(|own| own == record.timestamp));
        ensure!(is_same, "truth: a record has changed", "#{id} in topic {topic}: {record:?}");
        entry.copies += 1;
        if std::mem::replace(&mut entry.was_written, true) {
            trace!("oracle", "#{id} is written again, at {partition}@{}", record.offset);
            // docs/clients/delivery.md#what-can-go-undetected: after an unclean election, a search can begin after its batch.
            if std::mem::take(&mut entry.has_reused_offset) && self.world.sensor.is_some() {
                entry.copies = entry.copies.saturating_sub(1).max(1);
            }
            return Ok(());
        }
        self.work.add(value.len());
        let newest = self.newest.entry((topic, partition, route.clone())).or_default();
        // docs/clients/delivery.md#a-batch-in-doubt: a sensor gives up a batch in doubt if one of its records is damaged or dropped, and counts
        // it as uncertain. The old request can still arrive, after a truncation has made the broker forget the sensor's newer epoch.
        let is_abandoned =
            entry.is_damaged && self.world.sensor.is_some() || entry.is_dropped_in_doubt;
        entry.is_late = entry.is_dropped_in_doubt && *id < *newest;
        // A request from before a power cut can arrive late. A broker that has lost the producer's records can take a batch out of
        // turn, which the client then reports and sends again.
        let is_ordered = *route != Route::Any
            && !entry.is_forgotten
            && Some(entry.taken_at) > self.merged_at[topic]
            && !(self.world.destroys_records() && (self.may_reorder || is_abandoned));
        ensure!(
            !is_ordered || *id >= *newest,
            "order: a record was overtaken",
            "#{id} after #{newest}, {route:?}"
        );
        *newest = (*newest).max(*id);
        Ok(())
    }

    fn check_partition(&self, entry: &Entry, topic: usize, partition: usize) -> Verdict {
        let Draft { id, route, .. } = &entry.draft;
        let is_right = match route {
            Route::Any => true,
            Route::Partition(index) | Route::Pinned(_, index) => *index == partition,
            Route::Key(_) => {
                // docs/clients/reference.md#metadata-age: the client does not know the time while it waits for a silent address.
                let silence = MAX_CONNECT_TIMEOUT * u32::from(self.world.has(Feature::Blackhole));
                let age = METADATA_AGE + MINUTE.max(silence) + 10 * self.world.link.round_trip;
                let newest = self.sizes[topic].values().max();
                // docs/clients/reference.md#metadata-age: only records for the only partition in use go ahead of the refresh.
                let is_in_use = self.last_written[topic].is_none_or(|last| last == partition);
                let goes_ahead = entry.may_go_ahead && (is_in_use || self.world.sensor.is_some());
                let sizes = self.sizes[topic].iter().filter(|(_, until)| {
                    Some(*until) == newest || goes_ahead || **until + age > entry.taken_at
                });
                // If a topic shrinks, records that have a partition keep it, modulo the new size.
                let is_folded =
                    |java: usize| self.sizes[topic].keys().any(|size| java % size == partition);
                sizes.filter_map(|(size, _)| route.partition(*size)).any(|java| {
                    java == partition || self.world.destroys_records() && is_folded(java)
                })
            }
        };
        ensure!(
            is_right,
            "truth: a record is not on Java's partition",
            "#{id}, {route:?}, sent at {:.0?}, is on {partition}",
            entry.taken_at
        );
        Ok(())
    }

    /// Checks that a record without its own timestamp has the time of an attempt to send it. `now` is the Unix time in milliseconds.
    pub fn check_timestamp(&self, record: &Record, now: i64) -> Verdict {
        let entry = self.index_of(record).map(|index| &self.entries[index]);
        let Some(entry) = entry.filter(|entry| entry.draft.timestamp.is_none()) else {
            return Ok(());
        };
        // Clocks count whole milliseconds.
        let attempts = now - (clock::now() - entry.taken_at).as_millis() as i64 - 2..=now + 2;
        let expected = if self.world.lacks_time() { -1..=-1 } else { attempts };
        ensure!(
            expected.contains(&record.timestamp),
            "truth: a record has a wrong timestamp",
            "#{} has {}, not {expected:?}",
            entry.draft.id,
            record.timestamp
        );
        Ok(())
    }

    pub fn note_reused_offset(&mut self, record: &Record) {
        if let Some(index) = self.index_of(record) {
            self.entries[index].has_reused_offset = true;
        }
    }

    pub fn destroy(&mut self, record: &Record) {
        if let Some(index) = self.index_of(record) {
            self.entries[index].copies = self.entries[index].copies.saturating_sub(1);
        }
    }

    /// Counts the records that are part of the client's counts.
    pub fn count(&self, is_counted: impl Fn(&Entry) -> bool) -> u64 {
        self.entries.iter().filter(|entry| !entry.is_forgotten && is_counted(entry)).count() as u64
    }

    /// Returns the number of combinations of topic, partition and route that records have taken.
    pub fn routes(&self) -> usize {
        self.newest.len()
    }

    /// Returns the topic and the partition of the newest record that was written.
    pub fn last_partition(&self) -> Option<(usize, usize)> {
        let newest = self.newest.iter().max_by_key(|(_, id)| **id);
        newest.map(|((topic, partition, _), _)| (*topic, *partition))
    }

    /// Returns the ids of the records that the log has more than once.
    pub fn duplicates(&self) -> Vec<usize> {
        self.entries.iter().filter(|entry| entry.copies > 1).map(|entry| entry.draft.id).collect()
    }

    /// Checks that the client counts each duplicate as uncertain, and each dropped record that has arrived late.
    pub fn check_duplicates(&self, uncertain: u64) -> Verdict {
        ensure!(
            self.count(|entry| entry.copies > 1 || entry.is_late) <= uncertain,
            "duplicates: more than are counted as uncertain",
            "{uncertain} for {:?}",
            self.duplicates()
        );
        Ok(())
    }
}
