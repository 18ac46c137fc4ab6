//! A PC under QEMU: booting, the stack and its guard, exceptions and devices. Nothing here knows Kafka.

mod devices;
#[cfg(feature = "faults")]
mod faults;

pub use devices::{Console, FileError, HostFile, Serial, Uplink};

use core::arch::{asm, global_asm};
use core::panic::PanicInfo;
use devices::exit;

/// The byte that fills the stack at boot.
const PAINT: u8 = 0xa5;
/// The number of vectors that the processor reserves for exceptions.
const EXCEPTIONS: usize = 32;
/// The distance between two of the `exception_entries` in bytes.
const ENTRY_SIZE: usize = 16;
const TSS_SIZE: u64 = 104;
const CODE_SELECTOR: u64 = 8;
const TSS_SELECTOR: u16 = 16;

global_asm!(
    include_str!("machine/boot.s"),
    start = sym start,
    exception = sym exception,
    PAINT = const PAINT,
    EXCEPTIONS = const EXCEPTIONS,
    ENTRY_SIZE = const ENTRY_SIZE,
    TSS_SIZE = const TSS_SIZE,
    CODE_SELECTOR = const CODE_SELECTOR,
    options(att_syntax),
);

// Defined in `memory.x` and `boot.s`.
unsafe extern "C" {
    static stack_guard: u8;
    static stack_bottom: u8;
    static stack_top: u8;
    static exception_entries: u8;
    static tss: u8;
    static mut tss_descriptor: u64;
}

/// Prints a line on the console.
#[macro_export]
macro_rules! println {
    ($($argument:tt)*) => {{
        use core::fmt::Write as _;
        // The console cannot fail.
        _ = writeln!($crate::machine::Console, $($argument)*);
    }};
}

extern "C" fn start() -> ! {
    install_exception_handlers();
    #[cfg(feature = "faults")]
    faults::provoke();
    let result = crate::main();
    if let Err(error) = &result {
        println!("error: {error}");
    }
    let (bottom, top) = (&raw const stack_bottom, &raw const stack_top);
    let size = top.addr() - bottom.addr();
    // SAFETY: the stack is mapped and was painted. The search ends before it reaches a live frame.
    let unused =
        (0..size).take_while(|at| unsafe { bottom.wrapping_add(*at).read_volatile() } == PAINT);
    println!("stack high-water mark: {} of {size} bytes", size - unused.count());
    exit(result.is_ok())
}

/// Makes each exception call [`exception`] on the fault stack.
fn install_exception_handlers() {
    static mut IDT: [[u64; 2]; EXCEPTIONS] = [[0; 2]; EXCEPTIONS];
    const PRESENT_INTERRUPT_GATE: u64 = 0x8e << 40;
    const PRESENT_TSS: u64 = 0x89 << 40;
    const FIRST_INTERRUPT_STACK: u64 = 1 << 32;

    #[repr(C, packed)]
    struct TablePointer {
        limit: u16,
        base: u64,
    }

    // All addresses are below 2 MiB, so their upper parts in the descriptors are 0.
    let gates = core::array::from_fn(|vector| {
        let entry = ((&raw const exception_entries).addr() + vector * ENTRY_SIZE) as u64;
        let offset = (entry & 0xffff) | (entry >> 16 << 48);
        [offset | (CODE_SELECTOR << 16) | FIRST_INTERRUPT_STACK | PRESENT_INTERRUPT_GATE, 0]
    });
    let descriptor = (TSS_SIZE - 1) | (((&raw const tss).addr() as u64) << 16) | PRESENT_TSS;
    let pointer =
        TablePointer { limit: size_of_val(&gates) as u16 - 1, base: &raw const IDT as u64 };
    // SAFETY: this runs once, on the only processor, with interrupts off. The tables are static.
    unsafe {
        IDT = gates;
        tss_descriptor = descriptor;
        asm!("ltr {:x}", "lidt [{}]", in(reg) TSS_SELECTOR, in(reg) &pointer, options(nostack));
    }
}

extern "C" fn exception(vector: u32, address: usize) -> ! {
    let guard = (&raw const stack_guard).addr()..(&raw const stack_bottom).addr();
    match vector {
        6 => println!("fault: SIMD or invalid instruction"),
        7 => println!("fault: floating-point instruction"),
        14 if guard.contains(&address) => println!("fault: stack overflow"),
        14 => println!("fault: address {address:#x} is not mapped"),
        _ => println!("fault: exception {vector}"),
    }
    exit(false)
}

#[panic_handler]
fn panic(info: &PanicInfo<'_>) -> ! {
    println!("{info}");
    exit(false)
}
