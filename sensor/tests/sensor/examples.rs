//! The examples, as processes.

#[path = "../../examples/support/flash.rs"]
mod file;

use crate::rig::*;
use kafka_sensor::Sensor;
use kafka_sim::Settings;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpListener;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

fn read_frame(from: &mut impl Read) -> Option<Vec<u8>> {
    let mut size = [0; 4];
    from.read_exact(&mut size).ok()?;
    let mut body = vec![0; u32::from_be_bytes(size) as usize];
    from.read_exact(&mut body).ok()?;
    Some([&size[..], &body].concat())
}

/// Runs examples in turn, each with its name as the reading. Returns the number that have succeeded, and the log.
fn run(names: &[&str], flash: &Path) -> (usize, Vec<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let (port, address) =
        (listener.local_addr().unwrap().port(), listener.local_addr().unwrap().to_string());
    let begins_at = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as i64;
    let cluster = cluster_with(Settings {
        brokers: 1,
        host: "127.0.0.1".into(),
        port,
        begins_at,
        ..Settings::default()
    });
    let mut successes = 0;

    for name in names {
        // `cargo test` without names of tests also builds the examples.
        let path = std::env::current_exe()
            .unwrap()
            .ancestors()
            .nth(2)
            .unwrap()
            .join("examples")
            .join(name);
        let mut command = Command::new(path);
        command.arg(&address).arg(flash).arg(name).stdout(Stdio::null());
        let mut example = command.spawn().expect("run `cargo build -p kafka-sensor --examples`");
        while example.try_wait().unwrap().is_none() {
            match listener.accept() {
                Ok((mut socket, _)) => {
                    let mut broker = cluster.connect(&address).unwrap();
                    while let Some(request) = read_frame(&mut socket) {
                        broker.write_all(&request).unwrap();
                        socket.write_all(&read_frame(&mut broker).unwrap()).unwrap();
                    }
                }
                Err(error) if error.kind() == ErrorKind::WouldBlock => {
                    std::thread::sleep(Duration::from_millis(5))
                }
                Err(error) => panic!("{error}"),
            }
        }
        successes += usize::from(example.wait().unwrap().success());
    }
    (successes, log(&cluster))
}

#[test]
fn both_examples_deliver_from_the_same_flash() {
    let flash = tempfile::NamedTempFile::new().unwrap();
    let (successes, log) = run(&["wake", "async_wake"], flash.path());
    assert_eq!(successes, 2);
    assert_eq!(log, ["wake", "async_wake"]);
}

#[test]
fn both_examples_report_a_full_store_and_empty_it() {
    for name in ["wake", "async_wake"] {
        let flash = tempfile::NamedTempFile::new().unwrap();
        let driver = file::FileFlash::open(flash.path().to_str().unwrap()).unwrap();
        let mut sensor = Sensor::open(&CONFIG, driver, file::STORE).unwrap();
        let stored = std::iter::from_fn(|| sensor.send(name.as_bytes()).ok()).count();

        // Only the second run has space for its reading.
        let (successes, log) = run(&[name, name], flash.path());
        assert_eq!((successes, log.len()), (1, stored + 1));
    }
}
