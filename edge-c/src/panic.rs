//! The panic handler, which Rust requires of a static library. sensor-c compiles this file too.
//!
//! No input reaches it. A program without a store does not even link it, as `tests/size` checks. The store has checks that the
//! compiler cannot prove needless, such as that no future is polled after its end. It traps, since newlib's `abort` links `malloc`.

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
