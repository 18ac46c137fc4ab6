//! A broker no longer accepts the client's producer id.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, numbered};
use kafka_edge::{ApiKey, Cause, ErrorCode, Options, Outcome, Promise, Ram, Status, Store};
use kafka_sim::{Effect, Fault};
use std::time::Duration;
use test_support::disk::Disk;

/// The errors after which only a new producer id helps.
const ABOUT_ID: [ErrorCode; 6] = [
    ErrorCode::InvalidProducerIdMapping,
    ErrorCode::ProducerFenced,
    ErrorCode::InvalidTxnState,
    ErrorCode::TransactionCoordinatorFenced,
    ErrorCode::TransactionalIdNotFound,
    ErrorCode::TransactionAbortable,
];

/// With these options and a clock, a young batch in doubt is resent without a query.
const RESENDING: Options<'_> = OPTIONS.producer_id_expiration(DAY, DAY);
const DAY: Duration = Duration::from_secs(86_400);

fn new_site(is_readable: bool) -> Site {
    let site = Site::new("a", &[("t", 1), ("u", 1)]);
    site.cluster.set_readable("t", is_readable);
    site
}

/// Starts a device with a clock, and delivers the first three records.
fn start<S: Store>(site: &Site, store: S, options: Options<'_>) -> Rig<S> {
    let mut rig = Rig::with_options(site, store, options);
    rig.device.steps.set_time(rig.device.uptime, site.cluster.timestamp());
    rig.deliver("t", &numbered("a", 0..3));
    rig
}

/// Sends two more records, whose batch meets a fault.
fn put_in_doubt<S: Store>(rig: &mut Rig<S>, fault: Effect) {
    rig.send("t", &numbered("a", 3..5));
    rig.interrupt_batch(fault);
}

/// Checks that the log has five records, of which the last two are there twice if it `has_copies`.
#[track_caller]
fn check(site: &Site, status: Status, uncertain: u64, has_copies: bool) {
    let copies = numbered("a", if has_copies { 3..5 } else { 0..0 });
    assert_values(&site.values("t", ""), &[numbered("a", 0..5), copies].concat());
    assert_eq!((status.delivered, status.refused, status.uncertain), (5, 0, uncertain));
    assert!(!matches!(status.problem.map(|problem| problem.cause()), Some(Cause::Refused(_))));
    assert_eq!(status.promise == Promise::AtLeastOnce, uncertain > 0);
    site.check();
}

#[test]
fn a_rejected_id_is_replaced_without_any_doubt() {
    fn run(store: impl Store, error: ErrorCode) {
        // The client needs no READ to know that the log lacks a rejected batch.
        let site = new_site(false);
        let mut rig = start(&site, store, OPTIONS);
        site.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Refuse(error))]);
        let tickets = rig.send("t", &numbered("a", 3..5));
        check(&site, rig.flush(), 0, false);
        assert_eq!(site.producer_ids("a").len(), 2, "{error:?}");
        assert_eq!(rig.causes, [Cause::Refused(error)]);
        assert_eq!(rig.kafka.try_outcome(tickets[0]), Some(Outcome::Delivered));
    }
    for error in ABOUT_ID {
        run(Ram, error);
        run(Disk::default(), error);
    }
}

#[test]
fn all_partitions_share_one_new_id() {
    fn run(store: impl Store) {
        let site = new_site(true);
        let mut rig = start(&site, store, OPTIONS);
        rig.deliver("u", &numbered("b", 0..3));
        site.cluster.invalidate_producer_ids();
        rig.deliver("t", &numbered("new", 0..300));
        assert_eq!(rig.deliver("u", &numbered("new", 300..600)).uncertain, 0);
        assert_values(&site.values("t", "new"), &numbered("new", 0..300));
        assert_values(&site.values("u", "new"), &numbered("new", 300..600));
        assert_eq!(site.producer_ids("new").len(), 1);
        site.check();
    }
    run(Ram);
    run(Disk::default());
}

#[test]
fn a_store_settles_a_batch_in_doubt_before_it_takes_the_new_id() {
    for options in [OPTIONS, RESENDING] {
        for (fault, is_written) in [(REQUEST_LOST, false), (RESPONSE_LOST, true)] {
            for is_readable in [true, false] {
                let site = new_site(is_readable);
                let mut rig = start(&site, Disk::default(), options);
                put_in_doubt(&mut rig, fault);
                site.cluster.invalidate_producer_ids();
                rig.go_online(&site);
                let uncertain = if is_readable { 0 } else { 2 };
                check(&site, rig.flush(), uncertain, is_written && !is_readable);
            }
        }
    }
}

#[test]
fn without_a_store_a_batch_in_doubt_is_uncertain_unless_its_offset_rules_out_a_copy() {
    for (fault, is_written) in [(REQUEST_LOST, false), (RESPONSE_LOST, true)] {
        let site = new_site(true);
        let mut rig = start(&site, Ram, OPTIONS);
        put_in_doubt(&mut rig, fault);
        site.cluster.invalidate_producer_ids();
        rig.go_online(&site);
        check(&site, rig.flush(), if is_written { 2 } else { 0 }, is_written);
    }
}

#[test]
fn without_a_store_a_copy_in_a_new_epoch_is_uncertain() {
    for error in [ErrorCode::UnknownProducerId, ErrorCode::InvalidProducerEpoch] {
        let site = new_site(true);
        let mut rig = start(&site, Ram, OPTIONS);
        put_in_doubt(&mut rig, RESPONSE_LOST);
        site.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Refuse(error))]);
        rig.go_online(&site);
        check(&site, rig.flush(), 2, true);
    }
}

#[test]
fn a_power_cut_during_the_change_of_id_duplicates_nothing() {
    for fault in [REQUEST_LOST, RESPONSE_LOST] {
        let prepare = || {
            let site = new_site(true);
            let mut rig = start(&site, Disk::default(), OPTIONS);
            put_in_doubt(&mut rig, fault);
            site.cluster.invalidate_producer_ids();
            (site, rig.store.image())
        };
        cut_at_every_call(&prepare().1, |disk| {
            let (site, _) = prepare();
            let mut rig = Rig::start(&site, disk);
            rig.until(|rig| rig.store.power.get() == 0 || rig.status().delivered == 5);
            let mut rig = Rig::start(&site, rig.store.image());
            check(&site, rig.flush(), 0, false);
        });
    }
}

#[test]
fn a_broker_that_rejects_every_id_is_asked_with_a_backoff() {
    fn run(store: impl Store) {
        let site = new_site(true);
        let mut rig = start(&site, store, OPTIONS);
        let error = ErrorCode::InvalidProducerIdMapping;
        let mut fault = Fault::at(ApiKey::PRODUCE, Effect::Refuse(error));
        fault.count = 1_000;
        site.cluster.plan([fault]);
        rig.send("t", &numbered("a", 3..5));
        (0..12).for_each(|_| rig.idle());
        let (attempts, status) = (1_000 - site.cluster.faults()[0].count, rig.status());
        assert!((2..20).contains(&attempts), "{attempts} attempts in a minute");
        assert_eq!(status.problem.map(|problem| problem.cause()), Some(Cause::Refused(error)));
        assert_eq!((status.refused, status.uncertain), (0, 0));
    }
    run(Ram);
    run(Disk::default());
}
