//! The waker of a task.

use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::task::{Context, Poll, Wake, Waker};

/// A task that runs only when it is woken, so that a lost wake-up stalls it. It begins woken.
pub struct Task {
    flag: Arc<Flag>,
    waker: Waker,
}

impl Task {
    pub fn new() -> Self {
        let flag = Arc::new(Flag(true.into()));
        Self { waker: flag.clone().into(), flag }
    }

    pub fn wake(&self) {
        self.flag.wake_by_ref();
    }

    pub fn is_woken(&self) -> bool {
        self.flag.0.load(Relaxed)
    }

    pub fn reset(&self) {
        self.flag.0.store(false, Relaxed);
    }

    /// Polls a future once.
    pub fn poll<T>(&self, future: impl Future<Output = T>) -> Option<T> {
        match pin!(future).poll(&mut Context::from_waker(&self.waker)) {
            Poll::Ready(output) => Some(output),
            Poll::Pending => None,
        }
    }
}

struct Flag(AtomicBool);

impl Wake for Flag {
    fn wake(self: Arc<Self>) {
        self.wake_by_ref();
    }

    fn wake_by_ref(self: &Arc<Self>) {
        self.0.store(true, Relaxed);
    }
}
