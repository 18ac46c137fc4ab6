//! The deprecated API, which released programs still use. These tests cover only what the current API does not do.

#![expect(deprecated, reason = "these are the tests of the deprecated API")]

mod commits;
mod followers;
mod reports;
mod subscriptions;
mod traffic;

use crate::subscribe::{ALONE, MEMBER, SECOND, Site, causes, sites};
use kafka_edge::{Cause, Follower, Memory, Next, Start};
use kafka_sim::Release;
use test_support::device::Device;
use test_support::disk::Disk;

/// Returns the offset of the next record.
fn try_next(follower: &mut Follower<'_>) -> Option<i64> {
    match follower.try_next(&mut [0; 100])? {
        Next::Record(record) | Next::Long { begin: record, .. } => Some(record.offset),
        other => panic!("{other:?}"),
    }
}

/// Returns `true` if the follower's records are committed within 20 seconds.
fn done(site: &Site, follower: &mut Follower<'_>) -> bool {
    site.within(20, || follower.try_done().then_some(())).is_some()
}
