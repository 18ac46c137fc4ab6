//! A device whose callbacks reach a simulated cluster and a flash in RAM.

use crate::code::*;
use crate::commands::*;
use crate::flash::Flash;
use crate::handle::{Handle, STATE_SIZE};
use crate::modem::Modem;
use crate::open::{Config, kafka_sensor_open};
use crate::produce::*;
use crate::status::*;
use core::ffi::{CStr, c_char, c_int, c_void};
use kafka_sim::{Cluster, Settings, Stream};
use std::cell::{Cell, RefCell};
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;
use std::{mem, ptr, slice};

pub(super) const OK: c_int = KAFKA_SENSOR_OK;
pub(super) const MINUTE: u32 = 60_000;
pub(super) const MEMORY: usize = STATE_SIZE + 512;
pub(super) const SUBSCRIPTION: usize = SUBSCRIPTION_SIZE + 64;

/// A function that gets the name and the result of each callback, and returns the result for the sensor.
type Hook = Box<dyn Fn(&str, c_int) -> c_int>;

pub(super) struct Rig {
    pub(super) cluster: Cluster,
    pub(super) chip: RefCell<Vec<u8>>,
    pub(super) stream: RefCell<Option<Stream>>,
    pub(super) hook: RefCell<Hook>,
    pub(super) sensor: Cell<*mut Handle>,
    /// Room for two sensors and a subscription.
    blocks: [Cell<[u64; 512]>; 3],
}

impl Rig {
    pub(super) fn new() -> Box<Self> {
        Self::with(Settings::default())
    }

    pub(super) fn with(settings: Settings) -> Box<Self> {
        let cluster = Cluster::new(Settings { creates_topics: false, ..settings });
        cluster.create_topic("readings", 1);
        cluster.create_topic("commands", 2);
        Box::new(Self {
            cluster,
            chip: RefCell::new(vec![0xff; 0x4000]),
            stream: RefCell::new(None),
            hook: RefCell::new(Box::new(|_, result| result)),
            sensor: Cell::new(ptr::null_mut()),
            blocks: [const { Cell::new([0xa5a5_a5a5_a5a5_a5a5; 512]) }; 3],
        })
    }

    pub(super) fn block(&self, index: usize) -> *mut c_void {
        self.blocks[index].as_ptr().cast()
    }

    pub(super) fn context(&self) -> *mut c_void {
        ptr::from_ref(self).cast_mut().cast()
    }

    pub(super) fn flash(&self) -> Flash {
        Flash {
            context: self.context(),
            size: 0x4000,
            page_size: 1024,
            word_size: 4,
            read: Some(read_flash),
            write: Some(write_flash),
            erase: Some(erase_flash),
        }
    }

    pub(super) fn modem(&self) -> Modem {
        Modem {
            context: self.context(),
            connect: Some(connect),
            write: Some(write),
            read: Some(read),
            close: Some(close),
            sleep: Some(sleep),
            now_ms: Some(now_ms),
            unix_ms: Some(unix_ms),
        }
    }

    pub(super) fn set_hook(&self, hook: impl Fn(&str, c_int) -> c_int + 'static) {
        *self.hook.borrow_mut() = Box::new(hook);
    }

    pub(super) fn open_with(&self, config: &Config, flash: &Flash) -> c_int {
        unsafe { kafka_sensor_open(self.sensor.as_ptr(), self.block(0), MEMORY, config, flash) }
    }

    /// Opens the sensor as after a restart.
    pub(super) fn boot(&self, config: &Config) -> *mut Handle {
        self.stream.take();
        assert_eq!(self.open_with(config, &self.flash()), OK);
        self.sensor.get()
    }

    pub(super) fn send(&self, value: &[u8]) -> c_int {
        unsafe { kafka_sensor_send(self.sensor.get(), value.as_ptr().cast(), value.len()) }
    }

    pub(super) fn flush(&self) -> c_int {
        let result = unsafe { kafka_sensor_flush(self.sensor.get(), &self.modem(), MINUTE) };
        assert!(self.stream.borrow().is_none());
        result
    }

    pub(super) fn status(&self) -> Status {
        let mut status = unsafe { mem::zeroed() };
        assert_eq!(unsafe { kafka_sensor_get_status(self.sensor.get(), &mut status) }, OK);
        status
    }

    pub(super) fn subscribe(&self, partition: u32, max_batch_bytes: u32) -> c_int {
        let (sensor, topic) = (self.sensor.get(), c"commands".as_ptr());
        unsafe {
            kafka_sensor_subscribe(
                sensor,
                self.block(2),
                SUBSCRIPTION,
                topic,
                partition,
                max_batch_bytes,
            )
        }
    }

    /// Returns a command as `offset key=value skip`, or the code if that is not positive.
    pub(super) fn receive(&self) -> Result<String> {
        let mut command = unsafe { mem::zeroed() };
        let result =
            unsafe { kafka_sensor_receive(self.sensor.get(), &self.modem(), MINUTE, &mut command) };
        if result <= 0 {
            assert!(self.stream.borrow().is_none());
            return Err(result);
        }
        let Command { offset, key, key_size, value, value_size, skip, .. } = command;
        assert_eq!(result, if skip == 0 { KAFKA_SENSOR_COMMAND } else { KAFKA_SENSOR_SKIPPED });
        let text = |start: *const c_void, size| {
            assert!(start.addr() > 4096);
            str::from_utf8(unsafe { slice::from_raw_parts(start.cast(), size) }).unwrap()
        };
        Ok(format!("{offset} {}={} {skip}", text(key, key_size), text(value, value_size)))
    }

    pub(super) fn confirm(&self) -> c_int {
        unsafe { kafka_sensor_confirm(self.sensor.get()) }
    }

    pub(super) fn log(&self) -> Vec<String> {
        self.cluster
            .values("readings", 0)
            .into_iter()
            .map(|value| String::from_utf8(value).unwrap())
            .collect()
    }

    pub(super) fn of<'r>(context: *mut c_void) -> &'r Self {
        unsafe { &*context.cast() }
    }

    pub(super) fn report(&self, callback: &str, result: c_int) -> c_int {
        self.hook.borrow()(callback, result)
    }
}

pub(super) fn config() -> Config {
    Config {
        bootstrap: c"localhost:9092".as_ptr(),
        topic: c"readings".as_ptr(),
        key: c"boiler-7".as_ptr().cast(),
        key_size: 8,
        ..unsafe { mem::zeroed() }
    }
}

/// Returns the range of a read or a write, which has to be as the header promises.
fn words(offset: u32, bytes: *const u8, size: usize) -> std::ops::Range<usize> {
    assert!(
        offset.is_multiple_of(8)
            && size.is_multiple_of(8)
            && size <= 32
            && bytes.addr().is_multiple_of(4)
    );
    offset as usize..offset as usize + size
}

unsafe extern "C" fn read_flash(
    context: *mut c_void,
    offset: u32,
    buffer: *mut u8,
    size: usize,
) -> c_int {
    let rig = Rig::of(context);
    unsafe { buffer.copy_from(rig.chip.borrow()[words(offset, buffer, size)].as_ptr(), size) };
    rig.report("read_flash", 0)
}

unsafe extern "C" fn write_flash(
    context: *mut c_void,
    offset: u32,
    bytes: *const u8,
    size: usize,
) -> c_int {
    let rig = Rig::of(context);
    unsafe { bytes.copy_to(rig.chip.borrow_mut()[words(offset, bytes, size)].as_mut_ptr(), size) };
    rig.report("write_flash", 0)
}

unsafe extern "C" fn erase_flash(context: *mut c_void, offset: u32, size: u32) -> c_int {
    let rig = Rig::of(context);
    rig.chip.borrow_mut()[offset as usize..][..size as usize].fill(0xff);
    rig.report("erase_flash", 0)
}

unsafe extern "C" fn connect(
    context: *mut c_void,
    host: *const c_char,
    port: u16,
    timeout_ms: u32,
) -> c_int {
    let (rig, host) = (Rig::of(context), unsafe { CStr::from_ptr(host) }.to_str().unwrap());
    rig.report("timeout", timeout_ms as c_int);
    let stream = rig.cluster.try_connect(&format!("{host}:{port}")).ok();
    let result = stream.is_none().into();
    assert!(rig.stream.replace(stream).is_none(), "the last connection is still open");
    rig.report("connect", result)
}

unsafe extern "C" fn write(context: *mut c_void, bytes: *const u8, size: usize, _: u32) -> c_int {
    let (rig, bytes) = (Rig::of(context), unsafe { slice::from_raw_parts(bytes, size.min(100)) });
    let result = rig.stream.borrow_mut().as_mut().unwrap().write(bytes);
    rig.report("write", result.map_or(-1, |count| count as c_int))
}

unsafe extern "C" fn read(
    context: *mut c_void,
    buffer: *mut u8,
    size: usize,
    timeout_ms: u32,
) -> c_int {
    let rig = Rig::of(context);
    let mut stream = rig.stream.borrow_mut();
    let stream = stream.as_mut().unwrap();
    // Shorter than a round trip, so that the sensor also gets results of 0.
    stream.set_read_timeout(Duration::from_millis(timeout_ms.min(1).into()));
    let result = match stream.read(unsafe { slice::from_raw_parts_mut(buffer, size) }) {
        Ok(count @ 1..) => count as c_int,
        Err(error) if matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::WouldBlock) => 0,
        _ => -1,
    };
    rig.report("read", result)
}

unsafe extern "C" fn close(context: *mut c_void) {
    Rig::of(context).stream.take();
    Rig::of(context).report("close", 0);
}

unsafe extern "C" fn sleep(context: *mut c_void, ms: u32) {
    Rig::of(context).cluster.advance(Duration::from_millis(ms.into()));
    Rig::of(context).report("sleep", 0);
}

unsafe extern "C" fn now_ms(context: *mut c_void) -> u32 {
    Rig::of(context).report("now_ms", 0);
    // The count wraps within the first wake.
    (Rig::of(context).cluster.now().as_millis() as u32).wrapping_sub(5)
}

unsafe extern "C" fn unix_ms(context: *mut c_void) -> i64 {
    Rig::of(context).report("unix_ms", 0);
    Rig::of(context).cluster.timestamp()
}

pub(super) unsafe extern "C" fn random(
    context: *mut c_void,
    buffer: *mut u8,
    size: usize,
) -> c_int {
    unsafe { buffer.write_bytes(7, size) };
    Rig::of(context).report("random", 0)
}
