//! A store in a file. `docs/spec/file-format.md` specifies the formats.
//!
//! The [`container`] is a file of the current format. It has a [`header`], a [`journal`] and a [`table`] of segments, and [`frame`]
//! encodes their contents. [`occupancy`] tracks the addresses of the segments, and [`cache`] keeps those that were read last. All I/O
//! passes through the [`medium`] to the [`disk`].
//!
//! When a file is opened, `detect` recognizes its format, [`blank`] starts a new store, and [`migration`] replaces one that [`format1`]
//! reads.

mod blank;
mod cache;
mod container;
mod detect;
mod disk;
mod format1;
mod frame;
mod header;
mod journal;
mod medium;
mod migration;
mod occupancy;
mod table;
#[cfg(test)]
mod tests;

use crate::base::bytes::copy;
use crate::status::cause::Cause;
use crate::store::file::blank::initialize;
use crate::store::file::container::Container;
use crate::store::file::detect::{Format, detect};
use crate::store::file::disk::{Directory, DiskFile, LockedFile, Paths, describe, is_full};
use crate::store::file::frame::{LONGEST, OVERHEAD};
use crate::store::file::medium::Medium;
use crate::store::file::migration::{Migration, explain_rename};
use crate::store::file::table::Entry;
use crate::store::{Store, StoreError, StoreInfo};
use std::fmt;
use std::io::{self, ErrorKind};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// The lowest size limit. The smallest journal takes almost half of it.
const MIN_SIZE: u64 = 128 << 10;

/// A store in a file, for hosts.
///
/// After [`sync`](Store::sync), all entries and values survive a loss of power. Entries and values can have 2 MiB.
/// Calls block the thread, and their futures are ready at once.
///
/// While there is no network, the file grows until it reaches its [size limit](Self::max_size) or the disk is full. Then
/// senders wait. The store needs no free disk space to drain, and the file shrinks when most of its entries are forgotten. A
/// flipped bit or a bad sector loses only the entries that it touches.
///
/// ```
/// use kafka_edge::FileStore;
///
/// # fn main() -> std::io::Result<()> {
/// # let directory = tempfile::tempdir()?;
/// # let path = directory.path().join("lines.state");
/// let store = FileStore::open(&path)?.max_size(500 << 20)?;
/// // Nobody else can open it now.
/// assert!(FileStore::open(&path).is_err());
/// # Ok(())
/// # }
/// ```
pub struct FileStore {
    path: PathBuf,
    directory: Box<dyn Directory>,
    /// `false` if a loss of power could undo the creation or renaming of a file.
    is_directory_synced: bool,
    container: Container,
    /// The file of format 1 that has the entries, until they fit in the container.
    migration: Option<Migration>,
    /// The buffer in which the caller writes an entry.
    buffer: Vec<u8>,
}

impl FileStore {
    /// Opens the store in a file, and creates the file if it does not exist. A file that is empty or has only zeros becomes a new
    /// store. The file can be a mount point, as in a container.
    ///
    /// A file of an earlier format is migrated, after which earlier releases refuse it. Migration replaces it with a second
    /// file, whose name ends with `.new`. If the disk has no room for a copy of the old entries, that file remains a part of the
    /// store until enough of them are forgotten.
    ///
    /// # Errors
    /// - [`ErrorKind::ResourceBusy`] if another store has opened the file.
    /// - [`ErrorKind::InvalidData`] if the file is something else, has a newer format, or has lost both of its headers. It is
    ///   left untouched.
    /// - [`ErrorKind::Unsupported`] if the file has an earlier format and is a mount point, which cannot be replaced.
    /// - The errors of the file system.
    pub fn open(path: impl AsRef<Path>) -> io::Result<FileStore> {
        let path = path.as_ref();
        let open =
            || Self::open_in(path, Box::new(LockedFile::open(path)?), Box::new(Paths::of(path)?));
        open().map_err(|error| describe(path, &error))
    }

    /// Limits the file to `bytes`. By default, only the disk limits it. The file does not remember the limit.
    ///
    /// At the limit, the store is full: senders wait, or [`Options::drop_oldest`](crate::Options::drop_oldest) applies. An entry
    /// can have a quarter of the limit, and the client refuses longer records as too large.
    ///
    /// A file that is already longer keeps all of its entries. It takes new ones only within the limit, and shrinks as it drains.
    ///
    /// # Errors
    /// - [`ErrorKind::InvalidInput`] if `bytes` is less than 128 KiB.
    /// - The errors of the file system.
    pub fn max_size(mut self, bytes: u64) -> io::Result<FileStore> {
        self.run(|store| {
            if bytes < MIN_SIZE {
                let text =
                    format!("a size limit of {bytes} bytes is below the minimum of {MIN_SIZE}");
                return Err(io::Error::new(ErrorKind::InvalidInput, text));
            }
            store.container.set_max_len(bytes);
            store.release_space()
        })?;
        Ok(self)
    }

    /// Empties the file, whatever it contains, so that it opens as a new store. Records that were not delivered are lost. Does
    /// nothing if the file does not exist.
    ///
    /// # Errors
    /// - [`ErrorKind::ResourceBusy`] if a store has opened the file.
    /// - The errors of the file system.
    pub fn erase(path: impl AsRef<Path>) -> io::Result<()> {
        let path = path.as_ref();
        let erase = || {
            if !path.try_exists()? {
                return Ok(());
            }
            let file = LockedFile::open(path)?;
            file.truncate(0)?;
            file.sync()?;
            Paths::of(path)?.remove_new()
        };
        erase().map_err(|error| describe(path, &error))
    }

    fn open_in(
        path: &Path,
        file: Box<dyn DiskFile>,
        directory: Box<dyn Directory>,
    ) -> io::Result<Self> {
        let (migration, container) = match detect(Medium::new(file)?)? {
            Format::Blank(mut medium) => {
                let header = initialize(&mut medium)?;
                (None, Container::open(medium, header)?)
            }
            Format::Two(medium, header) => (None, Container::open(medium, header)?),
            Format::One { reader, is_draining } => {
                let (migration, container) = Migration::begin(reader, &*directory, is_draining)?;
                (Some(migration), container)
            }
        };
        // Pages of the buffer that are never used take no memory.
        let (path, buffer) = (path.into(), vec![0; LONGEST]);
        let mut store =
            Self { path, directory, is_directory_synced: false, container, migration, buffer };
        store.migrate()?;
        if let Some(migration) = &mut store.migration {
            migration.mark_draining()?;
        }
        Ok(store)
    }

    /// Completes a migration if the remaining entries fit.
    fn migrate(&mut self) -> io::Result<()> {
        self.migrate_needed(self.migration.as_ref().map_or(0, Migration::backlog), |_| true)
    }

    /// Completes a migration if the needed entries, which have `size` bytes, fit.
    fn migrate_needed(
        &mut self,
        size: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> io::Result<()> {
        if let Some(migration) = &mut self.migration
            && migration.copy_to(&mut self.container, size, is_needed)?
        {
            self.directory.rename_new().map_err(explain_rename)?;
            (self.migration, self.is_directory_synced) = (None, false);
        }
        if !self.is_directory_synced {
            self.directory.sync()?;
            self.is_directory_synced = true;
        }
        Ok(())
    }

    fn read_entries(
        &mut self,
        rank: u64,
        each: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> io::Result<()> {
        self.run(|store| match &mut store.migration {
            Some(_) if rank > 0 => Ok(()),
            Some(migration) => migration.read(each).map(drop),
            None => store.container.read(rank, each).map(drop),
        })
    }

    /// Returns the number of intact entries before the first one that is needed.
    fn count_unneeded(&mut self, mut is_needed: impl FnMut(&[u8]) -> bool) -> io::Result<usize> {
        let mut count = 0;
        self.read_entries(0, |entry| {
            if entry.bytes.is_some_and(&mut is_needed) {
                return ControlFlow::Break(());
            }
            count += usize::from(entry.bytes.is_some());
            ControlFlow::Continue(())
        })?;
        Ok(count)
    }

    /// Forgets the entries below `rank`, and then `count` intact ones.
    fn forget_entries(&mut self, rank: u64, mut count: usize) -> io::Result<()> {
        let each = |entry: Entry<'_>| {
            if count == 0 {
                return ControlFlow::Break(());
            }
            count -= usize::from(entry.bytes.is_some());
            ControlFlow::Continue(())
        };
        self.run(|store| match &mut store.migration {
            Some(migration) if rank > 0 => migration.forget(|_| ControlFlow::Continue(())),
            Some(migration) => migration.forget(each),
            None => store.container.read(rank, each).map(|end| store.container.forget(end)),
        })?;
        // The entries are forgotten even if this fails.
        if let Err(error) = self.run(Self::release_space) {
            log::warn!("the store cannot shrink: {error}");
        }
        Ok(())
    }

    fn save_value(&mut self, key: u16, value: &[u8]) -> io::Result<()> {
        if value.len() > self.longest() {
            return Err(ErrorKind::InvalidInput.into());
        }
        self.run(|store| store.container.save(key, value))
    }

    fn release_space(&mut self) -> io::Result<()> {
        self.migrate()?;
        if self.migration.is_none() { self.container.shrink() } else { Ok(()) }
    }

    /// Runs `operation`, and adds the path to its error.
    fn run(&mut self, operation: impl FnOnce(&mut Self) -> io::Result<()>) -> io::Result<()> {
        operation(self).map_err(|error| describe(&self.path, &error))
    }
}

impl Store for FileStore {
    type Error = io::Error;

    fn longest(&self) -> usize {
        // A longer entry might not fit beside the journal even in an empty store, and would wait forever.
        (self.container.max_len() / 4).min(LONGEST as u64) as usize
    }

    async fn sync(&mut self) -> io::Result<()> {
        self.run(|store| store.container.sync())
    }

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        // An earlier client may have left unsynced entries in this store.
        self.run(|store| store.container.commit()).map_err(|error| self.cause_of(&error))?;
        let header = self.container.header();
        Ok(StoreInfo {
            value_overhead: OVERHEAD as u16,
            has_lost_values: header.has_lost_values,
            ..StoreInfo::new(header.tail.rank)
        })
    }

    fn cause_of(&self, error: &io::Error) -> Cause {
        log::warn!("the store fails: {error}");
        Cause::StoreFailed
    }

    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> io::Result<usize> {
        self.run(|store| store.container.reserve_values(needed as u64, wanted as u64))?;
        Ok(self.container.value_room() as usize)
    }

    fn is_nearly_full(&self) -> bool {
        false
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<io::Error>> {
        self.run(Self::migrate)?;
        if self.migration.is_some() {
            return Err(StoreError::Full);
        }
        let longest = self.longest();
        let len = fill(self.buffer.get_mut(..longest).unwrap_or_default()).min(longest);
        let rank = number.saturating_add(1);
        match self.run(|store| store.container.push(Entry { rank, bytes: store.buffer.get(..len) }))
        {
            // If the store is empty, waiting for deliveries would not help.
            Err(error) if is_full(&error) && self.container.backlog() > 0 => Err(StoreError::Full),
            result => Ok(result?),
        }
    }

    async fn read_from(
        &mut self,
        number: u64,
        mut each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> io::Result<()> {
        self.read_entries(lowest_rank(number), |entry| each(entry.bytes.unwrap_or_default()))
    }

    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> io::Result<()> {
        // The entries are counted first, so that damage before the first needed one stays visible.
        let count = if number == 0 { self.count_unneeded(is_needed)? } else { 0 };
        self.forget_entries(lowest_rank(number), count)
    }

    async fn compact_entries(
        &mut self,
        mut is_needed: impl FnMut(&[u8]) -> bool,
    ) -> io::Result<()> {
        self.run(|store| {
            if let Some(migration) = &mut store.migration {
                let size = migration.measure(&mut is_needed)?;
                return store.migrate_needed(size, is_needed);
            }
            store.container.compact(is_needed)?;
            store.release_space()
        })
    }

    async fn save_deferred(&mut self, key: u16, value: &[u8]) -> Result<(), StoreError<io::Error>> {
        self.save_value(key, value)
            .map_err(|error| if is_full(&error) { StoreError::Full } else { error.into() })
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> io::Result<usize> {
        Ok(copy(self.container.value(key), value))
    }
}

impl Drop for FileStore {
    fn drop(&mut self) {
        // Nothing that was promised depends on this. It keeps forgotten entries from reappearing.
        let _ = self.container.flush();
    }
}

impl fmt::Debug for FileStore {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("FileStore").field("path", &self.path).finish_non_exhaustive()
    }
}

/// Returns the lowest rank of an entry with `number`. Entries before the first numbered one have the number 0 too.
fn lowest_rank(number: u64) -> u64 {
    if number == 0 { 0 } else { number.saturating_add(1) }
}
