//! A caller that makes random calls, and knows what its store must contain.

use super::calls::{attempt, entry, filler, forget, number_of, read_from};
use kafka_edge::{FlashStore, Store, StoreError};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Debug;
use test_support::chip::Flash;

type Subject<const W: usize, const P: usize> = FlashStore<Flash<W, P>, 256>;

pub(crate) struct Oracle<const W: usize, const P: usize> {
    /// The entries that were pushed, and are still needed.
    pub(crate) needed: BTreeSet<u64>,
    pub(crate) next: u64,
    /// The entries below this number are of format 1, so the store does not know their numbers.
    pub(crate) legacy_end: u64,
    pub(crate) values: BTreeMap<u16, Vec<u8>>,
    /// The value of a call that has not returned.
    unsure: Option<(u16, Vec<u8>)>,
    synced_end: u64,
    keys: u16,
    flash: Flash<W, P>,
    random: fastrand::Rng,
}

/// The device restarts.
struct Reset;

impl<const W: usize, const P: usize> Oracle<W, P> {
    pub(crate) fn new(flash: &Flash<W, P>, keys: u16, seed: u64) -> Self {
        let (needed, values, unsure) = Default::default();
        let (flash, random) = (flash.clone(), fastrand::Rng::with_seed(seed));
        Self { needed, next: 0, legacy_end: 0, values, unsure, synced_end: 0, keys, flash, random }
    }

    /// Makes `steps` random calls. Checks the whole store at the start, after each reset, and after a restart at the end.
    pub(crate) fn run(&mut self, mut steps: usize) {
        loop {
            let (store, is_last) = (&mut self.flash.boot(), steps == 0);
            let mut result = self.check(store);
            while result.is_ok() && steps > 0 {
                steps -= 1;
                result = self.step(store);
            }
            if is_last && result.is_ok() {
                return;
            }
        }
    }

    fn check(&mut self, store: &mut Subject<W, P>) -> Result<(), Reset> {
        let info = self.call(async || store.open_store().await)?;
        self.call(async || store.reserve_values(0, usize::from(self.keys) * (49 + W)).await)?;
        assert!(!info.has_lost_values);
        assert!((self.synced_end..=self.next + 1).contains(&info.synced_end), "{info:?}");
        if info.synced_end > self.next {
            self.needed.insert(self.next);
            self.next += 1;
        }
        self.read(store, 0)?;
        (0..self.keys).try_for_each(|key| self.load(store, key))
    }

    fn step(&mut self, store: &mut Subject<W, P>) -> Result<(), Reset> {
        let (key, number) = (self.random.u16(..self.keys), self.random.u64(..=self.next));
        match self.random.u8(..32) {
            0..15 => self.push(store),
            15..22 => self.save(store, key),
            22..28 => self.call(async || store.sync().await),
            28 => self.load(store, key),
            29 => self.read(store, number.max(self.legacy_end)),
            30 => self.forget(store, number),
            _ => self.compact(store),
        }
    }

    fn push(&mut self, store: &mut Subject<W, P>) -> Result<(), Reset> {
        let number = self.next;
        for round in 0.. {
            let push = async || match store.push_numbered(number, filler(number)).await {
                Err(StoreError::Full) => Ok(false),
                result => result.map(|()| true),
            };
            match (self.call(push)?, round) {
                (true, _) => break,
                (_, 0) => self.compact(store)?,
                (_, 1) => self.forget(store, number)?,
                _ => panic!("full of forgotten entries"),
            }
        }
        self.needed.insert(number);
        (self.next, self.synced_end) = (number + 1, number + 1);
        Ok(())
    }

    fn forget(&mut self, store: &mut Subject<W, P>, number: u64) -> Result<(), Reset> {
        self.needed = self.needed.split_off(&number);
        if number >= self.legacy_end.max(1) && self.random.bool() {
            return self.call(async || store.forget_before(number, |_| false).await);
        }
        let seen = self.call(async || read_from(store, 0).await)?;
        let count = seen.iter().flatten().filter(|seen| **seen < number).count();
        self.call(async || forget(store, count).await)
    }

    fn compact(&mut self, store: &mut Subject<W, P>) -> Result<(), Reset> {
        self.needed.retain(|_| self.random.u8(..3) == 0);
        let is_needed = |entry: &[u8]| self.needed.contains(&number_of(entry));
        self.call(async || store.compact_entries(is_needed).await)
    }

    fn read(&self, store: &mut Subject<W, P>, from: u64) -> Result<(), Reset> {
        let seen = self.call(async || read_from(store, from).await)?;
        let numbers = || seen.iter().flatten();
        assert!(numbers().chain([&self.next]).is_sorted_by(|a, b| a < b), "{seen:?}");
        let found = numbers().filter(|number| **number >= from && self.needed.contains(number));
        assert!(found.eq(self.needed.range(from..)), "from {from}: {seen:?}, {:?}", self.needed);
        Ok(())
    }

    fn save(&mut self, store: &mut Subject<W, P>, key: u16) -> Result<(), Reset> {
        let value = if self.random.u8(..10) == 0 { Vec::new() } else { entry(self.random.u64(..)) };
        self.unsure = Some((key, value.clone()));
        self.call(async || store.save_deferred(key, &value).await)?;
        self.values.extend(self.unsure.take());
        Ok(())
    }

    fn load(&mut self, store: &mut Subject<W, P>, key: u16) -> Result<(), Reset> {
        let mut value = [0; 256];
        let len = self.call(async || store.load_value(key, &mut value).await)?;
        let unsure = self.unsure.take_if(|unsure| unsure.0 == key);
        self.values.extend(unsure.filter(|unsure| unsure.1 == value[..len]));
        assert_eq!(value[..len], *self.values.entry(key).or_default(), "key {key}");
        Ok(())
    }

    /// Repeats a call that hangs or fails, as the client does. A power cut, or sometimes the watchdog, resets the device.
    fn call<T, E: Debug>(&self, mut call: impl AsyncFnMut() -> Result<T, E>) -> Result<T, Reset> {
        for _ in 0..20 {
            let fault = self.flash.chip().fault;
            let may_fail = self.flash.chip().failing > 0;
            let (result, mut chip) = (attempt(call()), self.flash.chip());
            match result {
                _ if chip.failing > 1000 => return Err(Reset),
                Some(Ok(output)) => return Ok(output),
                Some(Err(error)) => {
                    let has_struck = fault.is_some() && chip.fault.is_none();
                    assert!(may_fail || has_struck || chip.verifies, "{error:?} without a fault");
                }
                None if chip.random.u8(..3) == 0 => return Err(Reset),
                None => {}
            }
        }
        panic!("the call fails for good");
    }
}
