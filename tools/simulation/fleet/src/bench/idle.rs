//! A day of a device that stays up, consumes an idle partition and also produces. It runs on `kafka-sim`, in virtual time.

use crate::bench::table::{Table, Target};
use crate::device::flash::{Flash, PAGES};
use crate::device::{DAY, MINUTE, reading};
use embassy_futures::block_on;
use kafka_edge::{Event, Line, Memory, Options, Record, Start};
use kafka_sim::{Cluster, Settings};
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;

const READINGS: u32 = 144;

pub(super) fn measure(table: &mut Table) {
    let default = Options::new("localhost:9092");
    let long_poll = default.fetch_max_wait(5 * MINUTE);
    for (name, options, limit) in
        [("by default", default, 2_000_000), ("with a long poll of 5 minutes", long_poll, 100_000)]
    {
        let idle = day(options, 0);
        table.figure(
            &format!("idle consumer {name}: bytes a day (simulated)"),
            idle,
            Target::AtMost(limit),
        );
        let each = day(options, READINGS).saturating_sub(idle) / READINGS as usize;
        table.figure("the same: further bytes for each reading (simulated)", each, Target::None);
    }
}

/// Returns the bytes of a day that begins with a reading, has `readings` more, and ends with a command.
fn day(options: Options<'_>, readings: u32) -> usize {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 1);
    cluster.create_topic("commands", 1);
    let (mut memory, flash) = (Memory::<4096>::new(), <Flash>::blank(PAGES));
    let (kafka, runner) = kafka_edge::with_options(&mut memory, options);
    let (mut steps, store) = (runner.into_steps(), &mut flash.boot());
    steps.set_time(cluster.now(), cluster.timestamp());
    let mut commands = kafka.subscribe("commands", Start::Oldest).expect("has a slot");
    let (mut stream, mut unread, mut bytes, mut sent) = (None, Vec::new(), 0, 0);
    let mut is_over = false;
    loop {
        let (now, mut buffer) = (cluster.now(), [0; 4096]);
        let due = Duration::from_secs((DAY * sent / (readings + 1)).as_secs());
        if now >= due && sent <= readings {
            let value = reading(0, sent as usize);
            kafka.try_send("readings", Record::new(value.as_bytes())).expect("has room");
            sent += 1;
            continue;
        } else if now >= DAY && !std::mem::replace(&mut is_over, true) {
            cluster.append("commands", 0, None, b"stop");
        }
        block_on(steps.keep(store));
        while let Some(event) = commands.try_poll(&mut buffer) {
            let Event::Record(_) = event else { continue };
            assert_eq!(cluster.end_offset("readings", 0), i64::from(readings) + 1);
            return bytes;
        }
        assert!(now < DAY + MINUTE, "the command does not arrive: {}", kafka.status());
        let step = steps.poll(now, &unread, &mut buffer);
        unread.drain(..step.read);
        let pause =
            step.wake.min(if is_over { now + MINUTE / 60 } else { due }).saturating_sub(now);
        let pause = if step.read + step.write > 0 { Duration::ZERO } else { pause };
        match (step.line, &mut stream) {
            (Line::Open { host, port }, _) => {
                (stream, unread) = (cluster.connect(&format!("{host}:{port}")).ok(), Vec::new());
                steps.connected(now, stream.is_some());
            }
            (Line::Close, _) => (stream, unread) = (None, Vec::new()),
            (Line::Keep, None) => cluster.advance(pause),
            (Line::Keep, Some(open)) => {
                bytes += step.write;
                open.set_read_timeout(pause);
                match open.write_all(&buffer[..step.write]).and_then(|()| open.read(&mut buffer)) {
                    Ok(len @ 1..) => {
                        bytes += len;
                        unread.extend_from_slice(&buffer[..len]);
                    }
                    Err(error) if error.kind() == ErrorKind::TimedOut => {}
                    _ => {
                        stream = None;
                        steps.connected(cluster.now(), false);
                    }
                }
            }
        }
    }
}
