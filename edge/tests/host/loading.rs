//! Records that are sent while the store is still loading.

use crate::broker::Broker;
use kafka_edge::host::Client;
use kafka_edge::{Cause, FileStore, Options, Outcome, Record, Store, StoreError, StoreInfo};
use std::io;
use std::ops::ControlFlow;
use std::sync::mpsc;
use std::time::Duration;

/// A store that opens once the sender of its channel is dropped.
struct Slow(FileStore, mpsc::Receiver<()>);

impl Store for Slow {
    type Error = io::Error;

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        let _ = self.1.recv();
        self.0.open_store().await
    }

    fn longest(&self) -> usize {
        self.0.longest()
    }

    fn cause_of(&self, error: &io::Error) -> Cause {
        self.0.cause_of(error)
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<io::Error>> {
        self.0.push_numbered(number, fill).await
    }

    async fn sync(&mut self) -> Result<(), io::Error> {
        self.0.sync().await
    }

    async fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), io::Error> {
        self.0.read_from(number, each).await
    }

    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), io::Error> {
        self.0.forget_before(number, is_needed).await
    }

    async fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), io::Error> {
        self.0.compact_entries(is_needed).await
    }

    fn is_nearly_full(&self) -> bool {
        self.0.is_nearly_full()
    }

    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> Result<usize, io::Error> {
        self.0.reserve_values(needed, wanted).await
    }

    async fn save_deferred(&mut self, key: u16, value: &[u8]) -> Result<(), StoreError<io::Error>> {
        self.0.save_deferred(key, value).await
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, io::Error> {
        self.0.load_value(key, value).await
    }
}

#[test]
fn a_record_is_neither_stored_nor_delivered_before_the_store_has_loaded() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    let (gate, opened) = mpsc::channel();
    let store = Slow(FileStore::open(directory.path().join("store")).unwrap(), opened);
    let kafka = Client::builder(Options::new(&broker.address)).store(store).start();
    let tickets =
        ["a", "b"].map(|value| kafka.send("readings", Record::new(value.as_bytes())).unwrap());
    let early = tickets.map(|ticket| {
        (
            kafka.is_stored(ticket),
            kafka.stored_timeout(ticket, Duration::ZERO),
            kafka.outcome_timeout(ticket, Duration::ZERO),
        )
    });
    drop(gate);
    assert_eq!(early, [(false, false, None); 2]);
    assert_eq!(tickets.map(|ticket| kafka.outcome(ticket)), [Outcome::Delivered; 2]);
    assert_eq!(kafka.status().delivered, 2);
}
