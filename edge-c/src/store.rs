//! The store in the caller's flash.

use crate::cause::code_of;
use crate::client::{Client, configure, enter, started};
use crate::code::*;
use crate::common::setting;
use crate::pointers::{input, text};
use core::ffi::{c_char, c_int, c_void};
use embassy_futures::block_on;
use embedded_storage_async::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_edge::binding::BlockingStore;
use kafka_edge::{FlashStore, Store as _};

// `FlashStore` takes these at compile time. They are part of the format of a store, so their defaults must never change.
const PAGE_SIZE: usize = setting(option_env!("KAFKA_EDGE_FLASH_PAGE_SIZE"), 4_096);
const WORD_SIZE: usize = setting(option_env!("KAFKA_EDGE_FLASH_WORD_SIZE"), 8);
const BUFFER_SIZE: usize = setting(option_env!("KAFKA_EDGE_FLASH_BUFFER_SIZE"), 1_024);

const MIN_PAGES: u32 = 4;

/// A region of NOR flash, such as a partition. Offsets are relative to its start.
///
/// The library is built for pages of KAFKA_EDGE_FLASH_PAGE_SIZE bytes, by default 4,096, and words of KAFKA_EDGE_FLASH_WORD_SIZE
/// bytes, by default 8. These CMake variables must be multiples of the sizes of the chip.
///
/// Each callback blocks until it is done, and returns 0, or any other number for a failure. The store verifies what it writes,
/// writes no word twice, and survives a loss of power at any moment. The pointers that callbacks get are borrowed, and aligned to
/// 8 bytes.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Flash {
    /// Passed to each callback. It may be NULL.
    pub context: *mut c_void,
    /// The size of the region: a multiple of KAFKA_EDGE_FLASH_PAGE_SIZE, at least four of them, and at most 2 GiB. A later
    /// firmware may raise it.
    pub size: u32,
    /// The smallest size that the chip can erase.
    pub page_size: u32,
    /// The smallest size that the chip can read and write.
    pub word_size: u32,
    /// Reads up to 64 bytes, in whole words.
    pub read: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            offset: u32,
            buffer: *mut u8,
            size: usize,
        ) -> c_int,
    >,
    /// Writes up to 64 bytes, in whole words.
    pub write: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            offset: u32,
            bytes: *const u8,
            size: usize,
        ) -> c_int,
    >,
    /// Sets all bytes of whole pages to 0xff.
    pub erase: Option<unsafe extern "C" fn(context: *mut c_void, offset: u32, size: u32) -> c_int>,
}

/// A store as a trait object, so that only a program with one links its code.
pub(crate) trait Store: BlockingStore {
    fn erase_all(&mut self) -> Result;
}

impl Store for FlashStore<Driver, BUFFER_SIZE> {
    fn erase_all(&mut self) -> Result {
        block_on(self.erase()).map_err(|error| code_of(self.cause_of(&error)))
    }
}

/// Keeps records, the producer's state and the consumer's offsets in flash, so that each record is written once despite a loss of
/// power. Bytes in the region that are no store are overwritten. A consumer also needs KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT.
///
/// A record with its key and headers can then have about 25 bytes less than the CMake variable KAFKA_EDGE_FLASH_BUFFER_SIZE, by
/// default 1,024.
///
/// A store that was written with another page or word size stays untouched, and the status has KAFKA_EDGE_ERROR_STORE_REGION. A
/// store from Rust opens in C, and the reverse, if these sizes are those of its `NorFlash`.
///
/// Ownership: `flash` is copied. The client uses its context and the region until kafka_edge_close().
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_set_flash(kafka: *mut Client, flash: *const Flash) -> c_int {
    // SAFETY: The caller passes a client, and lends the struct for the call.
    unsafe {
        configure(kafka, |setup| {
            let driver = Driver::new(input(flash)?)?;
            let region = 0..driver.size;
            setup.store = Some(setup.block.put(FlashStore::<_, BUFFER_SIZE>::new(driver, region))?);
            Ok(())
        })
    }
}

/// Erases the store, with its records, as for a factory reset or after KAFKA_EDGE_ERROR_STORE_FORMAT or _STORE_REGION. Call it
/// between kafka_edge_set_flash() and kafka_edge_start(). If the power fails, the store is as it was, or the next start completes
/// the erase.
///
/// Ownership: Nothing changes hands.
/// Threads: One at a time. Calls the flash.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_erase_store(kafka: *mut Client) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client.
        let mut state = unsafe { enter(kafka)? };
        state
            .configure(|setup| setup.store.as_mut().ok_or(KAFKA_EDGE_ERROR_CALL_ORDER)?.erase_all())
    })
}

/// Sends the records in a store that a device with another id has written, as after a board was replaced. That device may have
/// sent them too. Until this call or kafka_edge_discard_inherited(), they wait, with the problem KAFKA_EDGE_ERROR_INHERITED.
///
/// Ownership: Nothing changes hands.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_send_inherited(kafka: *mut Client) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client.
        unsafe { started(kafka)? }.send_inherited();
        Ok(KAFKA_EDGE_OK)
    })
}

/// Discards the records in a store that a device with another id has written, as when all devices start with one image.
///
/// Ownership: Nothing changes hands.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_discard_inherited(kafka: *mut Client) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client.
        unsafe { started(kafka)? }.discard_inherited();
        Ok(KAFKA_EDGE_OK)
    })
}

/// Begins to discard the records that earlier runs have stored for a topic, such as one with a mistyped name. They count as refused.
///
/// Returns KAFKA_EDGE_PENDING until the store is loaded, and KAFKA_EDGE_ERROR_TOPIC_IN_USE if the program has produced or
/// subscribed to the topic.
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_discard_topic(
    kafka: *mut Client,
    topic: *const c_char,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the string for the call.
        let (kafka, topic) = unsafe { (started(kafka)?, text(topic)?) };
        match kafka.try_discard_topic(topic) {
            Some(false) => Err(KAFKA_EDGE_ERROR_TOPIC_IN_USE),
            has_begun => Ok(ok_if(has_begun.is_some())),
        }
    })
}

/// A checked [`Flash`]. The caller of `kafka_edge_set_flash` keeps the callbacks valid while the client exists.
struct Driver {
    context: *mut c_void,
    size: u32,
    read: unsafe extern "C" fn(*mut c_void, u32, *mut u8, usize) -> c_int,
    write: unsafe extern "C" fn(*mut c_void, u32, *const u8, usize) -> c_int,
    erase: unsafe extern "C" fn(*mut c_void, u32, u32) -> c_int,
}

impl Driver {
    fn new(flash: &Flash) -> Result<Self> {
        let Flash {
            context, size, read: Some(read), write: Some(write), erase: Some(erase), ..
        } = *flash
        else {
            return Err(KAFKA_EDGE_ERROR_NULL);
        };
        let (page, word) = (PAGE_SIZE as u32, WORD_SIZE as u32);
        let suits = page.is_multiple_of(flash.page_size)
            && word.is_multiple_of(flash.word_size)
            && size.is_multiple_of(page)
            && (MIN_PAGES * page..=1 << 31).contains(&size);
        suits
            .then_some(Self { context, size, read, write, erase })
            .ok_or(KAFKA_EDGE_ERROR_FLASH_GEOMETRY)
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

    async fn read(&mut self, offset: u32, buffer: &mut [u8]) -> Outcome {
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

    async fn erase(&mut self, from: u32, to: u32) -> Outcome {
        // SAFETY: The callback is valid.
        outcome(unsafe { (self.erase)(self.context, from, to - from) })
    }

    async fn write(&mut self, offset: u32, bytes: &[u8]) -> Outcome {
        // SAFETY: The callback is valid, and so are the bytes.
        outcome(unsafe { (self.write)(self.context, offset, bytes.as_ptr(), bytes.len()) })
    }
}
