//! Stopping the runner without dropping a call of the store.

use crate::rig::Rig;
use crate::site::Site;
use crate::stores::Tracked;
use crate::{OPTIONS, assert_values, numbered};
use embassy_futures::{block_on, yield_now};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_edge::{Connect, Memory, Record, Runner};
use kafka_sim::Stream;
use std::io;
use std::time::Duration;

/// Calls `run` with a stop after 0, 1, 2 and more polls, until the client gets all its work done before the stop.
fn stop_at_every_poll(
    run: impl Fn(&mut Runner<'_>, &Site, &mut Tracked, u32),
    is_done: fn(kafka_edge::Report) -> bool,
) {
    let values = numbered("a", 0..5);
    for polls in 0..1_000 {
        let (site, mut store) = (Site::new("a", &[("t", 1)]), Tracked::default());
        let mut memory: Memory<4_096> = Memory::new();
        let (kafka, mut runner) =
            kafka_edge::with_options(&mut memory, OPTIONS.linger(Duration::ZERO));
        for value in &values {
            kafka.try_send("t", Record::new(value.as_bytes())).unwrap();
        }
        run(&mut runner, &site, &mut store, polls);
        assert_eq!(store.unfinished, 0, "stopped after {polls} polls");
        let was_done = is_done(kafka.report());

        // The runner can continue, and so can the next start.
        block_on(runner.hold_until(&mut store, after(200)));
        assert_eq!(kafka.status().stored, 5);
        Rig::start(&site, store.image()).flush();
        assert_values(&site.values("t", ""), &values);
        if was_done {
            return;
        }
    }
    panic!("the client never gets its work done");
}

async fn after(polls: u32) {
    for _ in 0..polls {
        yield_now().await;
    }
}

#[test]
fn run_until_never_drops_a_store_call() {
    stop_at_every_poll(
        |runner, site, store, polls| block_on(runner.run_until(site, store, after(polls))),
        |report| report.delivered == 5,
    );
}

#[test]
fn hold_until_never_drops_a_store_call() {
    stop_at_every_poll(
        |runner, _, store, polls| block_on(runner.hold_until(store, after(polls))),
        |report| report.stored == 5,
    );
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
