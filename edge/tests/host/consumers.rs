//! Commits and groups on a host.

use crate::broker::{Broker, PATIENCE, wait_until};
use kafka_edge::host::{Client, Consumer, Follower};
use kafka_edge::{Cause, Event, FileStore, Next, Options, Record, Start};
use kafka_sim::{Release, Settings};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;

fn broker(release: Release) -> Broker {
    let broker = Broker::with(Settings { release, ..Settings::default() });
    broker.cluster(|cluster| {
        cluster.create_topic("jobs", 1);
        (0..300).for_each(|_| cluster.append("jobs", 0, None, b"job"));
    });
    broker
}

fn committed(broker: &Broker) -> Option<i64> {
    broker.cluster(|cluster| cluster.committed_offset("workers", "jobs", 0))
}

/// Returns the offset of the next record.
fn poll(jobs: &mut Consumer<'_>) -> i64 {
    loop {
        if let Event::Record(record) = jobs.poll_timeout(PATIENCE).unwrap() {
            return record.offset;
        }
    }
}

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
fn neither_close_nor_a_drop_commits_the_records_of_a_consumer() {
    let (broker, directory) = (broker(Release::V4_4), tempfile::tempdir().unwrap());
    let alone = Options::new(&broker.address);
    for (name, options) in [("alone", alone), ("member", alone.group_id("workers"))] {
        for first in [0, 100, 200] {
            let store = FileStore::open(directory.path().join(name)).unwrap();
            let kafka = Client::builder(options).store(store).start();
            let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
            (first..first + 100).for_each(|offset| assert_eq!(poll(&mut jobs), offset));
            assert_eq!(jobs.commit(), Ok(()));
            (first + 100..300).for_each(|offset| assert_eq!(poll(&mut jobs), offset));
            if first == 0 {
                kafka.close(PATIENCE);
            }
        }
    }
    assert_eq!(committed(&broker), Some(300));
}

#[test]
fn a_commit_times_out_and_goes_on() {
    let broker = broker(Release::V4_4);
    let kafka = Client::builder(Options::new(&broker.address).group_id("workers")).start();
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!([0, 1].map(|_| poll(&mut jobs)), [0, 1]);
    broker.set_offline(true);
    assert_eq!(
        jobs.commit_offsets_timeout(&[(0, 1)], Duration::from_millis(50)),
        Err(Cause::TimedOut)
    );
    broker.set_offline(false);
    wait_until(|| committed(&broker) == Some(1));
}

#[tokio::test]
async fn a_task_polls_and_commits() {
    let broker = broker(Release::V4_4);
    let kafka = Client::builder(Options::new(&broker.address).group_id("workers")).start();
    let task = tokio::spawn(async move {
        let mut jobs = kafka.subscribe_async("jobs", Start::Oldest)?;
        assert!(matches!(jobs.poll().await, Event::Assigned { partition: 0 }));
        while jobs.poll_until_caught_up().await.is_some() {}
        jobs.commit_offsets(&[(0, 7)]).await?;
        assert_eq!(committed(&broker), Some(7));
        jobs.commit().await.map(|()| committed(&broker))
    });
    assert_eq!(task.await.unwrap(), Ok(Some(300)));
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
fn records_do_not_wait_for_a_classic_rebalance() {
    let broker = broker(Release::V3_9);
    let options = Options::new(&broker.address).group_id("workers");
    let (slow, kafka) = (Client::builder(options).start(), Client::builder(options).start());
    let mut held = slow.subscribe("jobs", Start::Oldest).unwrap();
    poll(&mut held);
    let joins = || broker.cluster(|cluster| cluster.requests(kafka_codec::ApiKey::JOIN_GROUP));
    let (before, jobs) = (joins(), kafka.subscribe("jobs", Start::Oldest).unwrap());
    // The first request only gets a member id.
    wait_until(|| joins() == before + 2);
    kafka.send("alarms", Record::new(b"hot")).unwrap();
    assert_eq!(kafka.flush_timeout(PATIENCE).unwrap().delivered, 1);
    assert_eq!(
        (jobs.partitions().count(), held.commit(), committed(&broker)),
        (0, Ok(()), Some(1))
    );
}
