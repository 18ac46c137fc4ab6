//! What the client tells the program about its work.

pub(crate) mod cause;
pub(crate) mod problems;
pub(crate) mod report;
