//! `Gateway::serve` with 17 APIs and a filter, on a board that the compiler cannot predict.

use crate::proxy;
use core::cell::RefCell;
use core::future::poll_fn;
use core::hint::black_box;
use core::pin::{Pin, pin};
use core::task::{Context, Poll, Waker};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::gateway::{Brokers, End, Gateway, Site, Upstream};

/// The table of a gateway for four brokers.
pub type Table = RefCell<Brokers<'static, 4>>;

/// Defines `Board`, a `Site` with these further methods, and the entry point of the image.
#[macro_export]
macro_rules! site { ($($methods:item)*) => {
    struct Board($crate::serve::Table);

    impl kafka_codec::gateway::Site<4> for Board {
        fn with_brokers<R>(&self, access: impl FnOnce(&mut kafka_codec::gateway::Brokers<'_, 4>) -> R) -> R {
            access(&mut self.0.borrow_mut())
        }

        fn now_ms(&self) -> u64 {
            core::hint::black_box(0)
        }

        fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
            $crate::serve::later(ms, ())
        }

        $($methods)*
    }

    /// The entry point.
    #[unsafe(no_mangle)]
    pub extern "C" fn start() {
        $crate::serve::run(Board);
    }
} }

/// Serves clients.
// Inlined, so that the buffer, the table and the future are in the frame of `start`, which does not count as stack.
#[inline(always)]
pub fn run<S: Site<4>>(site: impl FnOnce(Table) -> S) {
    let Ok(brokers) = Brokers::new(black_box("kafka.local"), black_box(19_000)) else { return };
    black_box(brokers.ports());
    let (site, mut buffer, mut network) = (site(RefCell::new(brokers)), [0; 4096], Network);
    let mut gateway = Gateway::<8>::new(proxy::find_basic_api, "gateway.local", &mut buffer)
        .only_topics(&|topic| topic.starts_with("plant."));
    loop {
        let mut serve = pin!(gateway.serve(Socket::<0>, black_box(0), &mut network, &site));
        while black_box(poll(serve.as_mut())).is_pending() {}
    }
}

#[inline(never)]
fn poll(serve: Pin<&mut impl Future<Output = End>>) -> Poll<End> {
    serve.poll(black_box(&mut Context::from_waker(Waker::noop())))
}

/// Returns `value` at some time.
pub fn later<T: Copy>(key: u32, value: T) -> impl Future<Output = T> {
    poll_fn(move |_| black_box((key, Poll::Ready(value))).1)
}

struct Network;

/// The sockets of the client and of the broker have different types, as with TLS.
#[derive(Clone, Copy)]
pub struct Socket<const ID: u32>;

impl Upstream for Network {
    type Connection<'a> = Socket<1>;

    fn connect(
        &mut self,
        host: &str,
        port: u16,
    ) -> impl Future<Output = Result<Socket<1>, ErrorKind>> {
        black_box(host);
        later(port.into(), Ok(Socket))
    }

    fn shut_down(_: &mut Socket<1>) -> bool {
        black_box(true)
    }
}

impl<const ID: u32> ErrorType for Socket<ID> {
    type Error = ErrorKind;
}

impl<const ID: u32> Read for Socket<ID> {
    fn read(&mut self, buffer: &mut [u8]) -> impl Future<Output = Result<usize, ErrorKind>> {
        later(ID, Ok(black_box(buffer).len()))
    }
}

impl<const ID: u32> Write for Socket<ID> {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, ErrorKind>> {
        later(ID, Ok(black_box(bytes).len()))
    }

    fn flush(&mut self) -> impl Future<Output = Result<(), ErrorKind>> {
        later(ID, Ok(()))
    }
}

impl<const ID: u32> embedded_io::Read for Socket<ID> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        black_box(Ok(black_box(buffer).len()))
    }
}

impl<const ID: u32> embedded_io::Write for Socket<ID> {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        black_box(Ok(black_box(bytes).len()))
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        black_box(Ok(()))
    }
}
