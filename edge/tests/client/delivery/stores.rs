//! The stores of these tests.

use kafka_edge::{Cause, Store, StoreError, StoreInfo};
use std::cell::Cell;
use std::ops::ControlFlow;
use std::rc::Rc;
use test_support::disk::{Disk, PowerLost};

/// A [`Disk`] that counts its calls.
#[derive(Default)]
pub(crate) struct Tracked {
    pub(crate) disk: Disk,
    pub(crate) calls: Rc<Calls>,
    /// The number of polls that a read takes besides.
    pub(crate) read_delay: u32,
}

impl Tracked {
    pub(crate) fn new(room: usize) -> Self {
        Self { disk: Disk::with_room(room), ..Self::default() }
    }

    /// Returns what a device finds after a power cut.
    pub(crate) fn image(&self) -> Self {
        Self { disk: self.disk.image(), ..Self::default() }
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

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        self.disk.open_store().await
    }

    fn longest(&self) -> usize {
        self.disk.longest()
    }

    fn cause_of(&self, error: &PowerLost) -> Cause {
        self.disk.cause_of(error)
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        self.calls.track(self.disk.push_numbered(number, fill)).await
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        self.calls.track(self.disk.sync()).await
    }

    async fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), PowerLost> {
        self.calls.reads.set(self.calls.reads.get() + 1);
        for _ in 0..self.read_delay {
            embassy_futures::yield_now().await;
        }
        self.calls.track(self.disk.read_from(number, each)).await
    }

    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), PowerLost> {
        self.calls.track(self.disk.forget_before(number, is_needed)).await
    }

    async fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), PowerLost> {
        self.disk.compact_entries(is_needed).await
    }

    fn is_nearly_full(&self) -> bool {
        self.disk.is_nearly_full()
    }

    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> Result<usize, PowerLost> {
        self.disk.reserve_values(needed, wanted).await
    }

    async fn save_deferred(&mut self, key: u16, value: &[u8]) -> Result<(), StoreError<PowerLost>> {
        self.calls.track(self.disk.save_deferred(key, value)).await
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, PowerLost> {
        self.calls.track(self.disk.load_value(key, value)).await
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
