//! Deliberate faults, which show that the stack guard works and that the FPU is off.

use super::HostFile;
use core::arch::asm;
use core::hint::black_box;

/// Provokes the fault that the host names in `opt/fault`. Returns if the processor tolerates it.
pub fn provoke() {
    let mut name = [0; 16];
    match HostFile::text("opt/fault", &mut name) {
        Ok("recursion") => recurse(64),
        Ok("large-frame") => large_frame(),
        // SAFETY: no other code uses the x87 registers.
        Ok("x87") => unsafe { asm!("fld1") },
        // SAFETY: no other code uses the SSE registers.
        Ok("sse") => unsafe { asm!("xorps xmm0, xmm0") },
        _ => {}
    }
}

/// Takes 256 bytes of stack for each level, and a little more.
#[inline(never)]
fn recurse(levels: u32) {
    let mut frame = [0_u8; 256];
    black_box(&mut frame);
    if levels > 0 {
        recurse(levels - 1);
    }
    black_box(&mut frame);
}

/// Has a frame that reaches past the guard, and writes none of it. Only the compiler's stack probes touch the guard.
#[inline(never)]
fn large_frame() {
    black_box(&mut core::mem::MaybeUninit::<[u8; 22 << 10]>::uninit());
}
