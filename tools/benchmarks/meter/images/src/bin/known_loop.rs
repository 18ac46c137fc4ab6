//! Runs four instructions for each byte of the input, to check the meter itself.
#![no_std]
#![no_main]

board::entry!(|input| {
    // SAFETY: The loop changes only its counter and the flags. `dmb` is there because it takes four bytes.
    board::count(|| unsafe {
        core::arch::asm!("2:", "nop", "dmb", "subs r0, #1", "bne 2b", inout("r0") input.len() => _);
    });
    Some(())
});
