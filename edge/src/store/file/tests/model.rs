//! A model of a directory on a disk with a page cache, limited space, and faults.

use crate::FileStore;
use crate::store::file::disk::{Directory, DiskFile};
use std::io::{self, ErrorKind};
use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use test_support::seeds::stride;

const SECTOR: usize = 512;
const PAGE: usize = 4096;

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Fault {
    /// All operations fail until the restart, which loses, zeroes or keeps each unsynced sector.
    PowerLoss,
    /// All operations fail until the restart, which keeps the page cache.
    Kill,
    /// One operation or a series of them fails. A failed sync marks its pages as clean, as on Linux.
    Error,
}

pub(super) const FAULTS: [Fault; 3] = [Fault::PowerLoss, Fault::Kill, Fault::Error];

/// Calls `run` without a fault, and then with each of `faults` at each operation of that run. Unless the run is
/// thorough, the faults take turns.
pub(super) fn at_every_operation(seed: u64, faults: &[Fault], run: impl Fn(&Disk)) {
    let disk = Disk::new(seed);
    run(&disk);
    let operations = disk.state().operations;
    for at in 0..operations {
        for fault in faults.iter().skip(at % stride(faults.len())).step_by(stride(faults.len())) {
            println!("seed {seed}: {fault:?} at {at} of {operations}");
            let disk = Disk::new(seed << 32 | at as u64);
            disk.plan(*fault, at);
            run(&disk);
        }
    }
}

#[derive(Clone)]
pub(super) struct Disk(Arc<Mutex<State>>);

#[derive(Default)]
pub(super) struct State {
    files: Vec<File>,
    names: Names,
    durable_names: Names,
    random: fastrand::Rng,
    fault: Option<Fault>,
    /// The operations that fail.
    failing: Range<usize>,
    pub(super) free: usize,
    /// `true` if other programs take all space that is released.
    pub(super) is_contested: bool,
    /// `true` if `PATH` is mounted singly, so that it cannot be replaced.
    pub(super) is_mount_point: bool,
    /// `RLIMIT_FSIZE`.
    pub(super) max_len: usize,
    /// A page of `PATH` that cannot be read, or written in part.
    pub(super) bad_page: Option<usize>,
    /// The greatest length that a write has given a file.
    pub(super) longest_file: usize,
    pub(super) operations: usize,
    pub(super) syncs: usize,
    pub(super) bytes_read: usize,
    /// The size of the pages that syncs have written.
    pub(super) bytes_written: usize,
}

/// The indices of the files `PATH` and `PATH.new`.
#[derive(Clone, Copy, Default)]
struct Names {
    path: usize,
    new: Option<usize>,
}

#[derive(Default)]
struct File {
    cached: Vec<u8>,
    durable: Vec<u8>,
    unsynced: Vec<(usize, Vec<u8>)>,
}

impl Disk {
    pub(super) fn new(seed: u64) -> Self {
        let (random, files) = (fastrand::Rng::with_seed(seed), vec![File::default()]);
        let state = State { files, random, free: 1 << 30, max_len: usize::MAX, ..State::default() };
        Self(Arc::new(Mutex::new(state)))
    }

    pub(super) fn with_file(bytes: &[u8]) -> Self {
        let disk = Self::new(0);
        disk.install(bytes, &[]);
        disk
    }

    /// Sets the contents of `PATH` and `PATH.new`.
    pub(super) fn install(&self, path: &[u8], new: &[u8]) {
        let (mut state, names) = (self.state(), Names { path: 0, new: Some(1) });
        let file =
            |bytes: &[u8]| File { cached: bytes.into(), durable: bytes.into(), unsynced: vec![] };
        (state.files, state.names, state.durable_names) =
            (vec![file(path), file(new)], names, names);
    }

    pub(super) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the contents of `PATH`.
    pub(super) fn file(&self) -> Vec<u8> {
        let state = self.state();
        state.files[state.names.path].cached.clone()
    }

    pub(super) fn open(&self) -> io::Result<FileStore> {
        let file = Handle { disk: self.clone(), index: self.state().names.path };
        FileStore::open_in("model".as_ref(), Box::new(file), Box::new(self.clone()))
    }

    /// Opens the store, and tries again after a planned fault.
    pub(super) fn open_through_faults(&self) -> FileStore {
        for _ in 0..100 {
            self.restart();
            if let Ok(store) = self.open() {
                return store;
            }
        }
        self.open().unwrap()
    }

    /// Plans a fault for the operation after the next `after` ones.
    pub(super) fn plan(&self, fault: Fault, after: usize) {
        let mut state = self.state();
        let (start, len) = (state.operations + after, [1, 1, 3, 25][state.random.usize(..4)]);
        state.failing = start..if fault == Fault::Error { start + len } else { usize::MAX };
        state.fault = Some(fault);
    }

    /// Returns `true` if the process has died.
    pub(super) fn is_down(&self) -> bool {
        let state = self.state();
        state.failing.end == usize::MAX && state.operations > state.failing.start
    }

    /// Returns `true` if an operation after the first `operations` ones has failed.
    pub(super) fn has_failed_since(&self, operations: usize) -> bool {
        let state = self.state();
        state.failing.start < state.operations && operations < state.failing.end
    }

    /// Lets a new process start, if the last one has died.
    pub(super) fn restart(&self) {
        if self.is_down() {
            let mut state = self.state();
            state.failing = 0..0;
            if state.fault == Some(Fault::PowerLoss) {
                state.lose_power();
            }
        }
    }

    /// Ends a store without letting it write. A planned fault remains planned.
    pub(super) fn kill(&self, store: FileStore) {
        let planned = std::mem::replace(&mut self.state().failing, 0..usize::MAX);
        let operations = self.state().operations;
        drop(store);
        let mut state = self.state();
        (state.failing, state.operations) = (planned, operations);
    }

    /// Cuts the power, and opens the store again.
    pub(super) fn power_cycle(&self, store: FileStore) -> FileStore {
        self.kill(store);
        self.state().lose_power();
        self.open_through_faults()
    }

    /// Counts an operation, which may be one that fails.
    fn operation(&self) -> io::Result<MutexGuard<'_, State>> {
        let mut state = self.state();
        state.count().map(|()| state)
    }
}

impl State {
    fn count(&mut self) -> io::Result<()> {
        self.operations += 1;
        if self.failing.contains(&(self.operations - 1)) {
            Err(io::Error::other("EIO"))
        } else {
            Ok(())
        }
    }

    /// Returns `true` if the failed operation has reached the system, which those of a dead process do not.
    fn has_begun(&self) -> bool {
        self.failing.end != usize::MAX || self.operations == self.failing.start + 1
    }

    pub(super) fn lose_power(&mut self) {
        let size = self.free + self.used();
        if self.random.bool() {
            self.names = self.durable_names;
        }
        self.durable_names = self.names;
        for file in &mut self.files {
            let len = if self.random.bool() { file.cached.len() } else { file.durable.len() };
            file.write_back_in_part(&mut self.random);
            file.durable.truncate(len);
            file.cached.clone_from(&file.durable);
        }
        if !self.is_contested {
            self.free = size.saturating_sub(self.used());
        }
    }

    fn used(&self) -> usize {
        let indices = self.names.new.into_iter().chain([self.names.path]);
        indices.map(|index| self.files[index].cached.len()).sum()
    }

    /// Returns the bad page, if it is in this range of this file.
    fn bad_part(&self, index: usize, range: &Range<usize>) -> Option<Range<usize>> {
        let start = self.bad_page.filter(|_| index == 0)? * PAGE;
        let page = start..self.files[index].cached.len().min(start + PAGE);
        (page.start < range.end && range.start < page.end).then_some(page)
    }
}

impl File {
    /// Loses, zeroes or keeps each sector of each unsynced write.
    fn write_back_in_part(&mut self, random: &mut fastrand::Rng) {
        put(&mut self.durable, self.cached.len(), &[]);
        let odds = [1, 2, 4, 30][random.usize(..4)];
        for (mut at, bytes) in self.unsynced.drain(..) {
            let (first, rest) = bytes.split_at(bytes.len().min(SECTOR - at % SECTOR));
            for sector in [first].into_iter().chain(rest.chunks(SECTOR)) {
                if random.u8(..odds) > 0 {
                    put(&mut self.durable, at, sector);
                } else if random.bool() {
                    // A torn write does not harm the bytes that it would not have changed.
                    let pairs = self.durable.iter_mut().skip(at).zip(sector);
                    pairs.filter(|(old, new)| **old != **new).for_each(|(old, _)| *old = 0);
                }
                at += sector.len();
            }
        }
    }
}

fn put(file: &mut Vec<u8>, at: usize, bytes: &[u8]) {
    file.append(&mut vec![0; (at + bytes.len()).saturating_sub(file.len())]);
    file[at..at + bytes.len()].copy_from_slice(bytes);
}

impl Directory for Disk {
    fn open_new(&self) -> io::Result<Box<dyn DiskFile>> {
        let state = &mut *self.operation()?;
        let index = *state.names.new.get_or_insert_with(|| {
            state.files.push(File::default());
            state.files.len() - 1
        });
        Ok(Box::new(Handle { disk: self.clone(), index }))
    }

    fn rename_new(&self) -> io::Result<()> {
        let mut state = self.operation()?;
        if state.is_mount_point {
            return Err(ErrorKind::ResourceBusy.into());
        }
        state.free += state.files[state.names.path].cached.len() * usize::from(!state.is_contested);
        state.names.path = state.names.new.take().unwrap();
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        self.operation().map(|mut state| state.durable_names = state.names)
    }
}

struct Handle {
    disk: Disk,
    index: usize,
}

impl DiskFile for Handle {
    fn len(&self) -> io::Result<u64> {
        Ok(self.disk.operation()?.files[self.index].cached.len() as u64)
    }

    fn read(&self, at: u64, bytes: &mut [u8]) -> io::Result<()> {
        let (mut state, range) = (self.disk.operation()?, at as usize..at as usize + bytes.len());
        if state.bad_part(self.index, &range).is_some() {
            return Err(io::Error::other("EIO"));
        }
        state.bytes_read += bytes.len();
        bytes.copy_from_slice(&state.files[self.index].cached[range]);
        Ok(())
    }

    fn write(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        let (state, at, mut len) = (&mut *self.disk.state(), at as usize, bytes.len());
        let (mut result, file_len) = (state.count(), state.files[self.index].cached.len());
        if result.is_err() {
            len = if state.has_begun() { state.random.usize(..=len) } else { 0 };
        }
        for (end, kind) in [
            (file_len + state.free, ErrorKind::StorageFull),
            (state.max_len, ErrorKind::FileTooLarge),
        ] {
            if at + len > end {
                (len, result) = (end.saturating_sub(at), result.and(Err(kind.into())));
            }
        }
        match state.bad_part(self.index, &(at..at + len)) {
            Some(page) if at <= page.start && page.end <= at + len => state.bad_page = None,
            Some(_) => return Err(io::Error::other("EIO")),
            None => {}
        }
        if len > 0 {
            assert!(at <= file_len, "a hole reserves no space");
            let file = &mut state.files[self.index];
            put(&mut file.cached, at, &bytes[..len]);
            file.unsynced.push((at, bytes[..len].to_vec()));
            state.free -= file.cached.len() - file_len;
            state.longest_file = state.longest_file.max(at + len);
        }
        result
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        let state = &mut *self.disk.operation()?;
        let released = state.files[self.index].cached.split_off(len as usize);
        state.free += released.len() * usize::from(!state.is_contested);
        Ok(())
    }

    fn sync(&self) -> io::Result<()> {
        let state = &mut *self.disk.state();
        if let Err(error) = state.count() {
            if state.has_begun() {
                state.files[self.index].write_back_in_part(&mut state.random);
            }
            return Err(error);
        }
        let (file, mut pages) = (&mut state.files[self.index], std::collections::BTreeSet::new());
        for (at, bytes) in file.unsynced.drain(..) {
            put(&mut file.durable, at, &bytes);
            pages.extend(at / PAGE..(at + bytes.len()).div_ceil(PAGE));
        }
        file.durable.resize(file.cached.len(), 0);
        state.syncs += 1;
        state.bytes_written += pages.len() * PAGE;
        Ok(())
    }
}
