//! The example `firmware_proxy` as firmware, with a filter, on a network that the compiler cannot predict.

use crate::proxy::{self, Brokers, End, Network, Slot};
use core::hint::black_box;
use embedded_io::{ErrorKind, ErrorType, Read, ReadReady, Write, WriteReady};
use kafka_codec::ApiKey;
use kafka_codec::exchange::Gateway;
use kafka_codec::schema::ApiSchema;

struct Stack;

struct Socket(u8);

/// Serves two clients with the APIs that `find` returns.
// Inlined, so that the buffers are in the frame of `start`, which does not count as stack.
#[inline(always)]
pub fn run(find: fn(ApiKey) -> Option<ApiSchema>) {
    let allows = |topic: &str| topic.starts_with("plant.");
    let mut buffers = [[0; 4096]; 2];
    let mut slots = buffers
        .each_mut()
        .map(|buffer| Slot::new(Gateway::new(find, "gateway.local", buffer).only_topics(&allows)));
    let Some(mut brokers) = Brokers::new(&mut Stack, 19_000, "kafka.local", 9092) else { return };
    loop {
        poll(&mut brokers, black_box(&mut slots));
    }
}

#[inline(never)]
fn poll(brokers: &mut Brokers<4>, slots: &mut [Slot<'_, Socket>]) {
    black_box(proxy::poll(&mut Stack, brokers, slots));
}

impl Network for Stack {
    type Socket = Socket;

    fn listen(&mut self, port: u16) -> bool {
        black_box((port, true)).1
    }

    fn accept(&mut self) -> Option<(u16, Socket)> {
        black_box(None)
    }

    fn connect(&mut self, host: &str, port: u16) -> Option<Socket> {
        black_box((host, port, None)).2
    }

    fn log(&mut self, port: u16, end: End) {
        black_box((port, end));
    }
}

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        black_box((self.0, buffer, Ok(0))).2
    }
}

impl ReadReady for Socket {
    fn read_ready(&mut self) -> Result<bool, ErrorKind> {
        black_box(Ok(true))
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        black_box((self.0, bytes, Ok(0))).2
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

impl WriteReady for Socket {
    fn write_ready(&mut self) -> Result<bool, ErrorKind> {
        black_box(Ok(true))
    }
}
