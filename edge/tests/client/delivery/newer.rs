//! Values that the client cannot read.

use super::rig::Rig;
use super::site::Site;
use super::{assert_values, numbered};
use kafka_edge::{Cause, StoreFault};
use test_support::disk::Disk;

/// The pairs of releases 0.1.x look like a newer format. `docs/spec/store-format.md` specifies them.
#[test]
fn a_store_with_a_pair_is_left_untouched_until_that_is_split() {
    let (site, values) = (Site::new("a", &[("t", 1)]), numbered("a", 0..5));
    let mut rig = Rig::start(&site, Disk::default());
    rig.send("t", &values);
    let split = rig.store.image();
    let mut paired = split.image();
    // The first value is empty, and the second is that of the lower key.
    paired.values.get_mut(&1).unwrap().extend([0, 0, 0, 0xfd]);

    let mut rig = Rig::start(&site, paired.image());
    assert_eq!(
        rig.kafka.status().problem.map(|it| it.cause()),
        Some(Cause::Store(StoreFault::NewerFormat))
    );
    assert_eq!((&rig.store.entries, &rig.store.values), (&paired.entries, &paired.values));

    rig.store.values = split.values;
    Rig::start(&site, rig.store.image()).deliver("t", &[]);
    assert_values(&site.values("t", "a"), &values);
}
