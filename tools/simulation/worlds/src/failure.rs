//! The verdict on a seed.

use crate::trace::trace;
use std::backtrace::Backtrace;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::OnceLock;

/// A violated assertion.
pub struct Failure {
    /// The text by which failures are grouped.
    pub kind: String,
    pub detail: String,
}

pub type Verdict<T = ()> = Result<T, Failure>;

/// Returns a failure of a kind, with a formatted detail.
macro_rules! fail {
    ($kind:expr, $($detail:tt)+) => {
        return Err($crate::failure::Failure { kind: $kind.into(), detail: format!($($detail)+) })
    };
}

/// Fails unless a condition holds.
macro_rules! ensure {
    ($condition:expr, $kind:expr, $($detail:tt)+) => {{
        let holds: bool = $condition;
        if !holds && !$crate::failure::is_ignored(&$kind) {
            $crate::failure::fail!($kind, $($detail)+);
        }
    }};
}
pub(crate) use {ensure, fail};

static IGNORED: OnceLock<Vec<String>> = OnceLock::new();

/// Makes [`ensure`] pass over the kinds that contain one of these texts, so that a known fault does not hide others.
pub fn ignore(texts: Vec<String>) {
    IGNORED.get_or_init(|| texts);
}

pub fn is_ignored(kind: &str) -> bool {
    IGNORED.get().is_some_and(|texts| texts.iter().any(|text| kind.contains(text)))
}

thread_local!(static PANIC: Cell<Option<Failure>> = const { Cell::new(None) });

/// Keeps the messages of panics for [`catch`].
pub fn capture_panics() {
    panic::set_hook(Box::new(|info| {
        trace!("panic", "{info}\n{}", Backtrace::capture());
        let place = info.location().map(ToString::to_string).unwrap_or_default();
        let detail = info.to_string().replace('\n', " ");
        PANIC.set(Some(Failure { kind: format!("panic: {place}"), detail }));
    }));
}

/// Turns a panic into a failure.
pub fn catch(run: impl FnOnce() -> Verdict) -> Verdict {
    panic::catch_unwind(AssertUnwindSafe(run))
        .unwrap_or_else(|_| Err(PANIC.take().expect("the hook has run")))
}
