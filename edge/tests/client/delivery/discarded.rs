//! The program discards a topic that has a batch in doubt.

use super::numbered;
use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::cut_at_every_call;
use embassy_futures::poll_once;
use kafka_edge::{ApiKey, Outcome, Ram, Status, Store};
use kafka_sim::{Effect, Fault};
use test_support::disk::Disk;

/// Delivers a record, and puts three in doubt. Four more are stored after those.
fn put_in_doubt<S: Store>(site: &Site, store: S, fault: Effect) -> Rig<S> {
    let mut rig = Rig::start(site, store);
    rig.deliver("t", &numbered("a", 0..1));
    rig.send("t", &numbered("a", 1..4));
    rig.interrupt_batch(fault);
    rig.send("t", &numbered("a", 4..8));
    rig
}

fn new_site() -> Site {
    Site::new("a", &[("t", 1)])
}

fn start_offline(site: &Site, disk: Disk) -> Rig<Disk> {
    let mut rig = Rig::start(site, disk);
    rig.go_offline();
    rig
}

fn is_discarded(rig: &Rig<Disk>) -> bool {
    poll_once(rig.kafka.discard_topic("t")).is_ready()
}

fn counts(status: Status) -> [u64; 4] {
    [status.delivered, status.refused, status.discarded, status.uncertain]
}

#[test]
fn a_batch_in_doubt_is_counted_as_uncertain_once_despite_power_cuts() {
    for fault in [REQUEST_LOST, RESPONSE_LOST] {
        let site = new_site();
        cut_at_every_call(&put_in_doubt(&site, Disk::default(), fault).store, |disk| {
            let mut rig = start_offline(&site, disk);
            rig.until(|rig| rig.store.power.get() == 0 || is_discarded(rig));
            let mut rig = start_offline(&site, rig.store.image());
            rig.until(is_discarded);
            assert_eq!(counts(rig.status()), [1, 7, 7, 3]);
        });
    }
}

#[test]
fn a_batch_in_flight_is_uncertain_only_if_it_gets_no_response() {
    for is_silent in [false, true] {
        let site = new_site();
        let mut rig = start_offline(&site, Disk::default());
        rig.send("t", &numbered("a", 0..3));
        let mut rig = Rig::start(&site, rig.store.image());
        if is_silent {
            site.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Silence)]);
        }
        rig.until(|rig| rig.status().in_flight > 0);
        rig.until(is_discarded);
        assert_eq!(counts(rig.status()), if is_silent { [0, 3, 3, 3] } else { [3, 0, 0, 0] });
    }
}

#[test]
fn a_batch_that_the_broker_has_rejected_is_not_uncertain() {
    let site = new_site();
    let mut rig = start_offline(&site, Disk::default());
    rig.send("t", &numbered("a", 0..3));
    site.cluster.set_writable("t", false);
    let mut rig = Rig::start(&site, rig.store.image());
    rig.idle();
    assert!(site.sent().len() > 3);
    rig.until(is_discarded);
    assert_eq!(counts(rig.status()), [0, 3, 3, 0]);
}

#[test]
fn records_with_tickets_are_never_discarded() {
    fn run(store: impl Store) {
        let site = new_site();
        let mut rig = put_in_doubt(&site, store, RESPONSE_LOST);
        let ticket = rig.send("t", &numbered("a", 8..9))[0];
        assert_eq!(rig.kafka.try_discard_topic("t"), Some(false));
        rig.go_online(&site);
        assert_eq!(counts(rig.flush())[..3], [9, 0, 0]);
        assert_eq!(rig.kafka.try_outcome(ticket), Some(Outcome::Delivered));
    }
    run(Ram);
    run(Disk::default());
}

#[cfg(feature = "std")]
#[test]
fn a_host_counts_a_discarded_batch_in_doubt_as_uncertain() {
    use kafka_edge::{FileStore, Options, host};

    let directory = tempfile::tempdir().unwrap();
    let open = || FileStore::open(directory.path().join("store")).unwrap();
    drop(put_in_doubt(&new_site(), open(), RESPONSE_LOST));
    // This broker never answers.
    let broker = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let address = broker.local_addr().unwrap().to_string();
    let kafka = host::Client::builder(Options::new(&address)).store(open()).start();
    assert!(kafka.discard_topic("t"));
    assert_eq!(counts(kafka.status()), [1, 7, 7, 3]);
}
