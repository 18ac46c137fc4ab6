//! The site, with its settings and a virtual clock.

use crate::choices::Choices;
use kafka_codec::gateway::{Brokers, Site};
use kafka_codec::session::sasl::{Mechanism, Plain};
use std::cell::{Cell, RefCell};
use std::future::{pending, poll_fn};
use std::ops::RangeInclusive;
use std::pin::pin;
use std::task::{Context, Poll, Waker};

pub const HOST: &str = "gateway.plant.example";
pub const PASSWORD: &str = "the gateway's password";
pub const PORTS: RangeInclusive<u16> = 19_000..=19_000 + MAX_BROKERS as u16;
pub const MAX_BROKERS: usize = 4;

/// No chain of timeouts lasts this long, but the longest delay of a peer does.
const MAX_RUN_MS: u64 = 1 << 30;

pub struct World {
    pub choices: Choices,
    pub is_filtered: bool,
    pub has_login: bool,
    table: RefCell<Brokers<'static, MAX_BROKERS>>,
    now_ms: Cell<u64>,
    /// The earliest time that something has waited for in the current poll.
    next_ms: Cell<u64>,
}

impl World {
    pub fn new(input: &[u8]) -> Self {
        let choices = Choices::new(input);
        let bootstrap = choices.one_of(["b0", "b2,b1", "down,b1"]);
        Self {
            is_filtered: choices.flag(),
            has_login: choices.flag(),
            table: RefCell::new(Brokers::new(bootstrap, *PORTS.start()).expect("a valid list")),
            now_ms: Cell::new(choices.one_of([0, (1 << 32) - 2_000, 1 << 63])),
            next_ms: Cell::new(u64::MAX),
            choices,
        }
    }

    /// Polls a future to its end, and lets time pass whenever it waits.
    pub fn run(&self, future: impl Future) {
        let start_ms = self.now_ms();
        let mut future = pin!(future);
        while future.as_mut().poll(&mut Context::from_waker(Waker::noop())).is_pending() {
            self.now_ms.set(self.next_ms.replace(u64::MAX));
            assert!(self.now_ms() - start_ms < MAX_RUN_MS, "the gateway waits without a timeout");
        }
    }

    /// Returns `true` if the time has come, and otherwise has the future polled again then.
    pub fn has_reached(&self, at_ms: u64) -> bool {
        if self.now_ms() < at_ms {
            self.next_ms.set(self.next_ms.get().min(at_ms));
        }
        self.now_ms() >= at_ms
    }

    pub fn wait(&self, ms: u64) -> impl Future<Output = ()> {
        let at_ms = self.now_ms() + ms;
        poll_fn(move |_| if self.has_reached(at_ms) { Poll::Ready(()) } else { Poll::Pending })
    }
}

impl Site<MAX_BROKERS> for World {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, MAX_BROKERS>) -> R) -> R {
        access(&mut self.table.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        self.now_ms.get()
    }

    fn sleep(&self, ms: u32) -> impl Future<Output = ()> {
        self.wait(ms.into())
    }

    fn login(&self) -> Option<impl Mechanism> {
        self.has_login.then_some(Plain { username: "gateway", password: PASSWORD })
    }

    async fn evict(&self) {
        if self.choices.fault() {
            self.wait(self.choices.delay_ms()).await
        } else {
            pending().await
        }
    }
}
