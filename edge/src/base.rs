//! Building blocks without protocol logic.
//!
//! - Time: `time` is the clock, `timing` has the timeouts and backoffs, and `random` their jitter.
//! - Memory: `managed` is lent or owned memory, `slots` and `index` are tables in it, and `strings` holds names and credentials.
//! - Others: `ids`, `fingerprint` for hashes, `bytes` for copies that cannot panic, `wakers`, `log`, and the codec `libzstd`.

pub(crate) mod bytes;
pub(crate) mod fingerprint;
pub(crate) mod ids;
pub(crate) mod index;
#[cfg(feature = "libzstd")]
pub(crate) mod libzstd;
pub(crate) mod log;
pub(crate) mod managed;
pub(crate) mod random;
pub(crate) mod slots;
pub(crate) mod strings;
pub(crate) mod time;
pub(crate) mod timing;
pub(crate) mod wakers;
