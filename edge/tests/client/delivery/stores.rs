//! The stores of these tests.

use kafka_edge::{Cause, Store, StoreError, StoreInfo};
use std::cell::Cell;
use std::ops::ControlFlow;
use std::rc::Rc;
use test_support::disk::{Disk, PowerLost};

/// A [`Disk`] that counts its calls, and can report [`StoreInfo::synced_end`].
#[derive(Default)]
pub(crate) struct Tracked {
    pub(crate) disk: Disk,
    pub(crate) calls: Rc<Calls>,
    /// The number of polls that a read takes besides.
    pub(crate) read_delay: u32,
    pushed_end: u64,
    /// `None` for a store that does not know the numbers of its entries.
    synced_end: Option<u64>,
}

impl Tracked {
    pub(crate) fn new(room: usize, reports_end: bool) -> Self {
        Self {
            disk: Disk::with_room(room),
            synced_end: reports_end.then_some(0),
            ..Self::default()
        }
    }

    /// Returns what a device finds after a power cut.
    pub(crate) fn image(&self) -> Self {
        Self { disk: self.disk.image(), synced_end: self.synced_end, ..Self::default() }
    }

    /// Cuts the power, which a random number of unsynced entries survive.
    pub(crate) fn restart(&mut self, random: &mut fastrand::Rng) {
        self.disk.restart(random);
        self.pushed_end = 0;
    }
}

#[derive(Default)]
pub(crate) struct Calls {
    pub(crate) begun: Cell<u32>,
    pub(crate) finished: Cell<u32>,
    pub(crate) reads: Cell<u32>,
}

impl Calls {
    async fn track<T>(&self, call: impl Future<Output = T>) -> T {
        self.begun.set(self.begun.get() + 1);
        let result = call.await;
        self.finished.set(self.finished.get() + 1);
        result
    }
}

impl Store for Tracked {
    type Error = PowerLost;

    fn longest(&self) -> usize {
        self.disk.longest()
    }

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        let mut info = StoreInfo::default();
        info.synced_end = self.synced_end.unwrap_or(0);
        Ok(info)
    }

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        self.calls.track(self.disk.push(fill)).await
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        self.push(fill).await?;
        self.pushed_end = number + 1;
        Ok(())
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        self.calls.track(self.disk.sync()).await?;
        self.synced_end = self.synced_end.map(|end| end.max(self.pushed_end));
        Ok(())
    }

    async fn read(&mut self, each: impl FnMut(&[u8]) -> ControlFlow<()>) -> Result<(), PowerLost> {
        self.calls.reads.set(self.calls.reads.get() + 1);
        for _ in 0..self.read_delay {
            embassy_futures::yield_now().await;
        }
        self.calls.track(self.disk.read(each)).await
    }

    async fn forget(&mut self, count: usize) -> Result<(), PowerLost> {
        self.calls.track(self.disk.forget(count)).await
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), PowerLost> {
        self.calls.track(self.disk.save(key, value)).await
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, PowerLost> {
        self.calls.track(self.disk.load(key, value)).await
    }
}

/// Calls `run` with copies of `disk` whose power lasts for 0, 1, 2 and more calls, until it returns with power left.
pub(crate) fn cut_at_every_call(disk: &Disk, mut run: impl FnMut(Disk)) {
    for calls in 0.. {
        println!("power for {calls} calls");
        let disk = disk.image();
        let power = disk.power.clone();
        power.set(calls);
        run(disk);
        if power.get() > 0 {
            return;
        }
    }
}
