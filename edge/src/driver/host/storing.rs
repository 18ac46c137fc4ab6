//! The thread that keeps the store up to date.

use crate::base::wakers::Interest;
use crate::driver::host::threads::Shared;
use crate::driver::host::worker::Worker;
use crate::store::Store;
use crate::store::worker::{SharedClient, catch_up};
use embassy_futures::block_on;
use std::sync::Arc;
use std::time::{Duration, Instant};
use std::{io, thread};

/// The time after which a store is tried again if it has failed, or is full.
const RETRY: Duration = Duration::from_secs(1);

pub(super) fn spawn(
    shared: &Arc<Shared>,
    store: impl Store + Send + 'static,
    sync_interval: Duration,
) -> io::Result<()> {
    if !sync_interval.is_zero() {
        shared.with(|client| client.defer_intake());
    }
    let own = shared.clone();
    thread::Builder::new()
        .name("kafka-store".into())
        .spawn(move || serve(&own, store, sync_interval))?;
    // The thread does not end before the client is closed.
    shared.lock(|inner| inner.has_store = true);
    Ok(())
}

/// Runs rounds of the journal, and a last one after the client is closed.
fn serve(shared: &Shared, mut store: impl Store, sync_interval: Duration) {
    let (worker, mut released_at) = (Worker::new(shared), None);
    let time_left = |released_at: Option<Instant>| {
        released_at.map_or(Duration::ZERO, |time| sync_interval.saturating_sub(time.elapsed()))
    };
    loop {
        let is_last = shared.lock(|inner| {
            shared.tick(&mut inner.client);
            if inner.client.has_deferred_intake()
                && (inner.is_closed || time_left(released_at).is_zero())
            {
                inner.client.release_intake();
                released_at = Some(Instant::now());
            }
            inner.is_closed
        });
        let has_failed = !block_on(catch_up(&worker, &mut store));
        if is_last {
            break;
        }
        // After a failure, new records do not end the pause.
        let has_deferred = !has_failed && shared.with(|client| client.has_deferred_intake());
        let pause = if has_deferred { time_left(released_at).min(RETRY) } else { RETRY };
        shared.block(Interest::Store, pause, |inner| {
            let has_work = inner.client.has_store_work()
                || inner.client.has_deferred_intake() && !has_deferred;
            (inner.is_closed || !has_failed && has_work).then_some(())
        });
    }
    drop(store);
    shared.lock(|inner| {
        inner.has_store = false;
        inner.waiters.notify_all();
    });
}
