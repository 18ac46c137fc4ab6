//! The state that a `kafka_sensor *` points to, and the checks of each call.

use crate::code::*;
use crate::flash::Driver;
use crate::pointers::{check, input};
use crate::sasl::{KeptKey, Login};
use core::cell::{RefCell, RefMut};
use core::ffi::c_void;
use core::mem::MaybeUninit;
use core::slice;
use kafka_sensor::{Cause, Commands, Config};

/// With the address of a sensor, this tells it from a copy and from other memory.
const SEAL: usize = 0x6b66_6b73;
/// The alignment of the caller's memory.
const ALIGNMENT: usize = 8;
/// A larger size of memory is a mistake, such as a negative number.
const MAX_MEMORY: usize = 1 << 30;

/// KAFKA_SENSOR_STATE_SIZE, which cbindgen.toml defines for C.
pub(crate) const STATE_SIZE: usize = 1344 + 40 * size_of::<usize>();

pub(crate) type Sensor = kafka_sensor::Sensor<'static, Driver, &'static mut [u8]>;

/// A sensor. It lies in the memory that kafka_sensor_open() was given.
pub struct Handle(Sealed);

// The seal comes first, so that a pointer to a small object is refused without a read beyond it. The header would show the fields
// of a `Handle` with this layout.
#[repr(C)]
struct Sealed {
    seal: usize,
    /// The sensor in `state` borrows it.
    config: Config<'static>,
    /// Borrowed during a call, so that a callback cannot enter.
    state: RefCell<State>,
}

pub(crate) struct State {
    pub(crate) login: Option<Login>,
    pub(crate) scram_key: KeptKey,
    pub(crate) sensor: Sensor,
    /// The subscription, which has its own memory.
    pub(crate) commands: Option<&'static mut Commands<'static>>,
    /// The error of the last `kafka_sensor_receive`, for the status.
    pub(crate) receive_cause: Option<Cause>,
    /// The address after the sensor's memory.
    end: usize,
}

impl State {
    /// Returns `true` if the `size` bytes at `memory` overlap the memory of `sensor`, which has this state.
    pub(crate) fn overlaps(
        &self,
        sensor: *const Handle,
        memory: *const c_void,
        size: usize,
    ) -> bool {
        memory.addr() < self.end && sensor.addr() < memory.addr().saturating_add(size)
    }
}

impl Handle {
    /// Opens a sensor in `memory`, which is as [`split`] requires.
    pub(crate) unsafe fn open(
        memory: *mut c_void,
        size: usize,
        config: Config<'static>,
        driver: Driver,
    ) -> Result<*mut Self> {
        // SAFETY: The contract is the same.
        let (room, buffer) = unsafe { split::<Sealed, STATE_SIZE>(memory, size)? };
        let (sealed, region) = (room.as_mut_ptr(), driver.region());
        // SAFETY: The fields are within `room`. The config is not written again, and only the seal makes the rest reachable.
        unsafe {
            (&raw mut (*sealed).config).write(config);
            let sensor =
                Sensor::open_with(&(*sealed).config, driver, region, buffer).map_err(code_of)?;
            let state = State {
                login: None,
                scram_key: None,
                sensor,
                commands: None,
                receive_cause: None,
                end: memory.addr() + size,
            };
            (&raw mut (*sealed).state).write(RefCell::new(state));
            (*sealed).seal = sealed.addr() ^ SEAL;
        }
        Ok(sealed.cast())
    }
}

/// Clears `memory`, and splits it into room for a `T` and the buffer after the first `STATE` bytes. If `memory` is aligned and not
/// null, it has `size` bytes, which the caller gives up for as long as the results are used.
pub(crate) unsafe fn split<T, const STATE: usize>(
    memory: *mut c_void,
    size: usize,
) -> Result<(&'static mut MaybeUninit<T>, &'static mut [u8])> {
    const { assert!(size_of::<T>() <= STATE && align_of::<T>() <= ALIGNMENT) };
    let bytes = memory.cast::<u8>();
    check(bytes, size)?;
    if !bytes.addr().is_multiple_of(ALIGNMENT) {
        return Err(MISALIGNED);
    } else if size > MAX_MEMORY {
        return Err(ARGUMENT);
    }
    let buffer_len = size.checked_sub(STATE).ok_or(KAFKA_SENSOR_ERROR_MEMORY)?;
    // SAFETY: The memory is valid by the contract, and the two parts do not overlap.
    unsafe {
        bytes.write_bytes(0, size);
        Ok((&mut *bytes.cast(), slice::from_raw_parts_mut(bytes.add(STATE), buffer_len)))
    }
}

/// Begins a call. `sensor` is null, misaligned, or points to readable memory that no other thread uses.
#[inline(never)]
pub(crate) unsafe fn enter<'s>(sensor: *const Handle) -> Result<RefMut<'s, State>> {
    check(sensor, 1)?;
    // SAFETY: The memory is readable. Only the seal is read, since the rest may not be a sensor.
    if unsafe { (*sensor).0.seal } != sensor.addr() ^ SEAL {
        return Err(KAFKA_SENSOR_ERROR_NOT_A_SENSOR);
    }
    // SAFETY: Only `Handle::open` writes the seal, and the caller has lent the memory since then.
    unsafe { input(sensor)? }.0.state.try_borrow_mut().map_err(|_| KAFKA_SENSOR_ERROR_IN_CALLBACK)
}
