//! Rebalances while the program does not poll one of its topics.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{SelectionFault, StartAt};
use kafka_sim::{Effect, Fault};

/// A member that reads `jobs` and `reports`.
struct Worker {
    kafka: Kafka<'static>,
    jobs: Consumer<'static>,
    reports: Consumer<'static>,
}

impl Worker {
    fn join(site: &Site) -> Self {
        let kafka = site.start(MEMBER);
        let [jobs, reports] =
            ["jobs", "reports"].map(|topic| kafka.subscribe(topic, Start::Oldest).unwrap());
        Self { kafka, jobs, reports }
    }

    /// Returns the only member, which has polled one report from each of four partitions.
    fn with_reports(site: &Site) -> Self {
        site.cluster.create_topic("reports", 4);
        (0..4).for_each(|partition| site.cluster.append("reports", partition, None, b"report"));
        let mut worker = Self::join(site);
        site.poll(&mut worker.reports, 8);
        worker
    }

    fn held_topics(&self) -> Vec<String> {
        let problems = self.kafka.problems();
        let held = problems.filter(|problem| format!("{:?}", problem.cause()) == "RebalanceHeldUp");
        held.map(|problem| problem.topic().unwrap().to_owned()).collect()
    }
}

/// Polls only `jobs`. Returns `true` if both members have their half of each topic within `seconds`.
fn share_within(site: &Site, seconds: u32, workers: [&mut Worker; 2]) -> bool {
    let [first, second] = workers;
    let is_shared = |worker: &mut Worker| {
        try_poll(&mut worker.jobs).is_none()
            && [&worker.jobs, &worker.reports].map(|topic| topic.partitions().count()) == [2, 2]
    };
    site.within(seconds, || (is_shared(first) & is_shared(second)).then_some(())).is_some()
}

/// Returns the events that are due, without their partitions.
fn kinds(consumer: &mut Consumer<'_>) -> Vec<String> {
    let events = std::iter::from_fn(|| try_poll(consumer));
    events.map(|event| event.split(' ').next().unwrap().to_owned()).collect()
}

#[test]
fn a_topic_without_uncommitted_records_holds_no_rebalance_up() {
    for (site, revoked) in sites(4).into_iter().zip([2, 4]) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        // These arrive, and are not polled.
        (0..4).for_each(|partition| site.cluster.append("reports", partition, None, b"report"));
        site.work(5);
        let mut second = Worker::join(&site);
        assert!(share_within(&site, 30, [&mut first, &mut second]));
        assert_eq!(causes(first.kafka), []);
        assert_eq!(site.commit(&mut first.reports), Ok(()));

        let (mut known, mut revocations, mut records) = (vec![0, 1, 2, 3], 0, Vec::new());
        site.within(30, || {
            match first.reports.try_poll(&mut [0; 100])? {
                Event::Revoked { partition } => {
                    known.remove(known.iter().position(|index| *index == partition).unwrap());
                    revocations += 1;
                }
                Event::Assigned { partition } if !known.contains(&partition) => {
                    known.push(partition)
                }
                Event::Record(record) if known.contains(&record.partition) => {
                    records.push(record.offset)
                }
                other => panic!("{other:?} contradicts {known:?}"),
            }
            None::<()>
        });
        assert_eq!((revocations, records), (revoked, vec![1, 1]));
        assert!(first.reports.partitions().eq(known));
        assert_eq!(site.commit(&mut first.reports), Ok(()));
        assert_eq!(site.cluster.complaints(), []);
    }
}

#[test]
fn the_offsets_of_a_partition_that_is_gone_can_be_committed_again_after_its_revocation() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        assert!(share_within(&site, 30, [&mut first, &mut Worker::join(&site)]));
        let gone =
            (0..4).find(|index| first.reports.partitions().all(|own| own != *index)).unwrap();
        assert!(try_poll(&mut first.reports).unwrap().starts_with("revoked"));

        let all = [0, 1, 2, 3].map(|partition| (partition, 1));
        assert_eq!(site.wait(|| first.reports.try_commit_offsets(&all)), Ok(()));
        assert_eq!(site.commit(&mut first.reports), Ok(()));
        // The group does not get these.
        for offset in [0, 2] {
            assert!(first.reports.try_commit_offsets(&[(gone, offset)]).unwrap().is_err());
        }
        assert_eq!(site.cluster.complaints(), []);
    }
}

#[test]
fn uncommitted_records_hold_a_rebalance_up_until_their_commit_and_a_problem_names_the_topic() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        let mut second = Worker::join(&site);
        assert!(!share_within(&site, 60, [&mut first, &mut second]));
        assert_eq!(first.held_topics(), ["reports"]);

        assert_eq!(site.commit(&mut first.reports), Ok(()));
        assert!(share_within(&site, 30, [&mut first, &mut second]));
        assert_eq!(causes(first.kafka), []);
        assert_eq!(kinds(&mut first.reports)[..2], ["revoked"; 2]);
    }
}

#[test]
fn a_commit_includes_a_seek_that_a_revocation_has_overtaken() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        // The lookups fail until the partitions are revoked.
        let refusal = Effect::Refuse(ErrorCode::OffsetNotAvailable);
        site.cluster.plan((0..100).map(|_| Fault::at(ApiKey::LIST_OFFSETS, refusal)));
        (0..4).for_each(|index| first.reports.try_seek(index, StartAt::Oldest).unwrap().unwrap());
        let _second = Worker::join(&site);
        assert!(site.poll(&mut first.reports, 1).starts_with("revoked"));
        site.cluster.clear_faults();
        assert_eq!(site.commit(&mut first.reports), Ok(()));
        let offsets =
            [0, 1, 2, 3].map(|index| site.cluster.committed_offset("workers", "reports", index));
        assert_eq!(offsets, [Some(0); 4]);
    }
}

#[test]
fn a_seek_fails_at_once_after_the_last_partition_is_released_or_lost() {
    let not_assigned = Some(Err(Cause::Selection(SelectionFault::NotAssigned)));
    let site = Site::new(Release::V3_9, 1);
    site.cluster.create_topic("other", 1);
    site.append(1);
    let [mut idle, mut busy] = ["other", "jobs"].map(|topic| {
        let consumer = site.start(MEMBER).subscribe(topic, Start::Oldest).unwrap();
        site.wait(|| consumer.partitions().next());
        site.work(10);
        consumer
    });
    site.poll(&mut idle, 1);
    site.poll(&mut busy, 2);
    // The uncommitted record keeps the rebalance from returning the other partition.
    let _third = site.join(MEMBER);
    site.work(20);
    assert_eq!(idle.try_seek(0, StartAt::Oldest), not_assigned);
    // The members leave, since they do not poll.
    site.work(400);
    assert_eq!(busy.try_seek(0, StartAt::Oldest), not_assigned);
}

#[test]
fn a_last_commit_that_the_group_keeps_refusing_fails_and_lets_the_rebalance_end() {
    let site = Site::new(Release::V3_9, 4);
    let mut first = Worker::with_reports(&site);
    let mut second = Worker::join(&site);
    assert!(site.poll(&mut first.reports, 1).starts_with("revoked"));
    let refusal = Effect::Refuse(ErrorCode::RebalanceInProgress);
    site.cluster.plan((0..6).map(|_| Fault::at(ApiKey::OFFSET_COMMIT, refusal)));
    assert_eq!(site.commit(&mut first.reports), Err(Cause::PartitionLost));
    assert!(share_within(&site, 30, [&mut first, &mut second]));
}

#[test]
fn a_late_commit_does_not_take_back_what_another_member_has_read() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        let mut second = Worker::join(&site);
        assert!(share_within(&site, 30, [&mut first, &mut second]));
        (0..4).for_each(|partition| site.cluster.append("reports", partition, None, b"report"));
        site.poll(&mut second.reports, 4);
        site.commit(&mut second.reports).unwrap();
        site.wait(|| second.kafka.try_leave().then_some(()));
        site.wait(|| (first.reports.partitions().count() == 4).then_some(()));

        let all = [0, 1, 2, 3].map(|partition| (partition, 1));
        while let Some(event) = try_poll(&mut first.reports)
            && event.starts_with("revoked")
        {
            let partition: usize = event["revoked ".len()..].parse().unwrap();
            assert_eq!(
                site.wait(|| first.reports.try_commit_offsets(&all[partition..=partition])),
                Ok(())
            );
        }
        let committed = |index| site.cluster.committed_offset("workers", "reports", index).unwrap();
        assert_eq!((0..4).map(committed).sum::<i64>(), 6);
    }
}

#[test]
fn a_commit_stays_late_if_its_partition_returns_after_the_revoked_event() {
    for (site, returns) in [1, 2].into_iter().flat_map(|n| sites(4).map(|site| (site, n))) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        let mut gone = None;
        for _ in 0..returns {
            let mut other = Worker::join(&site);
            assert!(share_within(&site, 30, [&mut first, &mut other]));
            let partition = *gone.get_or_insert_with(|| {
                let partition = other.reports.partitions().next().unwrap();
                site.cluster.append("reports", partition, None, b"report");
                site.poll(&mut other.reports, 3);
                site.commit(&mut other.reports).unwrap();
                let revoked = format!("revoked {partition}");
                site.wait(|| try_poll(&mut first.reports).filter(|event| *event == revoked));
                partition
            });
            site.wait(|| other.kafka.try_leave().then_some(()));
            site.wait(|| first.reports.partitions().find(|index| *index == partition));
        }
        let partition = gone.unwrap();
        assert_eq!(site.wait(|| first.reports.try_commit_offsets(&[(partition, 1)])), Ok(()));
        assert_eq!(site.cluster.committed_offset("workers", "reports", partition), Some(2));
    }
}

#[test]
fn a_topic_that_is_not_polled_through_many_rebalances_loses_each_partition_once() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        for _ in 0..3 {
            let mut second = Worker::join(&site);
            assert!(share_within(&site, 30, [&mut first, &mut second]));
            site.wait(|| second.kafka.try_leave().then_some(()));
            site.wait(|| {
                kinds(&mut first.jobs);
                (first.reports.partitions().count() == 4).then_some(())
            });
        }
        site.work(5);
        let events = kinds(&mut first.reports);
        assert!(matches!(events.len(), 4 | 8), "{events:?}");
        assert!(events.chunks(2).all(|pair| pair == ["revoked", "assigned"]), "{events:?}");
        assert_eq!(site.commit(&mut first.reports), Ok(()));
    }
}

#[test]
fn partitions_that_are_gone_give_their_slots_to_new_ones() {
    for site in sites(4) {
        let mut first = Worker::with_reports(&site);
        site.commit(&mut first.reports).unwrap();
        let mut second = Worker::join(&site);
        assert!(share_within(&site, 30, [&mut first, &mut second]));
        site.cluster.add_partitions("jobs", 8);
        site.within(400, || {
            let events = [kinds(&mut first.jobs), kinds(&mut second.jobs)].concat();
            assert!(events.iter().all(|event| !event.starts_with("Error")), "{events:?}");
            None::<()>
        });
        assert_eq!((first.jobs.partitions().count(), causes(first.kafka)), (6, vec![]));
        assert_eq!(kinds(&mut first.reports), ["Lost", "assigned", "assigned"]);
        assert_eq!(site.commit(&mut first.reports), Ok(()));
    }
}

#[test]
fn after_a_loss_the_uncommitted_records_of_a_partition_that_stays_come_again() {
    let site = Site::new(Release::V4_4, 4);
    let mut first = Worker::with_reports(&site);
    let mut second = Worker::join(&site);
    assert!(share_within(&site, 400, [&mut first, &mut second]));
    assert_eq!(site.poll(&mut first.reports, 1), "Lost");
    assert_eq!(site.commit(&mut first.reports), Err(Cause::PartitionLost));
    let events = site.poll(&mut first.reports, 4);
    assert_eq!(events.matches(":0").count(), 2, "{events}");
}
