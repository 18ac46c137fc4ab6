//! A client that knows what its store must contain.

use core::ops::ControlFlow;
use core::pin::pin;
use core::task::{Context, Poll, Waker};
use kafka_edge::{Store, StoreError};

/// A client that numbers its entries, and has three values.
#[derive(Debug)]
pub(crate) struct Client {
    pub(crate) random: fastrand::Rng,
    /// Drops some futures before they are ready, and makes the call again.
    pub(crate) impatient: bool,
    /// The oldest entry that is not forgotten.
    oldest: u32,
    /// All entries before this one survive a loss of power.
    synced: u32,
    /// The next entry.
    next: u32,
    /// The possible contents of each value. After a failed call there are two.
    values: [Vec<Vec<u8>>; 3],
}

/// The error of a store without power.
#[derive(Debug)]
pub(crate) struct PowerLost;

impl Client {
    pub(crate) fn new(seed: u64) -> Client {
        let random = fastrand::Rng::with_seed(seed);
        let values = core::array::from_fn(|_| vec![vec![]]);
        Client { random, impatient: false, oldest: 0, synced: 0, next: 0, values }
    }

    /// Checks what a store contains after a start.
    pub(crate) fn start(&mut self, store: &mut impl Store) -> Result<(), PowerLost> {
        let seen = self.entries(store)?;
        let first = seen.first().map_or(self.next, |first| *first);
        let end = seen.last().map_or(self.next, |last| last + 1);
        assert!(seen.into_iter().eq(first..end), "not all from {first} to {end}: {self:?}");
        assert!(end <= self.next + 1, "{end} was not pushed: {self:?}");
        if self.oldest < self.synced {
            assert!(first <= self.oldest && self.synced <= end, "only {first} to {end}: {self:?}");
        }
        // Forgotten entries can come again. The client forgets them now or later.
        let again = if self.random.bool() { self.oldest.clamp(first, end) - first } else { 0 };
        (self.oldest, self.next) = (first, end);
        self.forget(store, again)?;
        self.sync(store)?;
        (0..self.values.len()).try_for_each(|key| self.load(store, key))
    }

    /// Makes random calls, and checks what they return.
    pub(crate) fn live(&mut self, store: &mut impl Store, calls: usize) -> Result<(), PowerLost> {
        for _ in 0..calls {
            match self.random.u8(..20) {
                0..13 => self.push(store)?,
                13..16 => self.sync(store)?,
                16 => {
                    let count = self.random.u32(0..=self.next - self.oldest);
                    self.forget(store, count)?;
                }
                17 => self.save(store)?,
                18 => {
                    let key = self.random.usize(..self.values.len());
                    self.load(store, key)?;
                }
                _ => {
                    let seen = self.entries(store)?;
                    assert!(seen.iter().copied().eq(self.oldest..self.next), "{seen:?}: {self:?}");
                }
            }
        }
        Ok(())
    }

    pub(crate) fn push(&mut self, store: &mut impl Store) -> Result<(), PowerLost> {
        let entry = contents(self.next, longest(store));
        let fill = |buffer: &mut [u8]| {
            buffer[..entry.len()].copy_from_slice(&entry);
            entry.len()
        };
        let number = self.next.into();
        match self.call(async || store.push_numbered(number, fill).await) {
            Ok(()) => self.next += 1,
            Err(StoreError::Device(_)) => return Err(PowerLost),
            Err(StoreError::Full) => {
                assert!(self.oldest < self.next, "full of nothing: {self:?}");
                let count = self.random.u32(1..=self.next - self.oldest);
                self.forget(store, count)?;
            }
        }
        Ok(())
    }

    pub(crate) fn sync(&mut self, store: &mut impl Store) -> Result<(), PowerLost> {
        self.call(async || store.sync().await).map_err(|_| PowerLost)?;
        self.synced = self.next;
        Ok(())
    }

    fn forget(&mut self, store: &mut impl Store, count: u32) -> Result<(), PowerLost> {
        self.oldest += count;
        let oldest = self.oldest;
        // With 0, the store has to go by the contents of the entries.
        let number = if self.random.bool() { oldest.into() } else { 0 };
        let is_needed = |entry: &[u8]| number_of(entry) >= oldest;
        self.call(async || store.forget_before(number, is_needed).await).map_err(|_| PowerLost)
    }

    fn save(&mut self, store: &mut impl Store) -> Result<(), PowerLost> {
        let key = self.random.usize(..self.values.len());
        let value = contents(self.random.u32(..), longest(store));
        self.values[key].push(value.clone());
        self.call(async || store.save_deferred(key as u16, &value).await).map_err(|_| PowerLost)?;
        self.sync(store)?;
        self.values[key] = vec![value];
        Ok(())
    }

    fn load(&mut self, store: &mut impl Store, key: usize) -> Result<(), PowerLost> {
        let mut value = vec![0xa5; longest(store)];
        let size = self
            .call(async || store.load_value(key as u16, &mut value).await)
            .map_err(|_| PowerLost)?;
        value.truncate(size);
        assert!(self.values[key].contains(&value), "value {key} is {value:?}: {self:?}");
        self.values[key] = vec![value];
        Ok(())
    }

    /// Returns the numbers of all entries, and checks their contents.
    pub(crate) fn entries(&mut self, store: &mut impl Store) -> Result<Vec<u32>, PowerLost> {
        let longest = longest(store);
        let read = async || {
            let mut seen = Vec::new();
            let each = |entry: &[u8]| {
                let number = number_of(entry);
                assert!(entry == contents(number, longest), "damaged: {entry:?}");
                seen.push(number);
                ControlFlow::Continue(())
            };
            store.read_from(0, each).await.map(|()| seen)
        };
        self.call(read).map_err(|_| PowerLost)
    }

    fn call<T>(&mut self, mut start: impl AsyncFnMut() -> T) -> T {
        let mut patience = if self.impatient { self.random.usize(1..50) } else { usize::MAX };
        loop {
            if let Some(output) = poll(start(), patience) {
                return output;
            }
            patience *= 2;
        }
    }
}

fn longest(store: &impl Store) -> usize {
    store.longest().min(10_000)
}

fn number_of(entry: &[u8]) -> u32 {
    u32::from_le_bytes(*entry.first_chunk().unwrap())
}

/// Returns the contents of an entry, which begin with its number. Few are long.
fn contents(number: u32, longest: usize) -> Vec<u8> {
    let mut random = fastrand::Rng::with_seed(number.into());
    let longest = if random.u8(..) < 4 { longest } else { longest.min(60) };
    let byte = if random.bool() { 0xff } else { random.u8(..) };
    let mut contents = vec![byte; random.usize(4..=longest)];
    contents[..4].copy_from_slice(&number.to_le_bytes());
    contents
}

/// Polls a future up to `times` times, and then drops it.
pub(crate) fn poll<T>(future: impl Future<Output = T>, times: usize) -> Option<T> {
    let mut future = pin!(future);
    (0..times).find_map(|_| match future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    })
}

/// Returns the output of a future that is ready at once.
pub(crate) fn now<T>(future: impl Future<Output = T>) -> T {
    poll(future, 1).unwrap()
}
