//! Flash in a file, which stands in for a device's driver.

use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use std::fs::File;
use std::io::{self, Read, Seek, SeekFrom, Write};
use std::ops::Range;

/// The region of the store, which is the whole file. A device has to reserve one that its firmware does not use.
pub(crate) const STORE: Range<u32> = 0..0x4000;

pub(crate) struct FileFlash(File);

impl FileFlash {
    pub(crate) fn open(path: &str) -> io::Result<Self> {
        let file =
            File::options().read(true).write(true).create(true).truncate(false).open(path)?;
        if file.metadata()?.len() == 0 {
            file.set_len(STORE.end.into())?;
        }
        Ok(Self(file))
    }

    fn at(
        &mut self,
        offset: u32,
        access: impl FnOnce(&mut File) -> io::Result<()>,
    ) -> Result<(), NorFlashErrorKind> {
        self.0
            .seek(SeekFrom::Start(offset.into()))
            .and_then(|_| access(&mut self.0))
            .map_err(|_| NorFlashErrorKind::Other)
    }
}

impl ErrorType for FileFlash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for FileFlash {
    const READ_SIZE: usize = 1;

    fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        self.at(offset, |file| file.read_exact(bytes))
    }

    fn capacity(&self) -> usize {
        STORE.end as usize
    }
}

impl NorFlash for FileFlash {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4096;

    // The bytes of a new file are zeros, so this flash erases to zero.
    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        self.write(from, &vec![0; (to - from) as usize])
    }

    fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        self.at(offset, |file| file.write_all(bytes).and_then(|()| file.sync_data()))
    }
}
