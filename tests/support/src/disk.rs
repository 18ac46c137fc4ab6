//! A store in memory that outlives its device.

use embassy_futures::yield_now;
use kafka_edge::{Cause, Store, StoreError, StoreInfo};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;

/// A store that survives losses of power, except for entries that were not synchronized. It does not compact, and has few keys.
pub struct Disk {
    /// The number of calls until the power fails.
    pub power: Rc<Cell<u32>>,
    /// The entries, of which a damaged one is empty.
    pub entries: Vec<Vec<u8>>,
    /// The number of entries that survive a loss of power.
    pub synced: usize,
    /// The number after that of the newest entry, and after that of the newest synced one.
    pushed_end: u64,
    synced_end: u64,
    /// The number of syncs so far.
    pub syncs: usize,
    /// The number of entries that are removed when there is no room. After a loss of power, they are back.
    forgotten: usize,
    /// The number of entries for which there is room.
    pub room: usize,
    /// The size of the longest entry that it admits.
    pub longest: usize,

    pub values: BTreeMap<u16, Vec<u8>>,
}

#[derive(Debug)]
pub struct PowerLost;

/// The size of the longest entry and value.
const LONGEST: usize = 700;

/// The highest key. It is low, so that tests can use all keys.
const MAX_KEY: u16 = 511;

impl Default for Disk {
    fn default() -> Self {
        Self {
            power: Rc::new(Cell::new(u32::MAX)),
            entries: Vec::new(),
            synced: 0,
            pushed_end: 0,
            synced_end: 0,
            syncs: 0,
            forgotten: 0,
            room: 100,
            longest: LONGEST,
            values: BTreeMap::new(),
        }
    }
}

impl Disk {
    /// Returns a store with room for `room` entries.
    pub fn with_room(room: usize) -> Self {
        Self { room, ..Self::default() }
    }

    /// Loses what a loss of power takes away.
    pub fn restart(&mut self, random: &mut fastrand::Rng) {
        let synced = self.synced.min(self.entries.len());
        self.entries.truncate(random.usize(synced..=self.entries.len()));
        (self.synced, self.forgotten) = (self.entries.len(), 0);
        self.pushed_end = self.synced_end;
    }

    /// Returns what a device finds after a power cut: the values, and the synced entries.
    pub fn image(&self) -> Self {
        let mut image = Self::with_room(self.room);
        (image.entries, image.values) = (self.entries[..self.synced].to_vec(), self.values.clone());
        image.synced = self.synced;
        image.synced_end = self.synced_end;
        image
    }

    /// Damages the entries of the record with this value. Returns `true` if there was one.
    pub fn lose(&mut self, value: &str) -> bool {
        let has_value =
            |entry: &Vec<u8>| entry.windows(value.len()).any(|own| own == value.as_bytes());
        let is_found = self.entries.iter().any(has_value);
        self.entries.iter_mut().filter(|entry| has_value(entry)).for_each(Vec::clear);
        is_found
    }

    /// Begins a call. The client does other things before the call has an effect.
    async fn begin(&self) -> Result<(), PowerLost> {
        yield_now().await;
        self.power.set(self.power.get().checked_sub(1).ok_or(PowerLost)?);
        Ok(())
    }
}

impl Store for Disk {
    type Error = PowerLost;

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        let mut info = StoreInfo::new(self.synced_end);
        info.max_key = MAX_KEY;
        Ok(info)
    }

    fn longest(&self) -> usize {
        self.longest
    }

    fn cause_of(&self, _: &PowerLost) -> Cause {
        Cause::StoreFailed
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        self.begin().await?;
        if self.entries.len() == self.room {
            self.entries.drain(..self.forgotten);
            self.synced -= self.forgotten;
            self.forgotten = 0;
        }
        if self.entries.len() == self.room {
            return Err(StoreError::Full);
        }
        let mut entry = vec![0; LONGEST];
        let len = fill(&mut entry);
        entry.truncate(len);
        self.entries.push(entry);
        self.pushed_end = number + 1;
        Ok(())
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        self.begin().await?;
        (self.synced, self.syncs) = (self.entries.len(), self.syncs + 1);
        self.synced_end = self.synced_end.max(self.pushed_end);
        Ok(())
    }

    async fn read_from(
        &mut self,
        _: u64,
        mut each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), PowerLost> {
        self.begin().await?;
        let _ = self.entries[self.forgotten..].iter().try_for_each(|entry| each(entry));
        Ok(())
    }

    async fn forget_before(
        &mut self,
        _: u64,
        mut is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), PowerLost> {
        self.begin().await?;
        let kept = &self.entries[self.forgotten..];
        self.forgotten += kept.iter().take_while(|entry| !is_needed(entry)).count();
        Ok(())
    }

    async fn compact_entries(&mut self, _: impl FnMut(&[u8]) -> bool) -> Result<(), PowerLost> {
        Ok(())
    }

    fn is_nearly_full(&self) -> bool {
        false
    }

    async fn reserve_values(&mut self, _: usize, _: usize) -> Result<usize, PowerLost> {
        Ok(usize::MAX)
    }

    async fn save_deferred(&mut self, key: u16, value: &[u8]) -> Result<(), StoreError<PowerLost>> {
        self.begin().await?;
        assert!(key <= MAX_KEY);
        self.values.insert(key, value.to_vec());
        Ok(())
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, PowerLost> {
        self.begin().await?;
        let Some(saved) = self.values.get(&key) else { return Ok(0) };
        value[..saved.len()].copy_from_slice(saved);
        Ok(saved.len())
    }
}
