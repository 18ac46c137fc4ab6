//! What the status says about TLS that the program does itself, or leaves out.

use super::*;
use embedded_io_async::ErrorKind;
use kafka_edge::{Line, Start, Steps, TlsFault};

/// Returns the causes after a client has begun to connect, and `act` has played the network.
fn causes_after(act: impl FnOnce(&mut Steps<'_>)) -> Vec<Cause> {
    let mut memory: Memory<4096> = Memory::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, OPTIONS);
    let mut steps = runner.into_steps();
    kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    while !matches!(steps.poll(SECOND, &[], &mut [0; 256]).line, Line::Open { .. }) {}
    act(&mut steps);
    kafka.problems().map(|problem| problem.cause()).collect()
}

fn causes_after_reply(reply: &[u8], chunk_len: usize) -> Vec<Cause> {
    causes_after(|steps| {
        steps.connected(SECOND, true);
        assert_ne!(steps.poll(SECOND, &[], &mut [0; 256]).write, 0);
        for chunk in reply.chunks(chunk_len) {
            if steps.poll(SECOND, chunk, &mut [0; 256]).line == Line::Close {
                return;
            }
        }
        steps.connected(SECOND, false);
    })
}

#[test]
fn an_alert_in_place_of_a_response_means_that_the_port_expects_tls() {
    let alert = b"\x15\x03\x03\0\x02\x02\x50";
    for chunk_len in 1..=14 {
        assert_eq!(causes_after_reply(alert, chunk_len), [Cause::TlsExpected]);
        assert_eq!(causes_after_reply(&alert.repeat(2), chunk_len), [Cause::TlsExpected]);
        assert_eq!(causes_after_reply(b"HTTP/1.1 400", chunk_len), [Cause::Disconnected]);
    }
}

#[test]
fn a_program_in_steps_reports_the_faults_of_its_tls() {
    let cause = Cause::Tls(TlsFault::UnknownCa, ErrorKind::InvalidData);
    assert_eq!(causes_after(|steps| steps.failed(SECOND, cause)), [cause]);
    let after_opening = causes_after(|steps| {
        steps.connected(SECOND, true);
        steps.failed(SECOND, cause);
        steps.failed(SECOND, Cause::TimedOut);
    });
    assert_eq!(after_opening, [cause]);
}

#[test]
fn the_right_time_ends_the_backoff_after_a_fault_of_dates() {
    const TODAY: i64 = 1_800_000_000_000;
    for (before, fault, retries) in [
        (None, TlsFault::TimeUnknown, true),
        (Some(TODAY / 1_000), TlsFault::Expired, true),
        // A program may set the time in each round of its loop.
        (Some(TODAY - 500), TlsFault::Expired, false),
        (None, TlsFault::UnknownCa, false),
    ] {
        causes_after(|steps| {
            before.inspect(|time| steps.set_time(SECOND, *time));
            steps.failed(SECOND, Cause::Tls(fault, ErrorKind::InvalidData));
            assert_eq!(steps.poll(SECOND, &[], &mut [0; 256]).line, Line::Keep);
            steps.set_time(SECOND, TODAY);
            let line = steps.poll(SECOND, &[], &mut [0; 256]).line;
            assert_eq!(matches!(line, Line::Open { .. }), retries, "{before:?}, {fault:?}");
        });
    }
}

/// Returns the number of connections that a device opens for 11 readings, one every 30 seconds, while it listens for commands.
/// Each reading has to arrive within `latency`.
fn connections_for_readings(options: Options<'_>, is_encrypted: bool, latency: Duration) -> u32 {
    let cluster = cluster(1);
    ["commands", "readings"].iter().for_each(|topic| cluster.create_topic(topic, 1));
    let mut rig = Rig::new(&cluster, options);
    rig.device.steps.set_encrypted(is_encrypted);
    let mut commands = rig.device.kafka.subscribe("commands", Start::Oldest).unwrap();
    rig.work(2 * SECOND);
    for _ in 0..11 {
        let next_at = cluster.now() + 30 * SECOND;
        rig.send("readings", "20.5");
        rig.flush(latency);
        rig.work(4 * SECOND);
        append(&cluster, "commands", "open");
        assert_eq!(rig.read(&mut commands, 1, SECOND), ["open"]);
        rig.work(next_at - cluster.now());
    }
    assert_eq!(rig.causes(), []);
    rig.device.opened
}

#[test]
fn an_encrypted_connection_is_not_closed_to_end_a_fetch_of_the_default_time() {
    assert_eq!(connections_for_readings(OPTIONS, true, 11 * SECOND), 1);
    assert_eq!(connections_for_readings(OPTIONS.fetch_max_wait(7 * SECOND), true, 8 * SECOND), 1);
}

#[test]
fn a_reading_waits_neither_for_a_longer_fetch_nor_on_a_plaintext_connection() {
    assert!(connections_for_readings(OPTIONS.fetch_max_wait(MINUTE), true, 2 * SECOND) > 5);
    assert!(connections_for_readings(OPTIONS, false, 2 * SECOND) > 5);
}
