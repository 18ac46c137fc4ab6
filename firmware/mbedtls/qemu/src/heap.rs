//! The heap that Rust and Mbed TLS share, and its high-water mark.

use embedded_alloc::LlffHeap;

const LEN: usize = 64 * 1024;
/// The value of a byte that has never been used.
const PAINT: u8 = 0xcc;

#[global_allocator]
static HEAP: LlffHeap = LlffHeap::empty();
static mut BYTES: [u8; LEN] = [0; _];

/// Gives the allocator its memory. Call this once, before the first allocation.
pub fn start() {
    let bytes = (&raw mut BYTES).cast::<u8>();
    // SAFETY: `main` calls this once, and only the allocator writes to `BYTES` afterwards.
    unsafe {
        bytes.write_bytes(PAINT, LEN);
        HEAP.init(bytes.expose_provenance(), LEN);
    }
}

/// Returns the number of bytes that are allocated.
pub fn used() -> usize {
    HEAP.used()
}

/// Returns the size that the heap has needed so far, with the headers of blocks and the gaps between them.
// The allocator takes the lowest gap that fits, and marks the start of the free rest.
pub fn high_water_mark() -> usize {
    let bytes = (&raw const BYTES).cast::<u8>();
    // SAFETY: The byte is within `BYTES`, and no interrupt uses the heap.
    let is_used = |index| unsafe { bytes.add(index).read_volatile() } != PAINT;
    (0..LEN).rposition(is_used).map_or(0, |index| index + 1)
}
