//! The processors of a site. The gateway has its own, which runs no task while it computes for a handshake.

use crate::clock::now;
use crate::site::leak;
use embassy_executor::{Spawner, raw::Executor};
use std::cell::Cell;

thread_local! {
    /// For each processor, `true` if one of its tasks has been woken.
    static HAS_READY_TASK: [Cell<bool>; 2] = const { [Cell::new(false), Cell::new(false)] };
}

#[derive(Clone, Copy)]
pub enum Owner {
    Gateway,
    /// The devices and the cloud.
    Others,
}

pub struct Processor {
    owner: Owner,
    executor: &'static Executor,
    busy_until_ms: Cell<u64>,
}

impl Processor {
    pub fn new(owner: Owner) -> Self {
        let executor = leak(Executor::new(std::ptr::without_provenance_mut(owner as usize)));
        Self { owner, executor, busy_until_ms: Cell::new(0) }
    }

    pub fn spawner(&self) -> Spawner {
        self.executor.spawner()
    }

    /// Keeps the processor from its tasks for `ms`, after any earlier computation.
    pub fn compute(&self, ms: u64) {
        self.busy_until_ms.update(|end| end.max(now()) + ms);
    }

    /// Returns the end of the computation, or `u64::MAX` if there is none.
    pub fn next_step(&self) -> u64 {
        if self.is_busy() { self.busy_until_ms.get() } else { u64::MAX }
    }

    /// Polls the tasks that are ready. Returns `false` if there are none, or if the processor is busy.
    pub fn poll(&self) -> bool {
        let runs = !self.is_busy() && HAS_READY_TASK.with(|it| it[self.owner as usize].take());
        if runs {
            // SAFETY: no task polls an executor, so this call is not reentrant.
            unsafe { self.executor.poll() }
        }
        runs
    }

    fn is_busy(&self) -> bool {
        now() < self.busy_until_ms.get()
    }
}

// SAFETY: the executor has no platform here, so nothing else defines this symbol.
#[unsafe(export_name = "__pender")]
fn note_ready_task(owner: *mut ()) {
    HAS_READY_TASK.with(|it| it[owner.addr()].set(true));
}
