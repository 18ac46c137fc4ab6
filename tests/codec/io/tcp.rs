//! Connections over the sockets of the operating system.

use super::Peer;
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::session::io::{Connection, Error, StdStream};
use kafka_codec::{ErrorKind, SessionFault};
use std::io::{self, Read, Write};
use std::net::{SocketAddr, TcpListener};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::Duration;

/// Starts a broker that accepts one connection after another. It sends one response each time that it is told to.
fn broker() -> (SocketAddr, Sender<()>) {
    let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = listener.local_addr().expect("is bound");
    let (answer, may_answer) = mpsc::channel();
    thread::spawn(move || {
        for stream in listener.incoming() {
            // It knows the newest version of ApiVersions, so it is asked only once.
            let mut peer = Peer { api_versions: 5, ..Peer::new() };
            let (mut stream, mut buffer) = (stream?, [0; 1_000]);
            while let len @ 1.. = stream.read(&mut buffer)? {
                embedded_io::Write::write(&mut peer, &buffer[..len]).expect("never fails");
                while let Some(size) = peer.outbox.first_chunk() {
                    let len = 4 + u32::from_be_bytes(*size) as usize;
                    if may_answer.recv().is_err() {
                        return Ok(());
                    }
                    stream.write_all(peer.outbox.drain(..len).as_slice())?;
                }
            }
        }
        io::Result::Ok(())
    });
    (address, answer)
}

/// Streams for TLS may keep bytes until then.
#[test]
fn flushing_reaches_the_stream() {
    let mut stream = StdStream::new(io::BufWriter::new(vec![]));
    embedded_io::Write::write(&mut stream, b"request").unwrap();
    embedded_io::Write::flush(&mut stream).unwrap();
    assert_eq!(stream.get_mut().unwrap().get_ref(), b"request");
}

#[test]
fn a_connection_survives_a_timeout_and_can_be_opened_again() {
    let (address, answer) = broker();
    let beat = |generation_id| HeartbeatRequest { generation_id, ..Default::default() };
    let (mut incoming, mut outgoing) = ([0; 200], [0; 200]);
    let mut kafka = Connection::closed("test", &mut incoming, &mut outgoing);
    let closed = kafka.call(&beat(0)).expect_err("is not open yet");
    let expected = kafka_codec::Error::new(ErrorKind::Session(SessionFault::Closed), 0);
    assert!(matches!(closed, Error::Kafka(error) if error == expected), "{closed}");

    for number in [1, 3] {
        answer.send(()).expect("the broker runs");
        kafka.reconnect(address).expect("agrees");
        let socket = kafka.io_mut().get_mut().expect("is open");
        // A new socket has the timeout of the last one.
        assert_eq!(socket.read_timeout().unwrap(), Some(Duration::from_secs(60)));
        socket.set_read_timeout(Some(Duration::from_millis(1))).expect("is not zero");
        let late = kafka.call(&beat(number)).expect_err("is not answered yet");
        assert!(
            matches!(&late, Error::Io(error) if error.kind() == io::ErrorKind::TimedOut),
            "{late}"
        );

        let socket = kafka.io_mut().get_mut().expect("is open");
        socket.set_read_timeout(Some(Duration::from_secs(60))).expect("is not zero");
        answer.send(()).and_then(|()| answer.send(())).expect("the broker runs");
        let response = kafka.call(&beat(number + 1)).expect("is answered");
        assert_eq!(response.throttle_time_ms, number + 1);
    }
    drop(kafka);
    answer.send(()).expect("the broker runs");
    let kafka = Connection::connect(address, "test", &mut incoming, &mut outgoing);
    assert!(kafka.expect("agrees").versions().iter().count() > 0);
}

/// Returns an address that accepts one connection, and closes it.
fn closing() -> SocketAddr {
    let listener = TcpListener::bind("127.0.0.1:0").expect("there is a free port");
    let address = listener.local_addr().expect("is bound");
    thread::spawn(move || listener.accept().map(drop));
    address
}

#[test]
fn an_address_that_accepts_and_does_not_respond_gives_way_to_the_next() {
    let (address, answer) = broker();
    let (mut incoming, mut outgoing) = ([0; 200], [0; 200]);
    answer.send(()).expect("the broker runs");
    let addresses = [closing(), closing(), address];
    let mut kafka = Connection::connect(&addresses[..], "test", &mut incoming, &mut outgoing)
        .expect("the last one responds");
    assert_eq!(kafka.io_mut().get_mut().expect("is open").peer_addr().unwrap(), address);

    kafka.reconnect(&[closing(), closing()][..]).expect_err("none responds");
    let closed = kafka.call(&HeartbeatRequest::default()).expect_err("is closed");
    let expected = ErrorKind::Session(SessionFault::Closed);
    assert!(matches!(closed, Error::Kafka(error) if error.kind == expected), "{closed}");
}
