//! The task of a connection to a broker. `Gateway::serve` sees the requests of all its clients as those of one client.

use crate::pool::Pool;
use crate::schedule::IN_FLIGHT;
use crate::settings::{self, CONNECTIONS, MAX_BROKERS};
use crate::{Shared, apis, door, uplink};
use core::convert::Infallible;
use core::future::poll_fn;
use core::task::{Context, Poll};
use embassy_futures::select::{Either, select};
use embassy_time::Instant;
use embedded_io_async::{ErrorType, Read, Write};
use kafka_codec::gateway::{Brokers, End, Gateway, Site, Timeouts};
use kafka_codec::{ErrorCode, Event, Value};

/// Connects for one port after the other.
#[embassy_executor::task(pool_size = CONNECTIONS)]
pub async fn run(shared: &'static Shared, index: usize) {
    let clients = Clients { shared, index };
    let mut buffer = [0; 2_048];
    let mut memory = uplink::Memory::EMPTY;
    let mut uplink = uplink::Uplink::new(shared, index, &mut memory).await;
    let mut gateway: Gateway<IN_FLIGHT> = Gateway::new(apis::find, settings::HOST, &mut buffer)
        .only_topics(&settings::is_allowed)
        .only_ids(&settings::is_allowed_id);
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
    type Error = Infallible;
}

impl Read for Clients {
    fn read(&mut self, buffer: &mut [u8]) -> impl Future<Output = Result<usize, Infallible>> {
        let clients = *self;
        self.until(move |pool, task| {
            // `serve` cancels its read from the broker when a client has bytes, and TLS does not survive that within a record.
            #[cfg(tls)]
            if clients.shared.records[clients.index].get().is_within_record() {
                return Poll::Pending;
            }
            pool.poll_read(clients.index, buffer, task).map(Ok)
        })
    }
}

impl Write for Clients {
    fn write(&mut self, bytes: &[u8]) -> impl Future<Output = Result<usize, Infallible>> {
        self.until(|pool, task| pool.poll_write(self.index, bytes, task).map(Ok))
    }

    // A socket delivers its last bytes after the turn.
    async fn flush(&mut self) -> Result<(), Infallible> {
        Ok(())
    }
}

impl Site<MAX_BROKERS> for Clients {
    const MERGES_CLIENTS: bool = true;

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

    fn handle_request_end(&self) {
        self.shared.pool.borrow_mut().handle_request_end(self.index);
    }

    fn handle_response_end(&self, end: Option<End>) {
        self.shared.pool.borrow_mut().handle_response_end(self.index, end);
    }
}
