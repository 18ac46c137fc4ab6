//! A store in memory that outlives its device.

use super::{Store, StoreError};
use embassy_futures::yield_now;
use std::cell::Cell;
use std::collections::BTreeMap;
use std::ops::ControlFlow;
use std::rc::Rc;
use std::vec;
use std::vec::Vec;

/// A store that survives losses of power, except for entries that were not synchronized.
pub(crate) struct Disk {
    /// The number of calls until the power fails.
    pub(crate) power: Rc<Cell<u32>>,
    pub(crate) entries: Vec<Vec<u8>>,
    /// The number of entries that survive a loss of power.
    pub(crate) synced: usize,
    /// The number of syncs so far.
    pub(crate) syncs: usize,
    /// The number of entries that are removed when there is no room. After a loss of power, they are back.
    forgotten: usize,
    /// The number of entries for which there is room.
    pub(crate) room: usize,
    /// The size of the longest entry that it admits.
    pub(crate) longest: usize,

    pub(crate) values: BTreeMap<u8, Vec<u8>>,
}

#[derive(Debug)]
pub(crate) struct PowerLost;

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
    /// Loses what a loss of power takes away.
    pub(crate) fn restart(&mut self, random: &mut fastrand::Rng) {
        let synced = self.synced.min(self.entries.len());
        self.entries.truncate(random.usize(synced..=self.entries.len()));
        (self.synced, self.forgotten) = (self.entries.len(), 0);
    }

    /// Removes an entry, as damage does.
    #[allow(dead_code, reason = "most tests damage nothing")]
    pub(crate) fn remove(&mut self, index: usize) {
        self.entries.remove(index);
        self.synced -= usize::from(index < self.synced);
        self.forgotten -= usize::from(index < self.forgotten);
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
