//! The deprecated API for hosts, which released programs still use.

#![expect(deprecated, reason = "these are the tests of the deprecated API")]

use crate::broker::{PATIENCE, wait_until};
use crate::consumers::{broker, committed};
use kafka_edge::host::{AsyncFollower, Client, Follower};
use kafka_edge::{
    Cause, Config, Fate, FileStore, Group, Next, Options, Promise, Record, Report, Selection,
    Start, StartAt, Ticket,
};
use kafka_sim::Release;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;

fn read(jobs: &mut Follower<'_>) -> i64 {
    match jobs.read_timeout(PATIENCE) {
        Some(Next::Record(record)) => record.offset,
        other => panic!("{other:?}"),
    }
}

#[test]
fn close_commits_the_records_that_a_follower_has_processed_to_the_store() {
    let (broker, directory) = (broker(Release::V4_4), tempfile::tempdir().unwrap());
    for offsets in [0..300, 299..300] {
        let store = FileStore::open(directory.path().join("state")).unwrap();
        let kafka = Client::builder(Options::new(&broker.address)).store(store).start();
        let mut jobs = kafka.follow("jobs", Start::Oldest);
        offsets.for_each(|offset| assert_eq!(read(&mut jobs), offset));
        kafka.close(PATIENCE);
    }
}

#[test]
fn the_record_of_a_follower_that_panics_goes_to_the_next_one() {
    let broker = broker(Release::V4_4);
    let kafka = Client::new(&broker.address);
    let failure = catch_unwind(AssertUnwindSafe(|| {
        let mut worker = kafka.follow("jobs", Start::Oldest);
        resume_unwind(Box::new(read(&mut worker)))
    }));
    assert_eq!(failure.unwrap_err().downcast_ref(), Some(&0_i64));
    assert_eq!([0, 1].map(|_| read(&mut kafka.follow("jobs", Start::Oldest))), [0, 1]);
}

#[test]
fn overlapping_threads_with_a_new_follower_for_each_record_get_each_once() {
    let broker = broker(Release::V4_4);
    let kafka = Client::new(&broker.address);
    let mut threads = [None, None, None, None, None];
    for offset in 0..30 {
        let thread = &mut threads[offset as usize % 5];
        *thread = None;
        assert_eq!(read(thread.insert(kafka.follow("jobs", Start::Oldest))), offset);
    }
}

#[test]
fn the_record_of_a_dropped_follower_goes_to_another_one_or_stays_uncommitted() {
    let broker = broker(Release::V4_4);
    let kafka = Client::builder(Options::new(&broker.address).group_id("workers")).start();
    let [mut first, mut second, mut third] = [0; 3].map(|_| kafka.follow("jobs", Start::Oldest));
    assert_eq!([&mut first, &mut second].map(read), [0, 1]);
    drop(second);
    assert_eq!([&mut first, &mut third].map(read), [1, 2]);
    first.done();
    drop(third);
    kafka.close(PATIENCE);
    assert_eq!(committed(&broker), Some(2));
}

#[test]
fn done_timeout_is_false_for_a_partition_that_was_lost() {
    let broker = broker(Release::V3_9);
    let options =
        Options::new(&broker.address).group_id("workers").session_timeout(Duration::from_secs(6));
    let kafka = Client::builder(options.max_poll_interval(Duration::from_millis(200))).start();
    let mut jobs = kafka.follow("jobs", Start::Oldest);
    assert_eq!(read(&mut jobs), 0);
    let other = Client::builder(options).start();
    let alarms = other.follow("alarms", Start::Oldest);
    wait_until(|| alarms.partitions().count() == 1);
    assert!(!jobs.done_timeout(PATIENCE) && !jobs.done_timeout(PATIENCE));
    assert!(kafka.problems().any(|problem| problem.cause() == Cause::PartitionLost));
    assert_eq!((committed(&broker), read(&mut jobs)), (Some(0), 0));
    assert!(jobs.done_timeout(PATIENCE));
}

#[test]
fn a_dropped_member_leaves_its_unprocessed_record_to_the_next() {
    let broker = broker(Release::V4_4);
    let config = Config { group: Group::new("workers"), ..Config::new(&broker.address) };
    // Each member ends as after an error: with its last record in hand. Polling again has finished the one before.
    for offsets in [0..1, 0..2, 1..2] {
        let kafka = Client::with_config(config);
        let mut jobs = kafka.follow("jobs", Start::Oldest);
        offsets.for_each(|offset| assert_eq!(read(&mut jobs), offset));
    }
}

#[test]
fn a_follower_reads_until_it_is_caught_up() {
    let broker = broker(Release::V4_4);
    let kafka = Client::new(&broker.address);
    let mut jobs = kafka.follow_with("jobs", Selection::new().start_offset(298));
    assert!(matches!(jobs.read(), Next::Record(job) if job.offset == 298));
    assert!(matches!(jobs.read_until_caught_up(), Some(Next::Record(job)) if job.offset == 299));
    assert!(jobs.read_until_caught_up_timeout(PATIENCE).is_none() && jobs.is_caught_up());
    assert!(jobs.try_read().is_none() && jobs.try_done());
}

#[tokio::test]
async fn a_task_follows_a_topic_and_waits_for_a_fate() {
    let broker = broker(Release::V4_4);
    let kafka = Client::builder(Options::new(&broker.address).group_id("workers")).start();
    let ticket = kafka.send("jobs", Record::new(b"job")).unwrap();
    assert_eq!(kafka.fate_async(ticket).await, Fate::Delivered);
    let mut jobs = kafka.follow_async("jobs", Start::Oldest);
    assert!(matches!(jobs.read().await, Next::Record(job) if job.offset == 0));
    while jobs.read_until_caught_up().await.is_some() {}
    jobs.done().await;
    assert_eq!(committed(&broker), Some(301));
}

#[expect(dead_code, reason = "it only has to compile")]
fn futures_are_send(kafka: &Client, ticket: Ticket) {
    fn is_send(_: impl Send) {}
    is_send(kafka.fate_async(ticket));
    let mut follower: AsyncFollower<'_> = kafka.follow_with_async("", Selection::new());
    is_send(follower.read());
    is_send(follower.read_until_caught_up());
    is_send(follower.done());
    is_send(follower.rest(&mut []));
    is_send(follower.seek(0, StartAt::Offset(0)));
    is_send(follower.assign(&[]));
    is_send(follower);
}

#[test]
fn a_client_with_a_store_reports_the_fate_of_a_record() {
    let (broker, directory) = (broker(Release::V4_4), tempfile::tempdir().unwrap());
    broker.set_offline(true);
    let store = FileStore::open(directory.path().join("state")).unwrap();
    let kafka = Client::with_store(Config::new(&broker.address), store);
    let ticket = kafka.send("jobs", Record::new(b"job")).unwrap();
    assert_eq!((kafka.try_fate(ticket), kafka.fate_timeout(ticket, Duration::ZERO)), (None, None));
    broker.set_offline(false);
    assert_eq!(kafka.fate(ticket), Fate::Delivered);
    let Report { stored, delivered, promise, .. } = kafka.report();
    assert_eq!((stored, delivered, promise), (1, 1, Promise::Once));
}

#[test]
#[cfg(all(feature = "rustls", target_os = "linux"))]
fn a_client_with_tls_delivers_a_record() {
    let certificate = crate::tls::identity("broker");
    let broker = crate::tls::broker_with(&certificate);
    let tls = kafka_edge::host::Tls::with_authorities(&certificate).unwrap();
    let kafka = Client::with_tls(Config::new(&broker.address), tls, kafka_edge::Ram);
    let ticket = kafka.send("jobs", Record::new(b"job")).unwrap();
    assert_eq!(kafka.fate_timeout(ticket, PATIENCE), Some(Fate::Delivered));
}
