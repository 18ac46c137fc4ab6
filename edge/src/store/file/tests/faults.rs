//! A crash or an error at every operation, checked against the contract of `Store`.

use super::model::{Disk, FAULTS, Fault, at_every_operation};
use super::*;
use std::collections::{BTreeMap, BTreeSet};

#[test]
fn a_loss_of_power_at_any_operation_keeps_what_was_synced() {
    check_script(Fault::PowerLoss);
}

#[test]
fn a_kill_at_any_operation_keeps_what_was_synced() {
    check_script(Fault::Kill);
}

#[test]
fn an_error_at_any_operation_loses_nothing() {
    check_script(Fault::Error);
}

/// Grows the journal, fills the disk, compacts, and shrinks both the journal and the file.
fn check_script(fault: Fault) {
    use Call::*;
    let mut script =
        vec![Push(300), Save(0, 30), Push(900), Save(1, 700), Sync, Push(50), Forget(1)];
    script.extend([Save(2, 6000), Save(3, 5500), Save(2, 0), Save(3, 20), Sync, TakeSpace]);
    script.extend([Push(40), Push(9000), Push(700), Push(12_000), Push(9000), Push(100_000), Sync]);
    script.extend([
        Compact(2),
        Push(600),
        Save(0, 40),
        Read,
        Forget(100),
        Push(80),
        Save(1, 9),
        Sync,
    ]);
    for seed in seeds() {
        at_every_operation(seed, &[fault], |disk| {
            let mut expected = Expected::default();
            let store = script
                .iter()
                .fold(disk.open_through_faults(), |store, call| expected.call(disk, store, *call));
            expected.check_restart(&mut disk.power_cycle(store));
        });
    }
}

#[test]
fn random_calls_survive_a_series_of_faults() {
    for seed in seeds().flat_map(|seed| 4 * seed..4 * seed + 4) {
        println!("seed {seed}");
        let (disk, mut random) = (Disk::new(seed), fastrand::Rng::with_seed(seed));
        disk.state().free = random.usize(100_000..500_000);
        let (mut store, mut expected) = (disk.open().unwrap(), Expected::default());
        for step in 0..1000 {
            let longest = [60, 60, 600, 3000, 20_000][random.usize(..5)];
            let call = match random.u8(..100) {
                0..60 => Call::Push(random.usize(8..longest)),
                60..75 => Call::Save(random.u16(..KEYS), random.usize(..longest.min(8000))),
                75..88 => Call::Sync,
                88..93 if step % 400 > 200 => Call::Forget(random.u64(..60)),
                93..95 => Call::Compact(random.u64(2..8)),
                95..97 => Call::Read,
                97 if step % 3 == 0 => Call::Limit(random.u64(128 << 10..400 << 10)),
                97 => {
                    store = disk.power_cycle(store);
                    expected.check_restart(&mut store);
                    continue;
                }
                _ if disk.is_down() => continue,
                _ => {
                    disk.plan(FAULTS[random.usize(..3)], random.usize(..30));
                    continue;
                }
            };
            store = expected.call(&disk, store, call);
        }
    }
}

/// The second start reads headers that the disk does not have yet.
#[test]
fn a_loss_of_power_during_recovery_from_a_kill_loses_nothing() {
    for seed in seeds().flat_map(|seed| 3 * seed..3 * seed + 3) {
        for (kill, cut) in (0..20).flat_map(|kill| (0..20).map(move |cut| (kill, cut))) {
            let (disk, mut expected) =
                (Disk::new(seed << 16 | kill << 8 | cut), Expected::default());
            let mut store = disk.open().unwrap();
            for call in [Call::Push(20), Call::Save(0, 20), Call::Sync] {
                store = expected.call(&disk, store, call);
            }
            disk.kill(store);
            for (fault, after) in [(Fault::Kill, kill), (Fault::PowerLoss, cut)] {
                disk.plan(fault, after as usize);
                drop(disk.open());
                disk.restart();
            }
            expected.check_restart(&mut disk.open_through_faults());
        }
    }
}

const KEYS: u16 = 4;

#[derive(Clone, Copy, Debug)]
enum Call {
    Push(usize),
    Save(u16, usize),
    Sync,
    Read,
    Forget(u64),
    /// Keeps the entries whose numbers are multiples of this.
    Compact(u64),
    /// Other programs fill the disk.
    TakeSpace,
    /// Sets a size limit until the next restart.
    Limit(u64),
}

/// The contents that a store may have.
#[derive(Default)]
struct Expected {
    needed: BTreeSet<u64>,
    front: u64,
    synced: u64,
    next: u64,
    values: BTreeMap<u16, Vec<u8>>,
    deferred: Vec<(u16, Vec<u8>)>,
    saves: u8,
}

impl Expected {
    /// Makes a call, and restarts the store if the process dies.
    fn call(&mut self, disk: &Disk, mut store: FileStore, call: Call) -> FileStore {
        if let Err(error) = self.try_call(disk, &mut store, call) {
            let is_planned = error.to_string() == "model: EIO";
            let needs_room = matches!(call, Call::Push(_) | Call::Save(..));
            assert!(
                is_planned || needs_room && error.kind() == io::ErrorKind::StorageFull,
                "{call:?}: {error}"
            );
        }
        if disk.is_down() {
            disk.kill(store);
            store = disk.open_through_faults();
            self.check_restart(&mut store);
            // Whatever has survived is durable now.
            store = disk.power_cycle(store);
            self.check_restart(&mut store);
        }
        store
    }

    fn try_call(&mut self, disk: &Disk, store: &mut FileStore, call: Call) -> io::Result<()> {
        match call {
            Call::Push(len) => {
                if push(store, self.next, len)? {
                    self.needed.insert(self.next);
                    self.next += 1;
                }
            }
            Call::Save(key, len) => {
                self.saves = self.saves.wrapping_add(1);
                save_deferred(store, key, &vec![self.saves; len])?;
                self.deferred.push((key, vec![self.saves; len]));
            }
            Call::Sync => {
                now(store.sync())?;
                self.values.extend(self.deferred.drain(..));
                self.synced = self.next;
            }
            Call::Read => self.check_entries(store, self.front.midpoint(self.next))?,
            Call::Forget(count) => {
                self.front = self.next.min(self.front + count);
                self.needed = self.needed.split_off(&self.front);
                // Only the number 0 makes the store look at entries.
                now(store.forget_before(self.front, |_| self.front == 0 || unreachable!()))?;
            }
            Call::Compact(step) => {
                self.needed.retain(|number| number % step == 0);
                now(store.compact_entries(|bytes| self.needed.contains(&number_of(bytes))))?;
            }
            Call::TakeSpace => disk.state().free = 0,
            Call::Limit(bytes) => {
                store.container.set_max_len(bytes);
                store.run(FileStore::release_space)?;
            }
        }
        Ok(())
    }

    fn check_entries(&self, store: &mut FileStore, first: u64) -> io::Result<()> {
        let numbers: Vec<_> =
            read(store, first)?.into_iter().map(|number| number.expect("no damage")).collect();
        assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
        assert!(numbers.iter().all(|number| (first..self.next).contains(number)), "{numbers:?}");
        assert_eq!(self.needed.range(first..).find(|number| !numbers.contains(number)), None);
        Ok(())
    }

    /// Checks that the store has all synced changes and a prefix of the others.
    fn check_restart(&mut self, store: &mut FileStore) {
        let info = now(store.open_store()).unwrap();
        assert!(!info.has_lost_values);
        assert!((self.synced..=self.next).contains(&info.synced_end), "{info:?}, {}", self.synced);
        (self.synced, self.next) = (info.synced_end, info.synced_end);
        self.front = self.front.min(self.next);
        self.needed.retain(|number| *number < self.next);
        if let Err(error) = self.check_entries(store, 0) {
            assert_eq!(error.to_string(), "model: EIO");
        }
        let mut deferred = self.deferred.drain(..);
        while (0..KEYS).any(|key| load(store, key) != *self.values.entry(key).or_default()) {
            self.values.extend([deferred.next().expect("a prefix of the deferred values")]);
        }
    }
}
