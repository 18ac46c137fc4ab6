//! Devices that start with a copy of another device's store.

use super::rig::Rig;
use super::site::Site;
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, numbered, sorted, text};
use kafka_edge::{Cause, Promise, Start};
use kafka_sim::{Release, Settings};
use test_support::disk::Disk;
use test_support::items::{Item, Items};

fn start(site: &Site, disk: Disk, id: &str) -> Rig<Disk> {
    Rig::with_options(site, disk, OPTIONS.device_id(id.as_bytes()))
}

/// Returns a cluster, and the store of a device that has delivered one record to it and has a backlog.
fn original(backlog: usize) -> (Site, Disk) {
    let site = Site::new("a", &[("t", 1)]);
    let mut rig = start(&site, Disk::default(), "original");
    rig.deliver("t", &numbered("first", 0..1));
    rig.go_offline();
    rig.send("t", &numbered("inherited", 0..backlog));
    (site, rig.store.image())
}

#[test]
fn ten_clones_take_their_own_producer_ids() {
    let ((site, image), values) = (original(0), numbered("a", 0..100));
    let ids = numbered("clone", 0..10);
    let mut clones: Vec<_> = ids.iter().map(|id| start(&site, image.image(), id)).collect();
    for (index, value) in values.chunks(1).enumerate() {
        let clone = &mut clones[index % 10];
        if index / 10 == 5 {
            *clone = start(&site, clone.store.image(), &ids[index % 10]);
        }
        let status = clone.deliver("t", value);
        assert_eq!((status.held, status.promise), (0, Promise::Once));
    }
    assert_values(&site.values("t", "a"), &values);
    assert_eq!(site.producer_ids("").len(), 11);
    site.check();
}

#[test]
fn inherited_records_are_held_over_restarts_while_own_records_flow() {
    let ((site, image), values) = (original(5), numbered("own", 0..30));
    let mut disk = image.image();
    for values in values.chunks(10) {
        let mut clone = start(&site, disk, "clone");
        let status = clone.deliver("t", values);
        clone.idle();
        assert_values(&site.values("t", "inherited"), &[]);
        assert_eq!((status.held, status.refused), (5, 0));
        assert!(clone.kafka.problems().any(|own| own.cause() == Cause::InheritedRecords));
        disk = clone.store.image();
    }
    assert_values(&site.values("t", "own"), &values);
    assert_eq!(start(&site, image, "original").flush().held, 0);
    assert_values(&site.values("t", "inherited"), &numbered("inherited", 0..5));
    site.check();
}

#[test]
fn inherited_records_are_sent_on_request() {
    let (site, image) = original(5);
    let mut clone = start(&site, image, "clone");
    clone.deliver("t", &numbered("own", 0..3));
    clone.kafka.send_inherited();
    let status = clone.flush();
    assert_eq!((status.held, status.waiting(), status.refused, status.problem), (0, 0, 0, None));
    assert_eq!(
        start(&site, clone.store.image(), "clone").deliver("t", &numbered("own", 3..6)).held,
        0
    );
    assert_values(&site.values("t", "inherited"), &numbered("inherited", 0..5));
    assert_values(&site.values("t", "own"), &numbered("own", 0..6));
    assert!(site.producer_ids("first").is_disjoint(&site.producer_ids("inherited")));
    site.check();
}

#[test]
fn inherited_records_weaken_the_promise_of_the_run_that_sends_them() {
    let (site, image) = original(5);
    let mut clone = start(&site, image.image(), "clone");
    start(&site, image, "original").flush();
    clone.kafka.send_inherited();
    clone.keep();
    let status = start(&site, clone.store.image(), "clone").flush();
    assert_eq!(site.values("t", "inherited").len(), 10);
    assert_eq!((status.promise, status.uncertain), (Promise::AtLeastOnce, 5));
    assert!(status.to_string().contains(", 5 uncertain"), "{status}");
}

#[test]
fn inherited_records_are_discarded_on_request() {
    let (site, image) = original(90);
    let mut clone = start(&site, image, "clone");
    clone.send("t", &numbered("own", 0..3));
    clone.kafka.discard_inherited();
    // These need the room of the discarded records.
    let status = clone.deliver("t", &numbered("own", 3..150));
    assert_eq!((status.held, status.discarded, status.refused, status.lost), (0, 90, 90, 0));
    assert_eq!((status.waiting(), status.problem), (0, None));
    assert_eq!(start(&site, clone.store.image(), "clone").flush().held, 0);
    assert_values(&site.values("t", "inherited"), &[]);
    assert_values(&site.values("t", "own"), &numbered("own", 0..150));
    site.check();
}

#[test]
fn a_clone_survives_a_power_cut_at_every_store_call() {
    for sends in [false, true] {
        cut_at_every_call(&original(5).1, |disk| {
            let site = original(5).0;
            let run = |disk| {
                let mut clone = start(&site, disk, "clone");
                if sends {
                    clone.kafka.send_inherited();
                }
                clone.until(|rig| rig.store.power.get() == 0 || rig.is_flushed());
                clone
            };
            let status = run(run(disk).store.image()).deliver("t", &numbered("own", 0..2));
            let sent = numbered("inherited", 0..if sends { 5 } else { 0 });
            assert_values(&site.values("t", "inherited"), &sent);
            assert_values(&site.values("t", "own"), &numbered("own", 0..2));
            assert_eq!(status.held, 5 - sent.len() as u64);
            assert!(site.producer_ids("first").is_disjoint(&site.producer_ids("own")));
            site.check();
        });
    }
}

#[test]
fn a_clone_does_not_use_the_member_id_of_the_original() {
    for release in [Release::V4_4, Release::V3_9] {
        let site =
            Site::with_settings("a", &[("c", 2)], Settings { release, ..Settings::default() });
        let join = |disk, id: &str| {
            let options = OPTIONS.group_id("g").device_id(id.as_bytes());
            let mut rig = Rig::with_options(&site, disk, options);
            rig.device.traffic.is_wanted = true;
            (rig.kafka.subscribe("c", Start::Oldest).unwrap(), rig, Vec::new())
        };
        let mut original = join(Disk::default(), "original");
        original.1.consume(&mut original.0, 0);
        let mut members = [join(original.1.store.image(), "clone"), original];
        for step in 0..600 {
            if step == 400 {
                (0..2).for_each(|index| site.produce("c", index, &[index.to_string()]));
            }
            for (commands, rig, values) in &mut members {
                rig.keep();
                rig.poll();
                if let Some(Item::Record(record)) = commands.try_item() {
                    values.push(text(&record.value));
                }
            }
        }
        let [clone, original] = members.each_ref().map(|(_, rig, _)| member_ids(rig));
        assert!(!clone.is_empty() && !original.is_empty());
        assert_eq!(clone.iter().find(|id| original.contains(id)), None, "{release:?}");
        assert_eq!(sorted(members.map(|(.., values)| values.concat()).into()), ["0", "1"]);
    }
}

/// Returns the member id that each request of a device names first.
fn member_ids(rig: &Rig<Disk>) -> Vec<&str> {
    let requests = rig.device.traffic.lines.iter().filter(|line| !line.contains("SyncGroup"));
    requests.filter_map(|line| line.split_once(r#""memberId":""#)?.1.split('"').next()).collect()
}
