//! A store in a file.
//!
//! The file is a log. A record has the size of its contents as `u32`, their CRC-32C, and the contents, which begin with
//! a kind and a key. Records are only appended, so a crash can damage only the end of the file. When most of it is no
//! longer needed, the rest is copied to a new file, which replaces it.

use crate::base::bytes::copy;
use crate::store::{Store, StoreError};
use crc_fast::{CrcAlgorithm, checksum};
use same_file::Handle;
use std::collections::{BTreeMap, VecDeque};
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, BufRead, BufReader, BufWriter, ErrorKind, Read, Seek, SeekFrom, Write};
use std::ops::ControlFlow;
use std::path::{Path, PathBuf};

/// A store in a file, for hosts.
///
/// Pushed entries survive if the process is killed, and after [`sync`](Store::sync) also a loss of power. Entries and
/// values can have 2 MiB. While there is no network, the file grows until the disk is full. Then senders wait. Calls block the thread, and their futures are ready at once.
///
/// The file shrinks when most of its entries are forgotten. For that, there is a second file beside it, whose name ends
/// with `.new`.
///
/// ```
/// use kafka_edge::FileStore;
///
/// # fn main() -> std::io::Result<()> {
/// # let directory = tempfile::tempdir()?;
/// # let path = directory.path().join("lines.state");
/// let store = FileStore::open(&path)?;
/// // Nobody else can open it now.
/// assert!(FileStore::open(&path).is_err());
/// # Ok(())
/// # }
/// ```
#[derive(Debug)]
pub struct FileStore {
    path: PathBuf,
    file: File,
    /// The address of the next record.
    end: u64,
    /// `true` if all entries and values survive a loss of power.
    synced: bool,
    /// `true` after syncing failed. The disk may then lack any part of the file.
    failed: bool,
    /// The entries that are not forgotten.
    entries: VecDeque<Entry>,
    values: BTreeMap<u8, Vec<u8>>,
    /// The size of these entries.
    waiting: u64,
    /// The number of useless bytes that the file may have.
    spare: u64,
    /// The last record that was read or written.
    buffer: Vec<u8>,
}

/// The place of an entry's record in the file.
#[derive(Debug)]
struct Entry {
    at: u64,
    size: usize,
}

const MAGIC: [u8; 8] = *b"kafkaed1";
/// Size, checksum, kind and key.
const HEADER: usize = 10;
const LONGEST: usize = 2 << 20;
/// Replacing the file takes a few milliseconds, so it has to pay off.
const SPARE: u64 = 16 << 20;
const RESERVE: usize = 64 << 10;

/// A kind, and for values a key.
type Kind = [u8; 2];
const ENTRY: Kind = [0, 0];
const VALUE: u8 = 1;
/// The number of entries to forget follows.
const FORGET: Kind = [2, 0];
/// The address of this record follows. Everything before it has been synced.
const SYNCED: Kind = [3, 0];

impl FileStore {
    /// Opens the store in a file, and creates the file if it does not exist.
    ///
    /// # Errors
    /// - [`ErrorKind::ResourceBusy`] if another store has opened the file.
    /// - [`ErrorKind::InvalidData`] if the file is something else, or damaged in a way that no crash explains.
    /// - The errors of the file system.
    pub fn open(path: impl AsRef<Path>) -> io::Result<FileStore> {
        let path = path.as_ref();
        let open = || {
            let mut file = lock(path)?;
            // Another process may have replaced the file between the opening and the lock.
            while Handle::from_file(file.try_clone()?)? != Handle::from_path(path)? {
                file = lock(path)?;
            }
            let mut store = FileStore::new(path.canonicalize()?, file);
            store.replay()?;
            Ok(store)
        };
        open().map_err(|error| describe(path, &error))
    }

    fn new(path: PathBuf, file: File) -> FileStore {
        FileStore {
            path,
            file,
            end: 0,
            synced: false,
            failed: false,
            entries: VecDeque::new(),
            values: BTreeMap::new(),
            waiting: 0,
            spare: SPARE,
            // Memory that is not used costs nothing here.
            buffer: vec![0; HEADER + LONGEST],
        }
    }

    /// Reads the whole file, and removes the remains of a record at its end.
    fn replay(&mut self) -> io::Result<()> {
        let length = self.file.metadata()?.len();
        if length == 0 {
            return self.rewrite();
        }
        let mut reader = BufReader::new(self.file.try_clone()?);
        let mut magic = Vec::new();
        reader.by_ref().take(8).read_to_end(&mut magic)?;
        if magic != MAGIC {
            return Err(invalid("this is not a store of kafka-edge, choose another file"));
        }
        self.end = 8;
        while let Some(size) = read_record(&mut reader, &mut self.buffer)? {
            self.apply(size);
        }
        reader.seek(SeekFrom::Start(self.end))?;
        if was_synced(reader, self.end)? {
            return Err(self.damage(self.end));
        }
        self.file.set_len(self.end)?;
        self.reserve();
        Ok(())
    }

    /// Appends the record in the buffer.
    fn write(&mut self, size: usize) -> io::Result<()> {
        self.file.seek(SeekFrom::Start(self.end))?;
        let written = self.file.write_all(self.buffer.get(..size).unwrap_or_default());
        if written.is_err() {
            // Removes what was written of it. If that fails too, the next record overwrites it.
            let _ = self.file.set_len(self.end);
        }
        written.map(|()| self.apply(size))
    }

    /// Does what the record in the buffer says. Its place in the file is `end`.
    fn apply(&mut self, size: usize) {
        let contents = self.buffer.get(8..size).unwrap_or_default();
        match contents.split_first_chunk() {
            Some((&ENTRY, _)) => {
                self.entries.push_back(Entry { at: self.end, size });
                self.waiting += size as u64;
                self.synced = false;
            }
            Some((&[VALUE, key], value)) => {
                self.values.insert(key, value.to_vec());
                self.synced = false;
            }
            Some((&FORGET, count)) => {
                self.forget_oldest(count.try_into().map_or(0, u64::from_le_bytes) as usize);
            }
            _ => {}
        }
        self.end += size as u64;
    }

    fn forget_oldest(&mut self, count: usize) {
        let forgotten = self.entries.drain(..count.min(self.entries.len()));
        self.waiting -= forgotten.map(|entry| entry.size as u64).sum::<u64>();
    }

    /// Notes in the file that everything before has been synced.
    fn mark_synced(&mut self) {
        let end = self.end.to_be_bytes();
        let size = put(&mut self.buffer, SYNCED, |to| copy(&end, to));
        // If this fails, `was_synced` takes later damage for that of a crash.
        let _ = self.write(size);
        (self.synced, self.failed) = (true, false);
    }

    fn sync_now(&mut self) -> io::Result<()> {
        if self.synced && !self.failed {
            return Ok(());
        }
        if self.failed || self.file.sync_data().is_err() {
            // Linux reports lost data once, and the next call would succeed without it.
            self.failed = true;
            return self.rewrite();
        }
        self.mark_synced();
        Ok(())
    }

    /// Copies what is needed to a new file, which then replaces the old one.
    fn rewrite(&mut self) -> io::Result<()> {
        let path = self.new_path();
        let file = lock(&path)?;
        file.set_permissions(self.file.metadata()?.permissions())?;
        let mut writer = BufWriter::new(&file);
        writer.write_all(&MAGIC)?;
        let (mut end, mut entries) = (8, VecDeque::new());
        for (key, value) in &self.values {
            let size = put(&mut self.buffer, [VALUE, *key], |to| copy(value, to));
            writer.write_all(self.buffer.get(..size).unwrap_or_default())?;
            end += size as u64;
        }
        self.each_record(|record| {
            entries.push_back(Entry { at: end, size: record.len() });
            end += record.len() as u64;
            writer.write_all(record).map(ControlFlow::Continue)
        })?;
        writer.flush()?;
        drop(writer);
        file.set_len(end)?;
        file.sync_all()?;
        fs::rename(&path, &self.path)?;
        (self.file, self.end, self.entries, self.spare) = (file, end, entries, SPARE);
        // Until this is done, a loss of power can bring the old file back.
        self.failed = true;
        sync_directory(&self.path)?;
        self.mark_synced();
        self.reserve();
        Ok(())
    }

    fn new_path(&self) -> PathBuf {
        let mut path = OsString::from(&self.path);
        path.push(".new");
        path.into()
    }

    /// Creates the next new file already, so that it has room when the disk is full.
    fn reserve(&self) {
        let reserve = |mut file: File| {
            file.write_all(&[0; RESERVE])?;
            file.set_len(RESERVE as u64)
        };
        // If this fails, the store still works, but may be unable to shrink on a full disk.
        let _ = open_or_create(&self.new_path()).and_then(reserve);
    }

    /// Replaces the file if most of it is no longer needed.
    fn compact(&mut self) {
        let values = self.values.values().map(|value| value.len() as u64).sum::<u64>();
        if self.end > 2 * (self.waiting + values) + self.spare && self.rewrite().is_err() {
            // Nothing is lost. The file can grow until the next attempt.
            self.spare = 2 * self.end;
            self.reserve();
        }
    }

    /// Calls `each` for the records of the entries.
    fn each_record(
        &mut self,
        mut each: impl FnMut(&[u8]) -> io::Result<ControlFlow<()>>,
    ) -> io::Result<()> {
        let mut reader = BufReader::new(&self.file);
        let mut at =
            reader.seek(SeekFrom::Start(self.entries.front().map_or(0, |entry| entry.at)))?;
        for entry in &self.entries {
            reader.seek_relative((entry.at - at) as i64)?;
            if read_record(&mut reader, &mut self.buffer)? != Some(entry.size) {
                return Err(self.damage(entry.at));
            }
            at = entry.at + entry.size as u64;
            if each(self.buffer.get(..entry.size).unwrap_or_default())?.is_break() {
                break;
            }
        }
        Ok(())
    }

    fn damage(&self, at: u64) -> io::Error {
        invalid(&format!(
            "damaged at byte {at}: restore a copy, or remove the file and lose its records"
        ))
    }
}

impl Drop for FileStore {
    fn drop(&mut self) {
        // Closing the file is not enough: a child process that is being started has it open as well.
        let _ = self.file.unlock();
    }
}

impl Store for FileStore {
    type Error = io::Error;

    fn longest(&self) -> usize {
        LONGEST
    }

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<io::Error>> {
        let size = put(&mut self.buffer, ENTRY, fill);
        let Err(error) = self.write(size) else { return Ok(()) };
        let is_full = matches!(
            error.kind(),
            ErrorKind::StorageFull | ErrorKind::QuotaExceeded | ErrorKind::FileTooLarge
        );
        if is_full {
            self.spare = 0;
            self.compact();
        }
        if is_full && !self.entries.is_empty() {
            return Err(StoreError::Full);
        }
        Err(StoreError::Device(describe(&self.path, &error)))
    }

    async fn sync(&mut self) -> io::Result<()> {
        self.sync_now().map_err(|error| describe(&self.path, &error))
    }

    async fn read(&mut self, mut each: impl FnMut(&[u8]) -> ControlFlow<()>) -> io::Result<()> {
        self.each_record(|record| Ok(each(record.get(HEADER..).unwrap_or_default())))
            .map_err(|error| describe(&self.path, &error))
    }

    async fn forget(&mut self, count: usize) -> io::Result<()> {
        let number = (count as u64).to_le_bytes();
        let size = put(&mut self.buffer, FORGET, |to| copy(&number, to));
        if self.write(size).is_err() {
            // After a restart they are there again.
            self.forget_oldest(count);
        }
        self.compact();
        Ok(())
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> io::Result<()> {
        if value.len() > LONGEST {
            return Err(ErrorKind::InvalidInput.into());
        }
        let size = put(&mut self.buffer, [VALUE, key], |to| copy(value, to));
        self.write(size)
            .and_then(|()| self.sync_now())
            .map_err(|error| describe(&self.path, &error))?;
        self.compact();
        Ok(())
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> io::Result<usize> {
        Ok(self.values.get(&key).map_or(0, |saved| copy(saved, value)))
    }
}

/// Puts a record into `buffer`, and returns its size. `fill` writes what follows the kind.
fn put(buffer: &mut [u8], kind: Kind, fill: impl FnOnce(&mut [u8]) -> usize) -> usize {
    let Some((header, contents)) = buffer.split_first_chunk_mut() else { return 0 };
    let Some((to, rest)) = contents.split_first_chunk_mut() else { return 0 };
    *to = kind;
    let size = kind.len() + fill(rest).min(rest.len());
    let checksum = checksum(CrcAlgorithm::Crc32Iscsi, contents.get(..size).unwrap_or_default());
    *header = (checksum << 32 | size as u64).to_le_bytes();
    header.len() + size
}

/// Reads a record to `buffer`, and returns its size, or `None` if there is no complete one.
fn read_record(reader: &mut impl Read, buffer: &mut [u8]) -> io::Result<Option<usize>> {
    let Some((header, contents)) = buffer.split_first_chunk_mut() else { return Ok(None) };
    let mut read = |bytes: &mut [u8]| match reader.read_exact(bytes) {
        Err(error) if error.kind() == ErrorKind::UnexpectedEof => Ok(false),
        result => result.map(|()| true),
    };
    if !read(header)? {
        return Ok(None);
    }
    let size_and_checksum = u64::from_le_bytes(*header);
    let size = size_and_checksum as u32 as usize;
    let Some(contents) = contents.get_mut(..size) else { return Ok(None) };
    let is_complete = size > 0
        && read(contents)?
        && checksum(CrcAlgorithm::Crc32Iscsi, contents) == size_and_checksum >> 32;
    Ok(is_complete.then_some(header.len() + size))
}

/// Returns whether a note of `mark_synced` follows which says that everything up to `at` and after had been synced.
fn was_synced(reader: impl BufRead, at: u64) -> io::Result<bool> {
    // The last ten bytes are the contents of the note.
    let mut last = 0_u128;
    for (end, byte) in (at + 1..).zip(reader.bytes()) {
        last = last << 8 | u128::from(byte?);
        let address = last as u64;
        if ((last >> 64) as u16).to_be_bytes() == SYNCED && address > at && address + 18 == end {
            return Ok(true);
        }
    }
    Ok(false)
}

fn open_or_create(path: &Path) -> io::Result<File> {
    OpenOptions::new().read(true).write(true).create(true).truncate(false).open(path)
}

/// Opens a file that nobody else may use.
fn lock(path: &Path) -> io::Result<File> {
    let file = open_or_create(path)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::Error(error)) => Err(error),
        Err(TryLockError::WouldBlock) => {
            let text = "another process uses this store: stop it, or choose another file";
            Err(io::Error::new(ErrorKind::ResourceBusy, text))
        }
    }
}

/// Makes the name of a new file survive a loss of power. Other systems than Unix need nothing for that.
fn sync_directory(path: &Path) -> io::Result<()> {
    match path.parent() {
        Some(directory) if cfg!(unix) => File::open(directory)?.sync_all(),
        _ => Ok(()),
    }
}

fn invalid(text: &str) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, text)
}

fn describe(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}
