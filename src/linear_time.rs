//! Checks that the time for a message is linear in its size, whatever bytes it contains.
//!
//! The codec counts its steps of work here, and `tests` compares them with the number of bytes. In other builds than those of
//! unit tests, the calls do nothing.

#[cfg(test)]
std::thread_local! {
    static STEPS: core::cell::Cell<u64> = const { core::cell::Cell::new(0) };
}

/// Adds to the number of steps. Reading a value is one step. Copying, moving or checking a single byte is
/// also one step.
#[cfg(test)]
pub(crate) fn add_steps(steps: usize) {
    STEPS.set(STEPS.get() + steps as u64);
}

#[cfg(not(test))]
#[inline(always)]
pub(crate) const fn add_steps(_: usize) {}

#[cfg(test)]
mod tests;
