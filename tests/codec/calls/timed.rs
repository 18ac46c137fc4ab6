//! `Timed` limits each operation of a socket, and not the whole call.

use super::*;
use embassy_futures::yield_now;
use embedded_io_async::{Error as _, ErrorType, Read, Write};
use kafka_codec::AsyncConnection;
use kafka_codec::session::io::{Error, Timed, TimedError};

/// A socket that never finishes an operation.
#[derive(Debug)]
struct Silent;

impl ErrorType for Silent {
    type Error = Io;
}

impl Read for Silent {
    async fn read(&mut self, _: &mut [u8]) -> Result<usize, Io> {
        std::future::pending().await
    }
}

impl Write for Silent {
    async fn write(&mut self, _: &[u8]) -> Result<usize, Io> {
        std::future::pending().await
    }

    async fn flush(&mut self) -> Result<(), Io> {
        std::future::pending().await
    }
}

/// Ends at its third poll. An operation of [`Broker`] takes two.
async fn timer() {
    yield_now().await;
    yield_now().await;
}

#[test]
fn each_operation_fails_when_its_timer_ends() {
    let (socket, timed_out) = (&mut Timed(Silent, timer), TimedError::<Io>::TimedOut);
    assert_eq!(within(2, socket.read(&mut [0])), None);
    assert_eq!(within(3, socket.read(&mut [0])), Some(Err(timed_out)));
    assert_eq!(within(3, socket.write(&[0])), Some(Err(timed_out)));
    assert_eq!(within(3, socket.flush()), Some(Err(timed_out)));
    assert_eq!(timed_out.kind(), Io::TimedOut);
    assert_eq!(format!("{socket:?}: {timed_out}"), "Timed(Silent, ..): the socket has timed out");
}

#[test]
fn a_slow_call_outlasts_the_timer() {
    let (incoming, outgoing) = (&mut [0; 64], &mut [0; 256]);
    let socket = Timed(Broker { chunk: Some(1), ..Broker::new() }, timer);
    let mut kafka = AsyncConnection::new(socket, "test", incoming, outgoing);
    assert_eq!(block_on(kafka.produce("t", 0, [reading(b"21.5")])), Ok(0));
}

#[test]
fn a_finished_operation_counts_even_if_the_timer_has_ended_too() {
    assert_eq!(block_on(Timed(Broker::new(), yield_now).flush()), Ok(()));
}

#[test]
fn the_error_of_the_socket_is_kept() {
    let (incoming, outgoing) = (&mut [0; 64], &mut [0; 256]);
    let broker = Broker { read_fault: Some((0, Io::ConnectionReset)), ..Broker::new() };
    let mut kafka = AsyncConnection::new(Timed(broker, timer), "test", incoming, outgoing);
    let error = TimedError::Socket(Io::ConnectionReset);
    assert_eq!(block_on(kafka.find_leader("t", 0)).unwrap_err(), Error::Io(error));
    assert_eq!((error.kind(), kafka.is_open()), (Io::ConnectionReset, false));
}

#[test]
fn tokio_can_spawn_a_call_on_a_timed_socket() {
    fn spawn(future: impl Future<Output = Option<i64>> + Send + 'static) -> Option<i64> {
        block_on(future)
    }
    let offset = spawn(async {
        let (incoming, outgoing, buffer) = (&mut [0; 64], &mut [0; 256], &mut [0; 128]);
        let mut kafka = AsyncConnection::new(Timed(Broker::new(), timer), "t", incoming, outgoing);
        let writer = &mut PartitionWriter::for_key("t", b"key", buffer);
        writer.push(reading(b"21.5")).ok()?;
        kafka.find_leader_for(writer).await.ok()?;
        kafka.deliver(writer).await.ok()
    });
    assert_eq!(offset, Some(0));
}
