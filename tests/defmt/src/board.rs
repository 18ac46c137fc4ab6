//! Starts and stops QEMU's machine `mps2-an386`, and logs to its first UART.

const UART_DATA: *mut u32 = 0x4000_4000 as _;
const UART_CONTROL: *mut u32 = 0x4000_4008 as _;
const RESET_CONTROL: *mut u32 = 0xe000_ed0c_usize as _;
const COPROCESSOR_ACCESS: *mut u32 = 0xe000_ed88_usize as _;

const ENABLE_TRANSMITTER: u32 = 1;
const REQUEST_RESET: u32 = 0x05fa_0004;
const ENABLE_FPU: u32 = 0xf << 20;

/// The entry point.
#[unsafe(no_mangle)]
extern "C" fn start() -> ! {
    // SAFETY: The machine has these registers.
    unsafe {
        COPROCESSOR_ACCESS.write_volatile(ENABLE_FPU);
        UART_CONTROL.write_volatile(ENABLE_TRANSMITTER);
    }
    crate::main();
    loop {
        // SAFETY: The machine has this register.
        unsafe { RESET_CONTROL.write_volatile(REQUEST_RESET) }
    }
}

/// Makes the linker fail if anything can panic.
#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    unsafe extern "C" {
        safe fn logging_a_message_links_a_panic() -> !;
    }
    logging_a_message_links_a_panic()
}

#[defmt::global_logger]
struct Logger;

// SAFETY: The image has one thread and no interrupts.
unsafe impl defmt::Logger for Logger {
    fn acquire() {}
    unsafe fn flush() {}
    unsafe fn release() {}
    unsafe fn write(bytes: &[u8]) {
        // SAFETY: The machine has this register. QEMU writes each byte to a file at once.
        bytes.iter().for_each(|byte| unsafe { UART_DATA.write_volatile((*byte).into()) });
    }
}
