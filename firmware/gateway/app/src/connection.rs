//! The task of a connection to a broker. To `Gateway::serve`, all clients that take turns on it look like one.

use crate::pool::Pool;
use crate::settings::{self, CONNECTIONS, MAX_BROKERS};
use crate::{Shared, apis, door, uplink};
use core::future::poll_fn;
use core::task::{Context, Poll};
use embassy_futures::select::{Either, select};
use embassy_net::tcp;
use embassy_time::{Instant, Timer};
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::gateway::{Brokers, Gateway, Site, Timeouts};
use kafka_codec::{ErrorCode, Event, Value};

/// The number of requests in flight, which lets the smallest Produce requests fill the window.
const IN_FLIGHT: usize = 48;
/// The time within which a client with a backlog refills its socket.
const LOCAL_ROUND_TRIP_MS: u8 = 15;

/// Connects for one port after the other.
#[embassy_executor::task(pool_size = CONNECTIONS)]
pub async fn run(shared: &'static Shared, index: usize) {
    let clients = Clients { shared, index };
    let mut buffer = [0; 2_048];
    let mut memory = uplink::Memory::EMPTY;
    let mut uplink = uplink::Uplink::new(shared, index, &mut memory).await;
    let mut gateway: Gateway<IN_FLIGHT> =
        Gateway::new(apis::find, settings::HOST, &mut buffer).only_topics(&settings::is_allowed);
    loop {
        let port = clients.until(|pool, _| pool.poll_wanted(index)).await;
        let cut = clients.until(|pool, _| pool.poll_cut(index));
        let end = match select(gateway.serve(clients, port, &mut uplink, &clients), cut).await {
            Either::First(end) => Some(end),
            Either::Second(()) => None,
        };
        shared.pool.borrow_mut().handle_end(index, end);
        // A connection is cut for a client that waits, so the next attempt just resets it.
        if end.is_some() {
            uplink.close().await;
        }
    }
}

/// The clients of the connection with this index.
#[derive(Clone, Copy)]
struct Clients {
    shared: &'static Shared,
    index: usize,
}

impl Clients {
    fn until<T>(
        self,
        mut poll: impl FnMut(&mut Pool, &mut Context<'_>) -> Poll<T>,
    ) -> impl Future<Output = T> {
        poll_fn(move |task| {
            let pool = &mut self.shared.pool.borrow_mut();
            pool.register(self.index, task);
            poll(pool, task)
        })
    }
}

impl ErrorType for Clients {
    type Error = tcp::Error;
}

impl Read for Clients {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, tcp::Error> {
        for _ in 0..LOCAL_ROUND_TRIP_MS {
            if !self.shared.pool.borrow_mut().awaits_backlog(self.index) {
                break;
            }
            Timer::after_millis(1).await;
        }
        self.until(|pool, task| pool.poll_read(self.index, buffer, task)).await
    }
}

impl Write for Clients {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, tcp::Error>> {
        self.until(|pool, task| pool.poll_write(self.index, bytes, task))
    }

    // A socket delivers its last bytes after the turn.
    async fn flush(&mut self) -> Result<(), tcp::Error> {
        Ok(())
    }
}

impl Site<MAX_BROKERS> for Clients {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, MAX_BROKERS>) -> R) -> R {
        access(&mut self.shared.brokers.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        Instant::now().as_millis()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        door::sleep(ms)
    }

    #[cfg(sasl)]
    fn login(&self) -> Option<impl kafka_codec::session::sasl::Mechanism> {
        Some(settings::mechanism(self.shared.random(), &self.shared.key))
    }

    fn timeouts(&self) -> Timeouts {
        let mut timeouts = Timeouts::default();
        // smoltcp asks the second DNS server after 10 s.
        timeouts.connect_ms = 16_000;
        timeouts
    }

    fn inspect(&self, event: &Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode> {
        Ok(self.shared.pool.borrow_mut().inspect(self.index, event))
    }

    // `serve` polls this exactly while it is between two requests, and no response is due.
    fn evict(&self) -> impl Future<Output = ()> {
        self.until(|pool, task| {
            pool.handle_idle(self.index, task);
            Poll::Pending
        })
    }
}
