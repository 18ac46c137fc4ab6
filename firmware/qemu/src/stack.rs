//! The stack's guard and high-water mark. `cortex-m-rt` fills the stack with a pattern before `main`.

use cortex_m::peripheral::MPU;
use cortex_m_rt::{ExceptionFrame, STACK_PAINT_VALUE, exception};

unsafe extern "C" {
    static _stack_end: u32;
    static _stack_start: u32;
}

/// Forbids the 256 MB below the stack. QEMU would ignore accesses there, which hides an overflow.
pub(crate) fn guard(mpu: MPU) {
    const SIZE_LOG2: u32 = 28;
    const ENABLE: u32 = 1;
    const ALSO_IN_HARD_FAULTS: u32 = 1 << 1;
    const DEFAULT_MAP_ELSEWHERE: u32 = 1 << 2;
    let bottom = (&raw const _stack_end).addr() as u32;
    // SAFETY: the program has nothing in this region.
    unsafe {
        mpu.rnr.write(0);
        mpu.rbar.write(bottom - (1 << SIZE_LOG2));
        mpu.rasr.write((SIZE_LOG2 - 1) << 1 | ENABLE);
        mpu.ctrl.write(DEFAULT_MAP_ELSEWHERE | ALSO_IN_HARD_FAULTS | ENABLE);
    }
    cortex_m::asm::dsb();
    cortex_m::asm::isb();
}

/// Ends QEMU. After an overflow, this faults again, and QEMU ends because the processor locks up.
// SAFETY: the handler does not return to the interrupted code.
#[exception]
unsafe fn HardFault(frame: &ExceptionFrame) -> ! {
    panic!("hard fault at {:#x}", frame.pc())
}

/// Returns the largest number of bytes that the stack has had since the start.
pub fn high_water_mark() -> usize {
    let (mut word, top) = (&raw const _stack_end, &raw const _stack_start);
    // SAFETY: the word is aligned, and in the RAM that memory.x gives to the stack.
    while word < top && unsafe { word.read_volatile() } == STACK_PAINT_VALUE {
        word = word.wrapping_add(1);
    }
    top.addr() - word.addr()
}
