//! The caller's modem and clock.

use crate::code::{NULL, Result};
use core::ffi::{c_char, c_int, c_void};
use core::time::Duration;
use embedded_io::{ErrorKind, ErrorType, Read, Write};
use kafka_sensor::Time;

/// The size of the longest host name, with its NUL.
const HOST_SIZE: usize = 254;

/// A link that has one TCP connection at a time, and tells the time. TLS is its job too.
///
/// A callback with `timeout_ms` blocks for at most that time, which is never 0. After a failure, the sensor closes the connection,
/// and retries by itself. The pointers that callbacks get are borrowed.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Modem {
    /// Passed to each callback. It may be NULL.
    pub context: *mut c_void,
    /// Connects to a name or an IP address, which has no brackets. Returns 0, or any other number for a failure.
    pub connect: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            host: *const c_char,
            port: u16,
            timeout_ms: u32,
        ) -> c_int,
    >,
    /// Sends 1 to `size` bytes without holding any back, and returns their number. Any other result is a failure.
    pub write: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            bytes: *const u8,
            size: usize,
            timeout_ms: u32,
        ) -> c_int,
    >,
    /// Waits for 1 to `size` bytes, and returns their number. If none arrive, it returns 0, at the timeout or earlier, and is then
    /// called again. Any other result is a failure. So unlike `recv()`, it returns -1 once the peer has closed the connection.
    pub read: Option<
        unsafe extern "C" fn(
            context: *mut c_void,
            buffer: *mut u8,
            size: usize,
            timeout_ms: u32,
        ) -> c_int,
    >,
    /// Closes the connection. It is called once after each `connect`, also if that has failed.
    pub close: Option<unsafe extern "C" fn(context: *mut c_void)>,
    /// Waits for `ms` milliseconds. They are 0 between the parts of a long computation, such as SCRAM's.
    pub sleep: Option<unsafe extern "C" fn(context: *mut c_void, ms: u32)>,
    /// Returns a count of milliseconds that may start anywhere and wrap, but never goes back.
    pub now_ms: Option<unsafe extern "C" fn(context: *mut c_void) -> u32>,
    /// Returns the milliseconds since 1970. A time before 2020, such as 0, counts as unknown. It may be NULL without a clock.
    pub unix_ms: Option<unsafe extern "C" fn(context: *mut c_void) -> i64>,
}

/// A checked [`Modem`]. The caller keeps the callbacks valid while it is used.
pub(crate) struct Link {
    context: *mut c_void,
    connect: unsafe extern "C" fn(*mut c_void, *const c_char, u16, u32) -> c_int,
    write: unsafe extern "C" fn(*mut c_void, *const u8, usize, u32) -> c_int,
    read: unsafe extern "C" fn(*mut c_void, *mut u8, usize, u32) -> c_int,
    close: unsafe extern "C" fn(*mut c_void),
    sleep: unsafe extern "C" fn(*mut c_void, u32),
    now_ms: unsafe extern "C" fn(*mut c_void) -> u32,
    unix_ms: Option<unsafe extern "C" fn(*mut c_void) -> i64>,
    timeout_ms: u32,
}

impl Link {
    pub(crate) fn new(modem: &Modem) -> Result<Self> {
        Ok(Self {
            context: modem.context,
            connect: modem.connect.ok_or(NULL)?,
            write: modem.write.ok_or(NULL)?,
            read: modem.read.ok_or(NULL)?,
            close: modem.close.ok_or(NULL)?,
            sleep: modem.sleep.ok_or(NULL)?,
            now_ms: modem.now_ms.ok_or(NULL)?,
            unix_ms: modem.unix_ms,
            timeout_ms: 1,
        })
    }
}

type Outcome<T> = core::result::Result<T, ErrorKind>;

impl kafka_sensor::Modem for Link {
    fn now(&mut self) -> Time {
        // SAFETY: The callbacks are valid.
        unsafe {
            Time {
                millis: (self.now_ms)(self.context),
                unix_millis: self.unix_ms.map(|unix_ms| unix_ms(self.context)),
            }
        }
    }

    fn sleep(&mut self, millis: u32) {
        // SAFETY: The callback is valid.
        unsafe { (self.sleep)(self.context, millis) }
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout_ms = millis;
    }

    #[inline(never)] // The name stays off the stack of the caller.
    fn connect(&mut self, host: &str, port: u16) -> Outcome<()> {
        // A part of a name would be the name of another host.
        if host.len() >= HOST_SIZE || host.bytes().any(|byte| byte == 0) {
            return Err(ErrorKind::Other);
        }
        let mut name = [0; HOST_SIZE];
        name.iter_mut().zip(host.bytes()).for_each(|(to, from)| *to = from);
        // SAFETY: The callback is valid, and the name ends with a NUL.
        let result =
            unsafe { (self.connect)(self.context, name.as_ptr().cast(), port, self.timeout_ms) };
        if result == 0 { Ok(()) } else { Err(ErrorKind::Other) }
    }

    fn close(&mut self) {
        // SAFETY: The callback is valid.
        unsafe { (self.close)(self.context) }
    }
}

impl ErrorType for Link {
    type Error = ErrorKind;
}

impl Read for Link {
    fn read(&mut self, buffer: &mut [u8]) -> Outcome<usize> {
        // SAFETY: The callback is valid, and so is the buffer.
        let result = unsafe {
            (self.read)(self.context, buffer.as_mut_ptr(), buffer.len(), self.timeout_ms)
        };
        count(result, buffer.len())
    }
}

impl Write for Link {
    fn write(&mut self, bytes: &[u8]) -> Outcome<usize> {
        // SAFETY: The callback is valid, and so are the bytes.
        let result =
            unsafe { (self.write)(self.context, bytes.as_ptr(), bytes.len(), self.timeout_ms) };
        count(result, bytes.len())
    }

    fn flush(&mut self) -> Outcome<()> {
        Ok(())
    }
}

fn count(result: c_int, len: usize) -> Outcome<usize> {
    match usize::try_from(result) {
        Ok(0) => Err(ErrorKind::TimedOut),
        Ok(count) if count <= len => Ok(count),
        _ => Err(ErrorKind::Other),
    }
}

pub(crate) fn duration(millis: u32) -> Duration {
    Duration::from_millis(millis.into())
}
