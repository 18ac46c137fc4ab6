//! Commits and groups on a host.

use crate::broker::{Broker, PATIENCE, wait_until};
use kafka_codec::ApiKey;
use kafka_edge::host::{Client, Consumer};
use kafka_edge::{Cause, Event, FileStore, Options, Record, Selection, Start};
use kafka_sim::{Release, Settings};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::time::Duration;
use test_support::items::HostItems;

/// Returns a broker with 300 records in the topic `jobs`.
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
    jobs.item_within(PATIENCE).unwrap().record().offset
}

#[test]
fn the_uncommitted_records_of_a_consumer_that_panics_go_to_the_next_one() {
    let broker = broker(Release::V4_4);
    let kafka = Client::builder(Options::new(&broker.address).group_id("workers")).start();
    let failure = catch_unwind(AssertUnwindSafe(|| {
        let mut worker = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!((poll(&mut worker), worker.commit()), (0, Ok(())));
        resume_unwind(Box::new(poll(&mut worker)))
    }));
    assert_eq!(failure.unwrap_err().downcast_ref(), Some(&1_i64));
    assert_eq!(poll(&mut kafka.subscribe("jobs", Start::Oldest).unwrap()), 1);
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

#[test]
fn close_completes_a_commit_to_the_store_that_the_program_has_not_waited_for() {
    let (broker, directory) = (broker(Release::V4_4), tempfile::tempdir().unwrap());
    for offsets in [0..100, 100..200, 200..300] {
        let store = FileStore::open(directory.path().join("state")).unwrap();
        let kafka = Client::builder(Options::new(&broker.address)).store(store).start();
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        offsets.for_each(|offset| assert_eq!(poll(&mut jobs), offset));
        assert_eq!(jobs.try_commit(), None);
        kafka.close(PATIENCE);
    }
}

#[test]
fn a_commit_fails_for_a_partition_that_was_lost_and_its_record_comes_again() {
    let broker = broker(Release::V3_9);
    let options =
        Options::new(&broker.address).group_id("workers").session_timeout(Duration::from_secs(6));
    let kafka = Client::builder(options.max_poll_interval(Duration::from_secs(2))).start();
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!(poll(&mut jobs), 0);
    // Until the member leaves, it still owns its revoked partition, and can commit.
    wait_until(|| broker.cluster(|cluster| cluster.requests(ApiKey::LEAVE_GROUP)) > 0);
    assert!(jobs.partitions().count() == 0 && kafka.problems().count() > 0);
    assert_eq!([0, 1].map(|_| jobs.commit_timeout(PATIENCE)), [Err(Cause::PartitionLost); 2]);
    assert!(matches!(jobs.poll_timeout(PATIENCE), Some(Event::Lost)));
    assert_eq!((committed(&broker), poll(&mut jobs)), (Some(0), 0));
    assert_eq!((jobs.commit_timeout(PATIENCE), committed(&broker)), (Ok(()), Some(1)));
}

#[test]
fn a_consumer_reads_from_an_offset_until_it_is_caught_up() {
    let broker = broker(Release::V4_4);
    let kafka = Client::new(&broker.address);
    let mut jobs = kafka.subscribe("jobs", Selection::new().start_offset(298)).unwrap();
    assert!(matches!(jobs.poll(), Event::Assigned { partition: 0 }));
    assert!(matches!(jobs.poll(), Event::Record(job) if job.offset == 298));
    assert!(matches!(jobs.poll_until_caught_up(), Some(Event::Record(job)) if job.offset == 299));
    assert!(jobs.poll_until_caught_up().is_none() && jobs.is_caught_up());
    assert!(jobs.try_poll().is_none());
    assert_eq!(jobs.try_commit(), Some(Err(Cause::NoOffsetStore)));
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
