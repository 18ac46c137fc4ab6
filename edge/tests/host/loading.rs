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
        Ok(StoreInfo::default())
    }

    fn longest(&self) -> usize {
        self.0.longest()
    }

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<io::Error>> {
        self.0.push(fill).await
    }

    async fn sync(&mut self) -> io::Result<()> {
        self.0.sync().await
    }

    async fn read(&mut self, each: impl FnMut(&[u8]) -> ControlFlow<()>) -> io::Result<()> {
        self.0.read(each).await
    }

    async fn forget(&mut self, count: usize) -> io::Result<()> {
        self.0.forget(count).await
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> io::Result<()> {
        self.0.save(key, value).await
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> io::Result<usize> {
        self.0.load(key, value).await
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
