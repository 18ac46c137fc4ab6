//! A waker that differs from its clones, like that of `block_on` in optimized builds of tokio 1.53.

use std::mem::ManuallyDrop;
use std::task::{Context, RawWaker, RawWakerVTable, Waker};

/// Calls `poll` with a waker whose clones are clones of `waker`. [`Waker::will_wake`] does not match it with them.
pub fn lend<T>(waker: &Waker, poll: impl FnOnce(&mut Context<'_>) -> T) -> T {
    static VTABLE: RawWakerVTable = RawWakerVTable::new(clone, wake, wake, |_| ());
    // SAFETY: `waker` is `Sync` and outlives `lent`, whose clones do not keep the pointer.
    let lent = unsafe { Waker::new(std::ptr::from_ref(waker).cast(), &VTABLE) };
    poll(&mut Context::from_waker(&lent))
}

unsafe fn clone(waker: *const ()) -> RawWaker {
    // SAFETY: The pointer is that of `lend`.
    let clone = ManuallyDrop::new(unsafe { &*waker.cast::<Waker>() }.clone());
    RawWaker::new(clone.data(), clone.vtable())
}

unsafe fn wake(waker: *const ()) {
    // SAFETY: The pointer is that of `lend`.
    unsafe { &*waker.cast::<Waker>() }.wake_by_ref();
}
