use core::pin::Pin;
use core::task::{Context, Waker};
use embassy_futures::yield_now;
use embedded_io::{ErrorType, Read, ReadReady, Write, WriteReady};

/// A socket of a driver without `async`, which sends without a flush.
pub struct Polled<S>(pub S);

impl<S: ErrorType> ErrorType for Polled<S> {
    type Error = S::Error;
}

impl<S: Read + ReadReady> embedded_io_async::Read for Polled<S> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, S::Error> {
        while !self.0.read_ready()? {
            yield_now().await;
        }
        self.0.read(buffer)
    }
}

impl<S: Write + WriteReady> embedded_io_async::Write for Polled<S> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, S::Error> {
        while !self.0.write_ready()? {
            yield_now().await;
        }
        self.0.write(bytes)
    }

    async fn flush(&mut self) -> Result<(), S::Error> {
        Ok(())
    }
}

/// Call this in each round of the main loop. Each connection is an endless loop around `serve`, in `core::pin::pin!`.
pub fn poll_all(connections: &mut [Pin<&mut dyn Future<Output = ()>>]) {
    for connection in connections {
        _ = connection.as_mut().poll(&mut Context::from_waker(Waker::noop()));
    }
}
