//! Adapts a socket whose `flush` waits for the peer.

use embedded_io_async::{ErrorType, Read, Write};

/// A socket that transmits by itself, and whose `flush` is therefore skipped.
///
/// A connection flushes after each request. The `TcpSocket` of embassy-net then waits until the broker has acknowledged all
/// bytes, so each request takes a round trip, even if it is pipelined or has acks 0. Pass `NoFlush(socket)` to
/// [`AsyncConnection::new`](super::AsyncConnection::new) to avoid that. Also call the socket's `set_nagle_enabled(false)`,
/// or it holds a small request back until the previous one is acknowledged.
///
/// With TLS, wrap the socket beneath it. Never wrap the TLS stream or a buffered writer, which may send nothing without a
/// `flush`. After a request with acks 0, flush the inner socket before you drop it, or the request can be lost.
#[derive(Debug)]
#[doc(alias("embassy", "pipelining"))]
pub struct NoFlush<T>(pub T);

impl<T: ErrorType> ErrorType for NoFlush<T> {
    type Error = T::Error;
}

impl<T: Read> Read for NoFlush<T> {
    fn read(&mut self, buffer: &mut [u8]) -> impl Future<Output = Result<usize, T::Error>> {
        self.0.read(buffer)
    }
}

impl<T: Write> Write for NoFlush<T> {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, T::Error>> {
        self.0.write(bytes)
    }

    async fn flush(&mut self) -> Result<(), T::Error> {
        Ok(())
    }
}
