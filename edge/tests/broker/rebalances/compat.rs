//! The offsets that a follower leaves to Java's consumer.

#![expect(deprecated, reason = "these are the tests of the deprecated API")]

use super::*;
use kafka_edge::host::Follower;
use kafka_edge::{Cause, FileStore, Next, Start};

fn read(jobs: &mut Follower<'_>) -> String {
    match jobs.read_timeout(PATIENCE) {
        Some(Next::Record(record)) => record.value.escape_ascii().to_string(),
        other => panic!("{other:?}"),
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_job_of_25_seconds_runs_once_although_another_member_joins() {
    with_each_protocol("long", 2, |group| {
        group.send(&["old", "old"]);
        let kafka = Client::builder(group.options()).start();
        let mut workers = [0, 1].map(|_| kafka.follow(&group.name, Start::Oldest));
        assert_eq!(workers.each_mut().map(read), ["old", "old"]);
        let java = group.java();
        wait_until(|| workers[0].partitions().count() < 2);
        thread::sleep(25 * SECOND);
        assert_eq!(workers.each_mut().map(|worker| worker.done_timeout(PATIENCE)), [true, true]);
        wait_until(|| java.has(1));
        group.send(&["new", "new"]);
        assert_eq!([java.first_value(), read(&mut workers[0])], ["new", "new"]);
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn done_is_false_for_a_job_that_another_member_has_got() {
    with_each_protocol("late", 2, |group| {
        group.send(&["old", "old"]);
        let kafka = Client::builder(group.options().max_poll_interval(2 * SECOND)).start();
        let mut workers = [0, 1].map(|_| kafka.follow(&group.name, Start::Oldest));
        assert_eq!(workers.each_mut().map(read), ["old", "old"]);
        assert_eq!(group.java().first_value(), "old");
        assert_eq!(workers.each_mut().map(|worker| worker.done_timeout(PATIENCE)), [false, false]);
        assert!(kafka.problems().any(|problem| problem.cause() == Cause::PartitionLost));
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn the_record_of_a_slow_follower_comes_again() {
    with_each_protocol("shared", 1, |group| {
        ["0", "1", "2"].iter().for_each(|value| group.send(&[value]));
        let kafka = Client::builder(group.options()).start();
        let [mut slow, mut quick] = [0, 1].map(|_| kafka.follow(&group.name, Start::Oldest));
        assert_eq!([read(&mut slow), read(&mut quick), read(&mut quick)], ["0", "1", "2"]);
        assert!(!quick.done_timeout(2 * SECOND));
        // As in a crash, nothing tells the client what has become of their records.
        std::mem::forget([slow, quick]);
        drop(kafka);
        assert_eq!(group.java().first_value(), "0");
    });
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn close_commits_processed_records_to_a_store() {
    let (group, directory) = (Group::new("stored", "classic", 1), tempfile::tempdir().unwrap());
    (0..300).for_each(|number| group.send(&[&number.to_string()]));
    let java = group.java();
    for numbers in [0..300, 299..300] {
        let store = FileStore::open(directory.path().join("state")).unwrap();
        let kafka = Client::builder(Options::new(&BROKER)).store(store).start();
        let mut jobs = kafka.follow(&group.name, Start::Oldest);
        numbers.for_each(|number| assert_eq!(read(&mut jobs), number.to_string()));
        kafka.close(PATIENCE);
    }
    wait_until(|| java.values().len() == 300);
}
