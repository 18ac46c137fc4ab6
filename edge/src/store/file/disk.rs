//! The calls to the file system, behind traits so that tests can make each one fail.

use same_file::Handle;
use std::ffi::OsString;
use std::fs::{self, File, OpenOptions, TryLockError};
use std::io::{self, ErrorKind};
#[cfg(not(unix))]
use std::io::{Read, Seek, SeekFrom, Write};
#[cfg(unix)]
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::panic::{RefUnwindSafe, UnwindSafe};
use std::path::{Path, PathBuf};

/// An open, locked file.
pub(super) trait DiskFile: Send + Sync + UnwindSafe + RefUnwindSafe {
    fn len(&self) -> io::Result<u64>;
    fn read(&self, at: u64, bytes: &mut [u8]) -> io::Result<()>;
    fn write(&self, at: u64, bytes: &[u8]) -> io::Result<()>;
    fn truncate(&self, len: u64) -> io::Result<()>;
    fn sync(&self) -> io::Result<()>;
}

/// The directory with the files `PATH` and `PATH.new`.
pub(super) trait Directory: Send + Sync + UnwindSafe + RefUnwindSafe {
    /// Opens or creates `PATH.new`.
    fn open_new(&self) -> io::Result<Box<dyn DiskFile>>;
    /// Renames `PATH.new` to `PATH`.
    fn rename_new(&self) -> io::Result<()>;
    /// Makes the names survive a loss of power.
    fn sync(&self) -> io::Result<()>;
}

/// Returns `true` if `error` means that a file cannot grow.
pub(super) fn is_full(error: &io::Error) -> bool {
    use ErrorKind::{FileTooLarge, QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded | FileTooLarge)
}

/// Returns `false` if `result` is a lack of space, and passes other errors on.
pub(super) fn had_room(result: io::Result<()>) -> io::Result<bool> {
    match result {
        Err(error) if is_full(&error) => Ok(false),
        result => result.map(|()| true),
    }
}

/// Adds a path to the text of an error.
pub(super) fn describe(path: &Path, error: &io::Error) -> io::Error {
    io::Error::new(error.kind(), format!("{}: {error}", path.display()))
}

/// A file of the operating system.
pub(super) struct LockedFile(File);

impl LockedFile {
    /// Opens or creates a file that no other store uses.
    pub(super) fn open(path: &Path) -> io::Result<Self> {
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        // The records may be confidential.
        #[cfg(unix)]
        options.mode(0o600);
        loop {
            let file = options.open(path)?;
            // A device has the length 0, so it would be taken for an empty file.
            if !file.metadata()?.is_file() {
                let text = "this is not a regular file, choose another path";
                return Err(io::Error::new(ErrorKind::InvalidData, text));
            }
            let file = match file.try_lock() {
                Ok(()) => Self(file),
                Err(TryLockError::Error(error)) => return Err(error),
                Err(TryLockError::WouldBlock) => {
                    let text = "another process uses this store: stop it, or choose another file";
                    return Err(io::Error::new(ErrorKind::ResourceBusy, text));
                }
            };
            // Another process may have replaced the file between the opening and the lock.
            if Handle::from_file(file.0.try_clone()?)? == Handle::from_path(path)? {
                return Ok(file);
            }
        }
    }

    #[cfg(not(unix))]
    fn seek(&self, at: u64) -> io::Result<&File> {
        (&self.0).seek(SeekFrom::Start(at)).map(|_| &self.0)
    }
}

impl Drop for LockedFile {
    fn drop(&mut self) {
        // Closing the file is not enough: a child process that is being started has it open as well.
        let _ = self.0.unlock();
    }
}

impl DiskFile for LockedFile {
    fn len(&self) -> io::Result<u64> {
        Ok(self.0.metadata()?.len())
    }

    fn read(&self, at: u64, bytes: &mut [u8]) -> io::Result<()> {
        #[cfg(unix)]
        return self.0.read_exact_at(bytes, at);
        #[cfg(not(unix))]
        self.seek(at)?.read_exact(bytes)
    }

    fn write(&self, at: u64, bytes: &[u8]) -> io::Result<()> {
        #[cfg(unix)]
        return self.0.write_all_at(bytes, at);
        #[cfg(not(unix))]
        self.seek(at)?.write_all(bytes)
    }

    fn truncate(&self, len: u64) -> io::Result<()> {
        self.0.set_len(len)
    }

    fn sync(&self) -> io::Result<()> {
        self.0.sync_data()
    }
}

/// The paths of a store in a directory of the operating system.
pub(super) struct Paths {
    path: PathBuf,
    new: PathBuf,
}

impl Paths {
    pub(super) fn of(path: &Path) -> io::Result<Self> {
        let path = path.canonicalize()?;
        let mut new = OsString::from(&path);
        new.push(".new");
        Ok(Self { path, new: new.into() })
    }

    pub(super) fn remove_new(&self) -> io::Result<()> {
        match fs::remove_file(&self.new) {
            // A read-only file system refuses the call even if there is no such file.
            Err(_) if !self.new.try_exists()? => Ok(()),
            result => result,
        }
    }
}

impl Directory for Paths {
    fn open_new(&self) -> io::Result<Box<dyn DiskFile>> {
        let file = LockedFile::open(&self.new).map_err(|error| describe(&self.new, &error))?;
        file.0.set_permissions(fs::metadata(&self.path)?.permissions())?;
        Ok(Box::new(file))
    }

    fn rename_new(&self) -> io::Result<()> {
        match fs::rename(&self.new, &self.path) {
            // After an I/O error, the file may have been renamed anyway.
            Err(error) if error.kind() != ErrorKind::NotFound && !self.new.try_exists()? => Ok(()),
            result => result,
        }
    }

    fn sync(&self) -> io::Result<()> {
        use ErrorKind::{InvalidInput, ReadOnlyFilesystem};
        // Only Unix can sync a directory.
        let Some(directory) = self.path.parent().filter(|_| cfg!(unix)) else { return Ok(()) };
        match File::open(directory).and_then(|directory| directory.sync_all()) {
            // The file can be mounted into a read-only image, such as squashfs, which has nothing to sync.
            Err(error) if matches!(error.kind(), InvalidInput | ReadOnlyFilesystem) => Ok(()),
            result => result.map_err(|error| describe(directory, &error)),
        }
    }
}
