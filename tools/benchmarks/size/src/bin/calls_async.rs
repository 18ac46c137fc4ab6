//! The call `produce` of an `AsyncConnection`.
#![no_std]
#![no_main]

mod calls;
mod guide;

use core::hint::black_box;
use core::pin::pin;
use core::task::{Context, Poll, Waker};
use embedded_io_async::{ErrorKind, Read, Write};
use guide::{Socket, topic};
use kafka_codec::AsyncConnection;

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    let mut task = pin!(async {
        let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
        let mut kafka = AsyncConnection::new(Socket, "boiler-7", &mut incoming, &mut outgoing);
        kafka.produce(topic(), 0, [calls::record()]).await
    });
    while black_box(task.as_mut().poll(&mut Context::from_waker(Waker::noop()))).is_pending() {}
}

/// Waits for a time that the compiler cannot predict.
async fn wait() {
    core::future::poll_fn(|_| black_box(Poll::Ready(()))).await;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        wait().await;
        embedded_io::Read::read(self, buffer)
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        wait().await;
        embedded_io::Write::write(self, bytes)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        wait().await;
        embedded_io::Write::flush(self)
    }
}
