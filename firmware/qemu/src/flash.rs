//! Flash for data, in a file of the host. It behaves like real flash when the power fails.
//!
//! Flash changes the bits of a word slowly, and not all at the same time. If the power fails during a write or an erase,
//! some bits have their new value, and others still have the old one. So this driver first changes a random part of the
//! bits, and the others after a while. If QEMU is killed in between, the word stays like that.

use embassy_time::{Duration, block_for};
use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use semihosting::experimental::random;
use semihosting::fs::File;
use semihosting::io::{Read, Seek, SeekFrom, Write};

/// The flash.
pub struct Flash(File);

impl Flash {
    /// Opens the file `flash` in QEMU's directory.
    ///
    /// # Panics
    /// Panics if there is no such file.
    pub fn open() -> Self {
        Flash(File::options().read(true).write(true).open(c"flash").unwrap())
    }

    fn read_word(&mut self, offset: u32) -> u32 {
        let mut word = [0; 4];
        self.0.seek(SeekFrom::Start(offset.into())).unwrap();
        self.0.read_exact(&mut word).unwrap();
        u32::from_le_bytes(word)
    }

    fn write_word(&mut self, offset: u32, word: u32) {
        self.0.seek(SeekFrom::Start(offset.into())).unwrap();
        self.0.write_all(&word.to_le_bytes()).unwrap();
    }

    /// Gives a random part of the bits their new value.
    fn begin_word(&mut self, offset: u32, new: u32) {
        let mut random = [0; 4];
        random::fill_bytes(&mut random).unwrap();
        let changed = u32::from_le_bytes(random);
        let old = self.read_word(offset);
        self.write_word(offset, old & !changed | new & changed);
    }
}

impl ErrorType for Flash {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Flash {
    const READ_SIZE: usize = 1;

    async fn read(&mut self, offset: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        self.0.seek(SeekFrom::Start(offset.into())).unwrap();
        self.0.read_exact(bytes).unwrap();
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.0.metadata().unwrap().len() as usize
    }
}

impl NorFlash for Flash {
    const WRITE_SIZE: usize = 4;
    const ERASE_SIZE: usize = 4096;

    async fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        for offset in (from..to).step_by(4) {
            self.begin_word(offset, u32::MAX);
        }
        block_for(Duration::from_millis(20));
        for offset in (from..to).step_by(4) {
            self.write_word(offset, u32::MAX);
        }
        Ok(())
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        for (word, offset) in bytes.as_chunks().0.iter().zip((offset..).step_by(4)) {
            let word = u32::from_le_bytes(*word);
            assert_eq!(self.read_word(offset), u32::MAX, "written twice without an erase");
            self.begin_word(offset, word);
            block_for(Duration::from_millis(1));
            self.write_word(offset, word);
        }
        Ok(())
    }
}
