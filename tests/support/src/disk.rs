//! A store in memory that outlives its device.

use embassy_futures::yield_now;
use kafka_edge::{Store, StoreError};
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;

/// A store that survives losses of power, except for entries that were not synchronized.
pub struct Disk {
    /// The number of calls until the power fails.
    pub power: Rc<Cell<u32>>,
    pub entries: Vec<Vec<u8>>,
    /// The number of entries that survive a loss of power.
    pub synced: usize,
    /// The number of syncs so far.
    pub syncs: usize,
    /// The number of entries that are removed when there is no room. After a loss of power, they are back.
    forgotten: usize,
    /// The number of entries for which there is room.
    pub room: usize,
    /// The size of the longest entry that it admits.
    pub longest: usize,

    pub values: BTreeMap<u8, Vec<u8>>,
}

#[derive(Debug)]
pub struct PowerLost;

/// The size of the longest entry and value.
const LONGEST: usize = 700;

impl Default for Disk {
    fn default() -> Self {
        Self {
            power: Rc::new(Cell::new(u32::MAX)),
            entries: Vec::new(),
            synced: 0,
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
    }

    /// Removes an entry, as damage does.
    pub fn remove(&mut self, index: usize) {
        self.entries.remove(index);
        self.synced -= usize::from(index < self.synced);
        self.forgotten -= usize::from(index < self.forgotten);
    }

    /// Returns what a device finds after a power cut: the values, and the synced entries.
    pub fn image(&self) -> Self {
        let mut image = Self::with_room(self.room);
        (image.entries, image.values) = (self.entries[..self.synced].to_vec(), self.values.clone());
        image.synced = self.synced;
        image
    }

    /// Removes the entries of the record with this value. Returns `true` if there was one.
    pub fn lose(&mut self, value: &str) -> bool {
        let has_value =
            |entry: &Vec<u8>| entry.windows(value.len()).any(|own| own == value.as_bytes());
        let count = self.entries.len();
        while let Some(index) = self.entries.iter().position(has_value) {
            self.remove(index);
        }
        self.entries.len() < count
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

    fn longest(&self) -> usize {
        self.longest
    }

    async fn push(
        &mut self,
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
        Ok(())
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        self.begin().await?;
        (self.synced, self.syncs) = (self.entries.len(), self.syncs + 1);
        Ok(())
    }

    async fn read(
        &mut self,
        mut each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), PowerLost> {
        self.begin().await?;
        let _ = self.entries[self.forgotten..].iter().try_for_each(|entry| each(entry));
        Ok(())
    }

    async fn forget(&mut self, count: usize) -> Result<(), PowerLost> {
        self.begin().await?;
        self.forgotten += count;
        Ok(())
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), PowerLost> {
        self.begin().await?;
        self.values.insert(key, value.to_vec());
        Ok(())
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, PowerLost> {
        self.begin().await?;
        let Some(saved) = self.values.get(&key) else { return Ok(0) };
        value[..saved.len()].copy_from_slice(saved);
        Ok(saved.len())
    }
}
