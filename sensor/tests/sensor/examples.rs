//! The examples, as processes.

use crate::rig::*;
use kafka_sim::Settings;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpListener;
use std::process::{Command, Stdio};
use std::time::Duration;

fn read_frame(from: &mut impl Read) -> Option<Vec<u8>> {
    let mut size = [0; 4];
    from.read_exact(&mut size).ok()?;
    let mut body = vec![0; u32::from_be_bytes(size) as usize];
    from.read_exact(&mut body).ok()?;
    Some([&size[..], &body].concat())
}

#[test]
fn both_examples_deliver_from_the_same_flash() {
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
    let directory = tempfile::tempdir().unwrap();

    for name in ["wake", "async_wake"] {
        // `cargo test` without names of tests also builds the examples.
        let path = std::env::current_exe()
            .unwrap()
            .ancestors()
            .nth(2)
            .unwrap()
            .join("examples")
            .join(name);
        let mut command = Command::new(path);
        command.arg(&address).arg(directory.path().join("flash")).arg(name).stdout(Stdio::null());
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
        assert!(example.wait().unwrap().success());
    }
    assert_eq!(log(&cluster), ["wake", "async_wake"]);
}
