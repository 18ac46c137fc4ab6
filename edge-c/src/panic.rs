//! The panic handler, which Rust requires of a static library.
//!
//! No input reaches it. The only code that calls it is the compiler's check that a future of the store is not polled after its
//! end, and `tests/size` fails if there is more. It traps, since newlib's `abort` would link `malloc`.

#[panic_handler]
fn panic(_: &core::panic::PanicInfo<'_>) -> ! {
    loop {
        // SAFETY: The instruction is undefined on purpose, so the processor raises a fault. It touches no memory.
        unsafe {
            #[cfg(any(target_arch = "arm", target_arch = "aarch64"))]
            core::arch::asm!("udf #0");
            #[cfg(any(target_arch = "riscv32", target_arch = "riscv64"))]
            core::arch::asm!("unimp");
            #[cfg(any(target_arch = "x86", target_arch = "x86_64"))]
            core::arch::asm!("ud2");
            // Other processors stay in the loop, until their watchdog ends it.
            core::ptr::read_volatile(&0_u8);
        }
    }
}
