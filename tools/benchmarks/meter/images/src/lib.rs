//! The board on which the images run. Each operation of a driver is one `svc` instruction, so drivers add almost nothing to a
//! count.
#![no_std]

mod capturing;
mod drivers;
pub mod interface;
mod loader;
mod messages;
mod reading;
mod writer;
mod writing;

pub use drivers::{Flash, Socket};
pub use loader::Loader;
pub use writer::Writer;

use interface::{Sum, call};
use kafka_codec::{Connection, session::io};

/// The error of a connection.
pub type Error = io::Error<embedded_io::ErrorKind>;

/// Defines the entry point. The program gets its input in RAM, which the meter retains for the next run, and returns `None` if
/// it fails.
#[macro_export]
macro_rules! entry {
    ($program:expr) => {
        #[unsafe(no_mangle)]
        extern "C" fn _start(address: *mut u8, len: usize) -> ! {
            let program: fn(&'static mut [u8]) -> Option<()> = $program;
            // SAFETY: The meter passes memory that nothing else uses.
            let input = unsafe { core::slice::from_raw_parts_mut(address, len) };
            $crate::exit(program(input).is_some())
        }
    };
}

/// Counts the instructions of `work`.
pub fn count<T>(work: impl FnOnce() -> T) -> T {
    send(call::COUNT, &[], 1);
    // The compiler could otherwise move a part of the work out of the count.
    let result = core::hint::black_box(core::hint::black_box(work)());
    send(call::COUNT, &[], 0);
    result
}

/// Counts the instructions of `read`, and outputs its sum.
pub fn count_sum(read: impl FnOnce() -> Option<Sum>) -> Option<()> {
    count(read).map(|sum| output(&sum.0.to_le_bytes()))
}

/// Counts the instructions of `work` on a new connection with two buffers of 256 bytes.
pub fn count_connected<T>(
    work: impl FnOnce(&mut Connection<'_, Socket>) -> Result<T, Error>,
) -> Option<T> {
    count_connected_with(&mut [0; 256], work)
}

/// Counts the instructions of `work` on a new connection with this incoming buffer.
pub fn count_connected_with<T>(
    incoming: &mut [u8],
    work: impl FnOnce(&mut Connection<'_, Socket>) -> Result<T, Error>,
) -> Option<T> {
    let mut outgoing = [0; 256];
    let mut kafka = Connection::new(Socket, "boiler-7", incoming, &mut outgoing);
    count(|| work(&mut kafka)).ok()
}

/// Appends `bytes` to the output that the meter checks.
pub fn output(bytes: &[u8]) {
    send(call::OUTPUT, bytes, 0);
}

/// Outputs a page of a download.
pub fn program(_address: usize, page: &[u8]) -> Result<(), Error> {
    output(page);
    Ok(())
}

/// Ends the run.
pub fn exit(is_success: bool) -> ! {
    loop {
        send(call::EXIT, &[], is_success.into());
    }
}

/// Calls a service that only reads `bytes`.
fn send(call: u32, bytes: &[u8], number: u32) -> u32 {
    svc(call, bytes.as_ptr(), bytes.len(), number)
}

/// Calls a service that writes to `bytes`.
fn fill(call: u32, bytes: &mut [u8], number: u32) -> u32 {
    svc(call, bytes.as_mut_ptr(), bytes.len(), number)
}

fn svc(call: u32, address: *const u8, len: usize, number: u32) -> u32 {
    let result;
    // SAFETY: The meter changes only `r0`, and the slice that `fill` passes.
    unsafe {
        core::arch::asm!("svc 0", inout("r0") call => result, in("r1") address, in("r2") len, in("r3") number);
    }
    result
}

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    exit(false)
}
