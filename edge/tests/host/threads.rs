//! The threads of the connections and the store.

use crate::broker::{Broker, PATIENCE, wait_until};
use kafka_edge::host::Client;
use kafka_edge::{Cause, FileStore, Login, Options, Record};
use kafka_sim::Settings;
use std::time::Duration;

#[test]
fn batches_leave_at_the_end_of_their_linger_while_others_are_in_flight() {
    let broker = Broker::start();
    let kafka =
        Client::builder(Options::new(&broker.address).request_timeout(PATIENCE * 2)).start();
    kafka.send("readings", Record::new(b"20.5")).unwrap();
    kafka.flush();

    broker.hold_responses(true);
    for count in 2..=5 {
        kafka.send("readings", Record::new(b"20.6")).unwrap();
        wait_until(|| broker.cluster(|it| it.end_offset("readings", 0)) == count);
    }
    broker.hold_responses(false);
    assert_eq!((kafka.flush().delivered, broker.connections()), (5, 1));
}

#[test]
fn a_silent_broker_times_out() {
    let broker = Broker::start();
    broker.hold_responses(true);
    let options = Options::new(&broker.address).request_timeout(Duration::from_millis(200));
    let kafka = Client::builder(options).start();
    kafka.send("readings", Record::new(b"20.5")).unwrap();
    wait_until(|| kafka.problems().any(|problem| problem.cause() == Cause::TimedOut));
    broker.hold_responses(false);
    assert_eq!(kafka.flush().delivered, 1);
}

#[test]
fn a_new_login_is_used_at_once() {
    let users = vec![("alice".into(), "new".into())];
    let broker = Broker::with(Settings { users, ..Settings::default() });
    let kafka =
        Client::builder(Options::new(&broker.address).sasl(Login::plain("alice", "old"))).start();
    kafka.send("readings", Record::new(b"20.5")).unwrap();
    wait_until(|| {
        kafka.problems().any(|problem| matches!(problem.cause(), Cause::Authentication(_)))
    });
    kafka.set_login(Login::plain("alice", "new"));
    assert_eq!(kafka.flush().delivered, 1);
}

#[test]
fn a_client_that_is_closed_offline_leaves_all_records_in_its_store() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    let start = || {
        let store = FileStore::open(directory.path().join("store")).unwrap();
        Client::builder(Options::new(&broker.address)).store(store).start()
    };
    broker.set_offline(true);
    let kafka = start();
    for _ in 0..100 {
        kafka.send("readings", Record::new(b"20.5")).unwrap();
    }
    let status = kafka.close(Duration::from_millis(1));
    assert_eq!((status.taken, status.delivered), (100, 0));
    // On a busy machine, the store can take longer than the client waits.
    wait_until(|| FileStore::open(directory.path().join("store")).is_ok());

    broker.set_offline(false);
    let status = start().close(PATIENCE);
    assert_eq!((status.delivered, broker.cluster(|it| it.end_offset("readings", 0))), (100, 100));
}
