//! The deprecated API, which programs written for earlier releases use. No other module depends on it.
//!
//! `config` has the settings, `report` the delivery reports and the summary of the status, and `follower` the consumer that commits
//! automatically. `host` has their counterparts on a host.
#![expect(deprecated, reason = "the deprecated items use each other")]

pub(crate) mod config;
pub(crate) mod follower;
#[cfg(feature = "std")]
pub(crate) mod host;
pub(crate) mod report;
