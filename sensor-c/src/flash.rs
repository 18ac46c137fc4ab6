//! The caller's flash.

use crate::code::*;
use crate::common::setting;
use crate::pointers::input;
use core::ffi::{c_int, c_void};
use core::ops::Range;
use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};

// `NorFlash` takes these at compile time. They are part of the format of a store, so their defaults must never change.
const PAGE_SIZE: usize = setting(option_env!("KAFKA_SENSOR_FLASH_PAGE_SIZE"), 4_096);
const WORD_SIZE: usize = setting(option_env!("KAFKA_SENSOR_FLASH_WORD_SIZE"), 8);

/// A region of NOR flash, such as a partition. Offsets are relative to its start. Reserve it for the store in the linker script or the
/// partition table, and take its start and its size from there by name.
///
/// The library is built for pages of KAFKA_SENSOR_FLASH_PAGE_SIZE bytes, by default 4,096, and words of
/// KAFKA_SENSOR_FLASH_WORD_SIZE bytes, by default 8. These CMake variables must be multiples of the sizes of the chip.
///
/// Each callback blocks until it is done, and returns 0, or any other number for a failure. The store allows for a chip that is still
/// busy after a reset. It verifies what it writes, writes no word twice, and survives a loss of power at any moment. The pointers that
/// callbacks get are borrowed, and aligned to 4 bytes.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Flash {
    /// Passed to each callback. It may be NULL.
    pub context: *mut c_void,
    /// The size of the region in bytes, at least `4 * KAFKA_SENSOR_FLASH_PAGE_SIZE`. If pages are below 1,024 bytes,
    /// the region needs more of them, for example 20 pages of 128 bytes.
    pub size: u32,
    /// The smallest size that the chip can erase.
    pub page_size: u32,
    /// The smallest size that the chip can read and write.
    pub word_size: u32,
    /// Reads up to 32 bytes, in whole words. On a chip with error correction, it has to fail for a torn word.
    pub read: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            offset: u32,
            buffer: *mut u8,
            size: usize,
        ) -> c_int,
    >,
    /// Writes up to 32 bytes, in whole words.
    pub write: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            offset: u32,
            bytes: *const u8,
            size: usize,
        ) -> c_int,
    >,
    /// Sets all bytes of whole pages to 0xff, or all to zero. `size` can span several pages of the chip.
    pub erase: Option<unsafe extern "C" fn(context: *mut c_void, offset: u32, size: u32) -> c_int>,
}

/// Erases the region, whatever it holds. After KAFKA_SENSOR_ERROR_FOREIGN_DATA, first check that the region is reserved for the store
/// and that the callbacks add its start to each offset, since the data may be the firmware.
///
/// A sensor that was open in the region has to be opened again. If the power fails meanwhile, call this function again: a part of the
/// old store may still open. The offset of the commands is erased too, so use kafka_sensor_reset() to obey a command.
///
/// Returns KAFKA_SENSOR_ERROR_FLASH_GEOMETRY or _FLASH if it fails.
///
/// Ownership: `flash` is borrowed.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_erase(flash: *const Flash) -> c_int {
    respond(|| {
        // SAFETY: The caller lends the struct and its callbacks for the call.
        let driver = Driver::new(unsafe { input(flash)? })?;
        let region = driver.region();
        done(kafka_sensor::erase(driver, region))
    })
}

/// A checked [`Flash`]. The caller keeps the callbacks valid while it is used.
pub(crate) struct Driver {
    context: *mut c_void,
    size: u32,
    read: unsafe extern "C" fn(*mut c_void, u32, *mut u8, usize) -> c_int,
    write: unsafe extern "C" fn(*mut c_void, u32, *const u8, usize) -> c_int,
    erase: unsafe extern "C" fn(*mut c_void, u32, u32) -> c_int,
}

impl Driver {
    pub(crate) fn new(flash: &Flash) -> Result<Self> {
        let Flash {
            context, size, read: Some(read), write: Some(write), erase: Some(erase), ..
        } = *flash
        else {
            return Err(NULL);
        };
        let suits = (PAGE_SIZE as u32).is_multiple_of(flash.page_size)
            && (WORD_SIZE as u32).is_multiple_of(flash.word_size);
        suits
            .then_some(Self { context, size, read, write, erase })
            .ok_or(KAFKA_SENSOR_ERROR_FLASH_GEOMETRY)
    }

    pub(crate) fn region(&self) -> Range<u32> {
        0..self.size
    }
}

type Outcome = core::result::Result<(), NorFlashErrorKind>;

fn outcome(result: c_int) -> Outcome {
    if result == 0 { Ok(()) } else { Err(NorFlashErrorKind::Other) }
}

impl ErrorType for Driver {
    type Error = NorFlashErrorKind;
}

impl ReadNorFlash for Driver {
    const READ_SIZE: usize = WORD_SIZE;

    fn read(&mut self, offset: u32, buffer: &mut [u8]) -> Outcome {
        // SAFETY: The callback is valid, and so is the buffer.
        outcome(unsafe { (self.read)(self.context, offset, buffer.as_mut_ptr(), buffer.len()) })
    }

    fn capacity(&self) -> usize {
        self.size as usize
    }
}

impl NorFlash for Driver {
    const WRITE_SIZE: usize = WORD_SIZE;
    const ERASE_SIZE: usize = PAGE_SIZE;

    fn erase(&mut self, from: u32, to: u32) -> Outcome {
        // SAFETY: The callback is valid.
        outcome(unsafe { (self.erase)(self.context, from, to - from) })
    }

    fn write(&mut self, offset: u32, bytes: &[u8]) -> Outcome {
        // SAFETY: The callback is valid, and so are the bytes.
        outcome(unsafe { (self.write)(self.context, offset, bytes.as_ptr(), bytes.len()) })
    }
}
