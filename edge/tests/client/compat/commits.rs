//! The calls that commit a follower's records without being asked to, and `done`.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Kafka, PowerOff, StartAt};
use kafka_sim::{Effect, Fault};

const REFUSAL: ErrorCode = ErrorCode::TopicAuthorizationFailed;

fn refuse_commits(site: &Site, count: u32) {
    let refusal = Fault::at(ApiKey::OFFSET_COMMIT, Effect::Refuse(REFUSAL));
    site.cluster.plan([Fault { count, ..refusal }]);
}

#[test]
fn a_poll_commits_the_record_before_it_and_leave_commits_the_last_one() {
    for site in sites(1) {
        site.append(3);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.follow("jobs", Start::Oldest);
        assert_eq!([0, 1].map(|_| site.wait(|| try_next(&mut jobs))), [0, 1]);
        site.work(20);
        assert_eq!(site.committed(), [1]);
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(site.committed(), [2]);
    }
}

#[test]
fn a_follower_of_another_topic_does_not_mark_a_record_as_processed() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    site.cluster.create_topic("alarms", 1);
    site.cluster.append("alarms", 0, None, b"hot");
    let follow =
        |kafka: Kafka<'static>| ["jobs", "alarms"].map(|it| kafka.follow(it, Start::Oldest));
    let [mut jobs, mut alarms] = follow(site.start_with(ALONE, Some(Disk::default())));
    assert_eq!([&mut jobs, &mut alarms].map(|follower| site.wait(|| try_next(follower))), [0, 0]);
    assert_eq!(site.within(100, || try_next(&mut alarms)), None);
    assert!(done(&site, &mut alarms));

    let [mut jobs, mut alarms] = follow(site.restart(ALONE));
    assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
    assert_eq!(site.within(20, || try_next(&mut alarms)), None);
}

#[test]
fn a_seek_is_committed_without_a_call() {
    let site = Site::new(Release::V4_4, 1);
    site.append(4);
    let mut jobs = site.start(MEMBER).follow("jobs", Start::Oldest);
    assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
    site.wait(|| jobs.try_seek(0, StartAt::Offset(3))).unwrap();
    site.work(20);
    assert_eq!((site.committed(), jobs.position(0), jobs.lag()), (vec![3], Some(3), Some(1)));
}

#[test]
fn finishing_commits_skipped_records_once_the_program_knows_of_them() {
    for is_told in [false, true] {
        let site = Site::new(Release::V4_4, 1);
        (0..2).for_each(|_| site.cluster.append("jobs", 0, Some(&[b'k'; 2_000]), b"job"));
        let kafka = site.start_with(ALONE, Some(Disk::default()));
        let (mut jobs, mut count) = (kafka.follow("jobs", Start::Oldest), 0);
        let is_missed = |jobs: &mut Follower<'_>| {
            matches!(jobs.try_next(&mut [0; 100]), Some(Next::Missed { records: 1.. }))
        };
        let end = site.within(60, || {
            if count < 1 + usize::from(is_told) {
                count += usize::from(is_missed(&mut jobs));
            }
            (kafka.try_finish() == PowerOff::Done).then_some(())
        });
        assert_eq!(end.is_some(), is_told);
        let mut jobs = site.restart(ALONE).follow("jobs", Start::Oldest);
        assert_eq!(site.within(20, || is_missed(&mut jobs).then_some(())).is_none(), is_told);
    }
}

#[test]
fn a_task_is_woken_for_its_records_and_for_their_commit() {
    for options in [ALONE, MEMBER] {
        let site = Site::new(Release::V4_4, 1);
        site.append(2);
        let mut jobs =
            site.start_with(options, Some(Disk::default())).follow("jobs", Start::Oldest);
        let task = async {
            let mut count = 0;
            while jobs.next_until_caught_up(&mut [0; 100]).await.is_some() {
                count += 1;
            }
            jobs.done().await;
            count
        };
        assert_eq!(site.run_within(20, task), Some(2));
        site.append(1);
        let mut jobs = site.restart(options).follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 2);
    }
}

#[test]
fn done_and_leave_wait_until_a_refused_commit_succeeds() {
    for leaves in [false, true] {
        for site in sites(1) {
            site.append(2);
            let kafka = site.start(MEMBER);
            let mut jobs = kafka.follow("jobs", Start::Oldest);
            assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
            refuse_commits(&site, 3);
            let mut has_ended = || if leaves { kafka.try_leave() } else { jobs.try_done() };
            site.within(20, || has_ended().then_some(())).unwrap();
            assert_eq!((site.committed(), causes(kafka)), (vec![1], vec![]));
        }
    }
}

#[test]
fn done_waits_while_the_group_refuses_all_commits() {
    for site in sites(1) {
        site.append(2);
        refuse_commits(&site, 1_000);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
        assert!(!done(&site, &mut jobs));
        assert_eq!(site.wait(|| try_next(&mut jobs)), 1);
        site.within(20, || kafka.try_leave().then_some(())).unwrap();
        assert_eq!(causes(kafka), [Cause::Refused(REFUSAL)]);
    }
}
