//! The heap of Mbed TLS and of the connector, through dropped futures and failures.

use crate::modem::Modem;
use crate::{address, anonymous, deliver, host, identified, port, run};
use embedded_io_async::{ErrorKind, Read, Write};
use futures_lite::future::block_on;
use kafka_edge::{Cause, Connect, Options};
use kafka_mbedtls::{MbedTls, Tunnel};
use std::alloc::{GlobalAlloc, Layout, System};
use std::{cell::Cell, ffi::c_void, ptr, time::Duration};

thread_local! {
    static RUST: Cell<isize> = const { Cell::new(0) };
    static C: Cell<isize> = const { Cell::new(0) };
    static PEAK: Cell<isize> = const { Cell::new(0) };
    static C_LIMIT: Cell<isize> = const { Cell::new(isize::MAX) };
}

fn used() -> isize {
    RUST.get() + C.get()
}

struct Counter;

#[global_allocator]
static COUNTER: Counter = Counter;

// SAFETY: It forwards each call to the system's allocator.
unsafe impl GlobalAlloc for Counter {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        RUST.set(RUST.get() + layout.size() as isize);
        PEAK.set(PEAK.get().max(used()));
        // SAFETY: The caller's guarantees are those of `System`.
        unsafe { System.alloc(layout) }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        RUST.set(RUST.get() - layout.size() as isize);
        // SAFETY: The block is from `System`.
        unsafe { System.dealloc(block, layout) }
    }
}

/// The bytes before each block of C, which hold its size.
const HEADER: usize = 16;

fn layout(size: usize) -> Layout {
    Layout::from_size_align(HEADER + size, HEADER).unwrap()
}

extern "C" fn calloc(count: usize, size: usize) -> *mut c_void {
    let size = count * size;
    if C.get() + size as isize > C_LIMIT.get() {
        return ptr::null_mut();
    }
    C.set(C.get() + size as isize);
    PEAK.set(PEAK.get().max(used()));
    // SAFETY: The layout is not empty, and begins with an aligned header.
    unsafe {
        let block = System.alloc_zeroed(layout(size));
        assert!(!block.is_null());
        block.cast::<usize>().write(size);
        block.add(HEADER).cast()
    }
}

unsafe extern "C" fn free(block: *mut c_void) {
    if !block.is_null() {
        // SAFETY: The block is from `calloc` above.
        unsafe {
            let block = block.cast::<u8>().sub(HEADER);
            let size = block.cast::<usize>().read();
            C.set(C.get() - size as isize);
            System.dealloc(block, layout(size));
        }
    }
}

/// Counts the allocations of Mbed TLS. Call this before it makes any.
pub fn install() {
    // SAFETY: No block of the previous functions exists.
    unsafe { mbedtls_rs::sys::mbedtls_platform_set_calloc_free(Some(calloc), Some(free)) };
}

/// Connects, and exchanges ApiVersions.
fn exchange(network: &mut MbedTls<'_, Modem>, port: u16) -> Result<(), Cause> {
    network.set_unix_time(host::unix_ms());
    let result = block_on(async {
        let mut connection = network.connect("localhost", port).await?;
        connection.write_all(&[0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 255, 255]).await?;
        connection.flush().await?;
        let mut head = [0; 8];
        assert_eq!((connection.read(&mut head).await?, head[7]), (8, 7));
        Ok(())
    });
    result.map_err(|error| network.diagnose(&error))
}

/// Uses the keys twice. Mbed TLS keeps the blinding values of RSA with them, which grow at the second use.
fn warm_up(network: &mut MbedTls<'_, Modem>, port: u16) {
    for _ in 0..2 {
        exchange(network, port).unwrap();
    }
}

#[test]
fn reconnecting_leaks_nothing() {
    for (listener, port) in ["mutual12", "mutual13"].map(|name| (name, port(name))) {
        let empty = C.get();
        let mut network = MbedTls::new(Modem::default(), identified("rsa-client"));
        warm_up(&mut network, port);
        let (kept, before) = (C.get(), used());
        PEAK.set(before);
        for _ in 0..10 {
            exchange(&mut network, port).unwrap();
        }
        assert_eq!(C.get(), kept);
        let (settings, peak) = (kept - empty, PEAK.get() - before);
        println!(
            "\n{listener}: the settings keep {settings} bytes, and a connection peaks at {peak} more"
        );
    }
}

#[test]
fn dropped_tunnel_frees_everything() {
    let settings = anonymous();
    let begin = || {
        let mut tunnel = Tunnel::new(&settings, "localhost", Some(host::unix_ms())).unwrap();
        tunnel.receive(&[22, 3, 3, 0, 80, 2]).unwrap();
        assert_eq!(tunnel.handshake(), Ok(false));
        assert!(!tunnel.unsent().is_empty());
    };
    begin();
    let before = used();
    begin();
    assert_eq!(used(), before);
}

#[test]
fn client_recovers_from_timeouts_without_a_leak() {
    // The link falls silent this many bytes after the end of the handshake.
    for (listener, offset) in [("rsa12", -1_000), ("rsa13", -1_000), ("rsa13", 50)] {
        let modem = Modem::default();
        let mut network = MbedTls::new(modem.clone(), anonymous());
        network.set_unix_time(host::unix_ms());
        drop(block_on(network.connect("localhost", port(listener))).unwrap());
        let silent_after = modem.received.get().checked_add_signed(offset).unwrap();
        let before = C.get();
        modem.silent_after.set(Some(silent_after));
        let (address, timeout) = (address(listener), Duration::from_secs(1));
        let options = Options::new(&address).connect_timeout(timeout).request_timeout(timeout);
        run(options, &mut network, async |kafka| {
            kafka.set_time(host::unix_ms());
            assert_eq!(deliver(kafka).await, Err(Cause::TimedOut));
            assert_eq!(kafka.flush().await.delivered, 1);
        });
        assert_eq!(C.get(), before, "{listener} {silent_after}");
        assert!(modem.closes.get() >= 2);
    }
}

#[test]
fn small_heap_is_named_and_leaks_nothing() {
    for port in ["mutual12", "mutual13"].map(port) {
        let attempt = |room: isize| {
            let mut network = MbedTls::new(Modem::default(), identified("rsa-client"));
            C_LIMIT.set(C.get() + room);
            let result = exchange(&mut network, port);
            C_LIMIT.set(isize::MAX);
            result
        };
        assert_eq!(attempt(100_000), Ok(()));
        let before = C.get();
        for room in (0..60_000).step_by(2_000) {
            let Err(cause) = attempt(room) else { break };
            assert_eq!(cause, Cause::Unreachable(ErrorKind::OutOfMemory), "with {room} bytes");
        }
        assert!(attempt(0).is_err());
        assert_eq!(C.get(), before);
    }
}
