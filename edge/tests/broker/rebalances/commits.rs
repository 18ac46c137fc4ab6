//! The offsets that a consumer leaves to Java's.

use super::*;
use kafka_edge::host::Consumer;
use kafka_edge::{Cause, Event, Start};

/// Returns the next value or loss.
fn poll(jobs: &mut Consumer<'_>) -> String {
    loop {
        match jobs.poll_timeout(PATIENCE).unwrap() {
            Event::Record(record) => return record.value.escape_ascii().to_string(),
            Event::Assigned { .. } => {}
            Event::Revoked { .. } => return "revoked".into(),
            other => return format!("{other:?}"),
        }
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_consumer_commits_a_revoked_partition_and_nothing_when_it_closes() {
    with_each_protocol("revoked", 2, |group| {
        group.send(&["old", "old"]);
        let kafka = Client::builder(group.options()).start();
        let mut jobs = kafka.subscribe(&group.name, Start::Oldest).unwrap();
        assert_eq!([poll(&mut jobs), poll(&mut jobs)], ["old", "old"]);
        let java = group.java();
        assert_eq!(poll(&mut jobs), "revoked");
        thread::sleep(5 * SECOND);
        assert_eq!((java.has(1), jobs.commit()), (false, Ok(())));
        wait_until(|| jobs.try_poll().is_none() && java.has(1));

        group.send(&["new", "new"]);
        assert_eq!(poll(&mut jobs), "new");
        kafka.close(PATIENCE);
        wait_until(|| java.values().len() >= 2);
        assert_eq!(java.values(), ["new", "new"]);
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_consumer_that_stops_polling_leaves_and_cannot_commit() {
    with_each_protocol("stuck", 1, |group| {
        ["0", "1", "2"].iter().for_each(|value| group.send(&[value]));
        let kafka = Client::builder(group.options().max_poll_interval(4 * SECOND)).start();
        let mut jobs = kafka.subscribe(&group.name, Start::Oldest).unwrap();
        assert_eq!([0; 3].map(|_| poll(&mut jobs)), ["0", "1", "2"]);
        assert_eq!(jobs.commit_offsets(&[(0, 1)]), Ok(()));
        // A poll that waits is no stop.
        assert!(jobs.poll_timeout(10 * SECOND).is_none());
        wait_until(|| {
            kafka.problems().any(|problem| problem.cause() == Cause::PollIntervalExceeded)
        });
        assert_eq!(group.java().first_value(), "1");
        assert_eq!((jobs.commit(), poll(&mut jobs)), (Err(Cause::PartitionLost), "Lost".into()));
        group.send(&["3"]);
        while poll(&mut jobs) != "3" {}
        assert_eq!(jobs.commit(), Ok(()));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_job_of_25_seconds_runs_once_although_another_member_joins() {
    with_each_protocol("long", 2, |group| {
        group.send(&["old", "old"]);
        let kafka = Client::builder(group.options()).start();
        let mut jobs = kafka.subscribe(&group.name, Start::Oldest).unwrap();
        assert_eq!([poll(&mut jobs), poll(&mut jobs)], ["old", "old"]);
        let java = group.java();
        wait_until(|| jobs.partitions().count() < 2);
        thread::sleep(25 * SECOND);
        assert_eq!(jobs.commit_timeout(PATIENCE), Ok(()));
        wait_until(|| jobs.try_poll().is_none() && java.has(1));
        group.send(&["new", "new"]);
        assert_eq!([java.first_value(), poll(&mut jobs)], ["new", "new"]);
    });
}
