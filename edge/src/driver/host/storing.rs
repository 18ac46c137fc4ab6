//! The thread that keeps the store up to date.

use crate::base::wakers::Interest;
use crate::client::Client;
use crate::driver::host::threads::Shared;
use crate::driver::host::waiters::Urgency;
use crate::store::Store;
use crate::store::worker::{SharedClient, catch_up};
use embassy_futures::block_on;
use std::sync::Arc;
use std::time::Duration;
use std::{io, thread};

/// The time after which a store is tried again if it has failed, or is full.
const RETRY: Duration = Duration::from_secs(1);

pub(super) fn spawn(shared: &Arc<Shared>, store: impl Store + Send + 'static) -> io::Result<()> {
    let own = shared.clone();
    thread::Builder::new().name("kafka-store".into()).spawn(move || serve(&own, store))?;
    // The thread does not end before the client is closed.
    shared.lock(|inner| inner.has_store = true);
    Ok(())
}

/// Runs rounds of the journal, and a last one after the client is closed.
fn serve(shared: &Shared, mut store: impl Store) {
    loop {
        let is_last = shared.lock(|inner| {
            shared.tick(&mut inner.client);
            inner.is_closed
        });
        let has_failed = !block_on(catch_up(&Worker(shared), &mut store));
        if is_last {
            break;
        }
        // After a failure, new records do not end the pause.
        shared.block(Interest::Store, RETRY, |inner| {
            (inner.is_closed || !has_failed && inner.client.has_store_work()).then_some(())
        });
    }
    drop(store);
    shared.lock(|inner| {
        inner.has_store = false;
        inner.waiters.notify_all();
    });
}

/// The store's access to the client. It loads one record after another, so its events are routine.
struct Worker<'s>(&'s Shared);

impl SharedClient for Worker<'_> {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T {
        self.0.lock(|inner| {
            let value = f(&mut inner.client);
            inner.notify(Urgency::Routine);
            value
        })
    }
}
