//! Building blocks without protocol logic.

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
