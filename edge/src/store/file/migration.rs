//! Replaces a file of format 1 with a container that is built in `PATH.new`.
//!
//! If the disk has no room for a copy of the entries, the old file *drains*: it supplies the entries while the container
//! keeps the values, until the remaining entries fit.

use crate::store::file::container::Container;
use crate::store::file::disk::{Directory, had_room};
use crate::store::file::format1::{FIRST_FRAME, Reader, Record};
use crate::store::file::header::Header;
use crate::store::file::medium::Medium;
use crate::store::file::table::Entry;
use std::collections::BTreeMap;
use std::io::{self, ErrorKind};
use std::ops::ControlFlow;

/// The magic of a format 1 file whose current values are in `PATH.new`. Earlier releases refuse it.
pub(super) const DRAINING: [u8; 8] = *b"kafkaedM";

pub(super) struct Migration {
    reader: Reader,
    /// The address of the first frame that is not forgotten.
    front: u64,
    /// The address after the last complete frame.
    end: u64,
    /// The size that the remaining entries have in a container.
    backlog: u64,
}

impl Migration {
    /// Reads the old file, and returns it with a container that has the values.
    pub(super) fn begin(
        mut reader: Reader,
        directory: &dyn Directory,
        is_draining: bool,
    ) -> io::Result<(Self, Container)> {
        let (mut values, mut has_lost_values) = (BTreeMap::new(), false);
        let (mut end, mut entries, mut forgotten) = (FIRST_FRAME, 0, 0_u64);
        while let Some((record, next)) = reader.record(end)? {
            // Damage counts as the most entries that it can hide, so that no needed entry is taken for forgotten.
            (end, entries) = (next, entries + record.entries());
            match record {
                Record::Value(key, value) => drop(values.insert(key, value)),
                Record::Forget(count) => forgotten = forgotten.saturating_add(count).min(entries),
                Record::LostFrames(_) => has_lost_values = true,
                Record::Entry(_) | Record::LostEntry | Record::Ignored => {}
            }
        }
        let mut front = FIRST_FRAME;
        while let Some((record, next)) = reader.record(front)?
            && record.entries() <= forgotten
        {
            (front, forgotten) = (next, forgotten - record.entries());
        }
        let mut migration = Self { reader, front, end, backlog: 0 };
        migration.backlog = migration.measure(|_| true)?;

        let mut medium = Medium::new(directory.open_new().map_err(explain)?)?;
        let container = match Header::read(&mut medium)? {
            Some(header) if is_draining => Container::open(medium, header)?,
            _ => Container::create(medium, &values, has_lost_values || is_draining)?,
        };
        Ok((migration, container))
    }

    /// Notes in the old file that its values are out of date.
    pub(super) fn mark_draining(&mut self) -> io::Result<()> {
        self.reader.medium().write(0, &DRAINING);
        self.reader.medium().sync()
    }

    pub(super) fn backlog(&self) -> u64 {
        self.backlog
    }

    /// Returns the size that the needed entries have in a container.
    pub(super) fn measure(&mut self, mut is_needed: impl FnMut(&[u8]) -> bool) -> io::Result<u64> {
        let mut size = 0;
        self.read(|entry| {
            if entry.bytes.is_none_or(&mut is_needed) {
                size += entry.size();
            }
            ControlFlow::Continue(())
        })?;
        Ok(size)
    }

    /// Calls `each` for the entries. Returns the address of the one at which it breaks, or of the end.
    pub(super) fn read(
        &mut self,
        mut each: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> io::Result<u64> {
        let mut at = self.front;
        while at < self.end {
            let (record, next) = self.reader.record(at)?.unwrap_or((Record::LostEntry, self.end));
            let bytes =
                if let Record::Entry(bytes) = &record { Some(bytes.as_slice()) } else { None };
            if record.entries() > 0 && each(Entry { rank: 0, bytes }).is_break() {
                break;
            }
            at = next;
        }
        Ok(at)
    }

    /// Forgets the entries before the one at which `each` breaks. They reappear if the old file is opened again.
    pub(super) fn forget(
        &mut self,
        mut each: impl FnMut(Entry<'_>) -> ControlFlow<()>,
    ) -> io::Result<()> {
        let mut size = 0;
        self.front = self.read(|entry| each(entry).map_continue(|()| size += entry.size()))?;
        self.backlog = if self.front < self.end { self.backlog.saturating_sub(size) } else { 0 };
        Ok(())
    }

    /// Copies the needed entries, which have `size` bytes, and commits them. Returns `false` if they do not fit.
    pub(super) fn copy_to(
        &mut self,
        container: &mut Container,
        size: u64,
        mut is_needed: impl FnMut(&[u8]) -> bool,
    ) -> io::Result<bool> {
        // An earlier attempt may have been interrupted.
        container.forget_all();
        let mut result = container.grow_for_backlog(size);
        if result.is_ok() {
            self.read(|entry| {
                if entry.bytes.is_none_or(&mut is_needed) {
                    result = container.push(entry);
                }
                if result.is_ok() { ControlFlow::Continue(()) } else { ControlFlow::Break(()) }
            })?;
        }
        if result.is_err() {
            container.forget_all();
        }
        had_room(result.and_then(|()| container.commit()))
    }
}

/// Explains the failure to rename `PATH.new` to `PATH`.
pub(super) fn explain_rename(error: io::Error) -> io::Error {
    // Callers of `FileStore::open` take `ResourceBusy` for another process, and may wait for it.
    explain(match error.kind() {
        ErrorKind::ResourceBusy | ErrorKind::CrossesDevices => io::Error::new(
            ErrorKind::Unsupported,
            "a mount point cannot be replaced: mount its directory instead",
        ),
        _ => error,
    })
}

fn explain(error: io::Error) -> io::Error {
    let text =
        format!("the store has an earlier format, and has to be replaced by a copy: {error}");
    io::Error::new(error.kind(), text)
}
