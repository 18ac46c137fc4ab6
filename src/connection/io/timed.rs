//! Adds a timeout to an async socket.

use core::fmt;
use core::future::poll_fn;
use core::pin::{Pin, pin};
use core::task::Poll;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};

/// A socket whose reads, writes and flushes each fail if a timer ends first.
///
/// A broker can freeze, and a NAT can forget a connection, without any notice. A timeout around a whole call would end such a wait,
/// but also a large transfer that is only slow. So this limits each operation instead. The second member creates a new timer for
/// each, which can be any future:
///
/// ```
/// # use embedded_io_async::{Read, Write};
/// # struct Timer;
/// # impl Timer { async fn after_secs(_: u64) {} }
/// # fn connect<T: Read + Write>(socket: T, incoming: &mut [u8], outgoing: &mut [u8]) {
/// use kafka_codec::{AsyncConnection, session::io::Timed};
///
/// // This is the timer of embassy-time. With tokio, pass `|| sleep(Duration::from_secs(30))`.
/// let socket = Timed(socket, || Timer::after_secs(30));
/// let kafka = AsyncConnection::new(socket, "boiler-7", incoming, outgoing);
/// # }
/// ```
///
/// The time has to exceed the 10 seconds that a broker can take to acknowledge records, and the `max_wait_ms` of a fetch. Connecting
/// needs a timeout of its own.
#[doc(alias("timeout", "embassy", "tokio"))]
pub struct Timed<T, F>(pub T, pub F);

/// The error of a [`Timed`] socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum TimedError<E> {
    /// The timer has ended before the operation.
    TimedOut,
    /// The socket has failed.
    Socket(E),
}

impl<T: ErrorType, F> ErrorType for Timed<T, F> {
    type Error = TimedError<T::Error>;
}

impl<T: Read, F: FnMut() -> W, W: Future> Read for Timed<T, F> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Self::Error> {
        limit(pin!(self.0.read(buffer)), pin!(self.1())).await
    }
}

impl<T: Write, F: FnMut() -> W, W: Future> Write for Timed<T, F> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Self::Error> {
        limit(pin!(self.0.write(bytes)), pin!(self.1())).await
    }

    async fn flush(&mut self) -> Result<(), Self::Error> {
        limit(pin!(self.0.flush()), pin!(self.1())).await
    }
}

/// Returns the result of `operation`, unless `timer` ends while that is pending.
// An `async fn` that took both by value would store each twice, and the futures of TLS are large.
fn limit<X, E>(
    mut operation: Pin<&mut impl Future<Output = Result<X, E>>>,
    mut timer: Pin<&mut impl Future>,
) -> impl Future<Output = Result<X, TimedError<E>>> {
    poll_fn(move |context| match operation.as_mut().poll(context) {
        Poll::Pending => timer.as_mut().poll(context).map(|_| Err(TimedError::TimedOut)),
        ready => ready.map_err(TimedError::Socket),
    })
}

impl<T: fmt::Debug, F> fmt::Debug for Timed<T, F> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Timed").field(&self.0).finish_non_exhaustive()
    }
}

impl<E: embedded_io_async::Error> embedded_io_async::Error for TimedError<E> {
    fn kind(&self) -> ErrorKind {
        match self {
            Self::TimedOut => ErrorKind::TimedOut,
            Self::Socket(error) => error.kind(),
        }
    }
}

impl<E: fmt::Display> fmt::Display for TimedError<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TimedOut => f.write_str("the socket has timed out"),
            Self::Socket(error) => error.fmt(f),
        }
    }
}

impl<E: core::error::Error> core::error::Error for TimedError<E> {}
