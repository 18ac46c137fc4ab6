//! The runner, whose network works and stops during the calls of the store.

use super::rig::{RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::Tracked;
use super::{OPTIONS, assert_values, numbered};
use embassy_futures::{block_on, yield_now};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::{Connect, Memory, Record, Runner, Status};
use kafka_sim::Stream;
use std::io;
use std::time::{Duration, Instant};

/// Calls `run` with a stop during the first store call, the second one, and so on, until the work `is_done` before the stop.
fn stop_during_every_call(
    run: impl Fn(&mut Runner<'_>, &Site, &mut Tracked, &dyn Fn() -> bool),
    is_done: fn(Status) -> bool,
) {
    let values = numbered("a", 0..5);
    for call in 1.. {
        let (site, mut store) = (Site::new("a", &[("t", 1)]), Tracked::default());
        let mut memory: Memory<4_096> = Memory::new();
        let (kafka, mut runner) =
            kafka_edge::with_options(&mut memory, OPTIONS.linger(Duration::ZERO));
        for value in &values {
            kafka.try_send("t", Record::new(value.as_bytes())).unwrap();
        }
        let calls = store.calls.clone();
        run(&mut runner, &site, &mut store, &|| {
            calls.begun.get() >= call || is_done(kafka.status())
        });
        assert_eq!(calls.finished, calls.begun, "stopped during call {call}");
        let was_last = calls.begun.get() < call;

        // The runner can continue, and so can the next start.
        block_on(runner.hold_until(&mut store, until(|| kafka.status().stored == 5)));
        Rig::start(&site, store.image()).flush();
        assert_values(&site.values("t", ""), &values);
        if was_last {
            return;
        }
    }
}

async fn until(condition: impl Fn() -> bool) {
    let start = Instant::now();
    while !condition() {
        assert!(start.elapsed() < Duration::from_secs(60), "the client is stuck");
        yield_now().await;
    }
}

#[test]
fn run_until_never_drops_a_store_call() {
    stop_during_every_call(
        |runner, site, store, stop| block_on(runner.run_until(site, store, until(stop))),
        |status| status.delivered == 5,
    );
}

#[test]
fn hold_until_never_drops_a_store_call() {
    stop_during_every_call(
        |runner, _, store, stop| block_on(runner.hold_until(store, until(stop))),
        |status| status.stored == 5,
    );
}

#[test]
fn a_cluster_that_is_replaced_while_the_store_loads_changes_no_count() {
    let [old, new] = ["a", "b"].map(|id| Site::new(id, &[("t", 1)]));
    let mut rig = Rig::start(&old, Tracked::default());
    rig.deliver("t", &numbered("a", 0..5));
    rig.send("t", &numbered("a", 5..8));
    rig.interrupt_batch(RESPONSE_LOST);

    let (mut store, mut memory) = (rig.store.image(), Memory::<4_096>::new());
    store.read_delay = 500;
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, OPTIONS);
    let calls = store.calls.clone();
    block_on(runner.run_until(&new, &mut store, async {
        until(|| calls.reads.get() > 0).await;
        kafka.try_send("t", Record::new(b"a00008")).unwrap();
        kafka.flush().await;
    }));
    assert_eq!((kafka.status().delivered, kafka.status().lost), (9, 0));
    assert_values(&new.values("t", ""), &numbered("a", 5..9));
}

#[test]
fn a_failing_store_is_retried_with_a_backoff() {
    let (mut store, mut memory) = (Tracked::default(), Memory::<4_096>::new());
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, OPTIONS);
    let (calls, power) = (store.calls.clone(), store.disk.power.clone());
    power.set(0);
    block_on(runner.hold_until(&mut store, async {
        for _ in 0..1_000 {
            yield_now().await;
        }
        assert!(calls.begun.get() < 100, "{:?}", calls.begun);
        power.set(u32::MAX);
        kafka.resumed().await;
    }));
}

/// A connection to a site, on which each read takes two polls.
pub(crate) struct Socket(Stream);

impl Connect for &Site {
    type Error = ErrorKind;
    type Connection<'a>
        = Socket
    where
        Self: 'a;

    async fn connect<'a>(&'a mut self, host: &'a str, port: u16) -> Result<Socket, ErrorKind> {
        self.cluster.connect(&format!("{host}:{port}")).map(Socket).map_err(|_| ErrorKind::Other)
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        yield_now().await;
        io::Read::read(&mut self.0, buffer)
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        io::Write::write(&mut self.0, bytes)
    }

    async fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
