//! Automatic commits pass no record that the program still works on, and `done` confirms none falsely.

use super::*;
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Waker};
use test_support::woken::Woken;

#[test]
fn a_long_job_runs_once_although_another_member_joins() {
    for (site, seconds) in
        [25, 200].into_iter().flat_map(|seconds| sites(2).map(|site| (site, seconds)))
    {
        site.append(1);
        let kafka = site.start(MEMBER);
        let mut workers = [0, 1].map(|_| kafka.follow("jobs", Start::Oldest));
        workers.iter_mut().for_each(|worker| _ = site.wait(|| try_next(worker)));
        let mut second = site.start(MEMBER).follow("jobs", Start::Oldest);
        assert_eq!(site.within(seconds, || try_next(&mut second)), None);
        assert!(workers.iter_mut().all(|worker| done(&site, worker)));
        assert_eq!((site.committed(), causes(kafka)), (vec![1, 1], vec![]));
        assert_eq!(site.within(20, || try_next(&mut second)), None);
        assert_eq!(second.partitions().count(), 1);
    }
}

#[test]
fn done_reports_a_partition_that_was_lost_during_the_job() {
    for site in sites(2) {
        site.append(1);
        let kafka = site.start(MEMBER.max_poll_interval(10 * SECOND));
        let mut workers = [0, 1].map(|_| kafka.follow("jobs", Start::Oldest));
        workers.iter_mut().for_each(|worker| _ = site.wait(|| try_next(worker)));
        let mut second = site.start(MEMBER).follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut second)), 0);
        assert!(!workers[0].try_done());
        assert!(done(&site, &mut workers[0]));
        assert_eq!(causes(kafka), [Cause::PartitionLost]);
    }
}

#[test]
fn a_record_that_one_follower_works_on_is_not_committed_by_another() {
    for options in [ALONE, MEMBER] {
        let site = Site::new(Release::V4_4, 1);
        site.append(4);
        let kafka = site.start_with(options, Some(Disk::default()));
        let mut slow = kafka.follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut slow)), 0);
        let mut quick = kafka.follow("jobs", Start::Oldest);
        assert_eq!([0, 1].map(|_| site.wait(|| try_next(&mut quick))), [1, 2]);
        assert!(!done(&site, &mut quick));
        site.work(100);
        let mut jobs = site.restart(options).follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
    }
}

#[test]
fn followers_whose_jobs_always_overlap_commit_up_to_the_oldest_one() {
    let site = Site::new(Release::V4_4, 1);
    site.append(12);
    let kafka = site.start(MEMBER);
    let mut workers = [0; 3].map(|_| kafka.follow("jobs", Start::Oldest));
    for offset in 0..12 {
        let worker = &mut workers[offset as usize % 3];
        assert!(done(&site, worker));
        assert_eq!(site.wait(|| try_next(worker)), offset);
        assert_eq!(site.committed(), [(offset - 2).max(0)]);
    }
}

#[test]
fn the_record_of_a_dropped_follower_goes_to_another_one() {
    let site = Site::new(Release::V4_4, 1);
    site.append(4);
    let kafka = site.start(MEMBER);
    // Each of these followers replaces the previous one, so it continues after that one's record.
    let first = [0, 1].map(|_| site.wait(|| try_next(&mut kafka.follow("jobs", Start::Oldest))));
    let [mut failing, mut other] = [0, 1].map(|_| kafka.follow("jobs", Start::Oldest));
    let next = [&mut failing, &mut other].map(|worker| site.wait(|| try_next(worker)));
    assert_eq!((first, next), ([0, 1], [2, 3]));
    drop(failing);
    assert_eq!([0, 1].map(|_| site.wait(|| try_next(&mut other))), [2, 3]);
    assert!(done(&site, &mut other) && site.committed() == [4]);
}

#[test]
fn another_follower_neither_ends_nor_reads_a_long_record() {
    let site = Site::new(Release::V4_4, 1);
    site.cluster.append("jobs", 0, None, &[7; 300]);
    site.append(1);
    let kafka = site.start(ALONE);
    let [mut first, mut second] = [0, 1].map(|_| kafka.follow("jobs", Start::Oldest));
    let mut len = site.wait(|| match first.try_next(&mut [0; 100])? {
        Next::Long { begin, .. } => Some(begin.value.len()),
        other => panic!("{other:?}"),
    });
    assert_eq!(
        (site.within(5, || try_next(&mut second)), second.try_rest(&mut [0; 100])),
        (None, Some(0))
    );
    while let more @ 1.. = site.wait(|| first.try_rest(&mut [0; 100])) {
        len += more;
    }
    assert_eq!((len, site.wait(|| try_next(&mut second))), (300, 1));
}

#[test]
fn a_waiting_follower_notices_that_another_one_was_dropped() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    let kafka = site.start(MEMBER);
    let [mut failing, mut other] = [0, 1].map(|_| kafka.follow("jobs", Start::Oldest));
    assert!(site.wait(|| try_next(&mut other)) == 0 && done(&site, &mut other));
    site.append(1);
    assert_eq!(site.wait(|| try_next(&mut failing)), 1);
    let (woken, mut buffer) = (Arc::new(Woken::default()), [0; 100]);
    let waker = Waker::from(woken.clone());
    let mut next = pin!(other.next(&mut buffer));
    assert!(next.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
    drop(failing);
    // The client does no work meanwhile, so only the follower's own timer can wake it.
    assert!((0..600).any(|_| {
        std::thread::sleep(SECOND / 10);
        woken.take()
    }));
    assert!(matches!(site.run_within(20, next), Some(Next::Record(job)) if job.offset == 1));
}

#[test]
fn dropped_followers_leave_room_for_those_of_other_topics() {
    let site = Site::new(Release::V4_4, 1);
    site.append(5);
    site.cluster.create_topic("alarms", 1);
    site.cluster.append("alarms", 0, None, b"alarm");
    let kafka = site.start(MEMBER);
    let mut workers = [0; 4].map(|_| kafka.follow("jobs", Start::Oldest));
    assert_eq!(workers.each_mut().map(|worker| site.wait(|| try_next(worker))), [0, 1, 2, 3]);
    drop(workers);
    let mut alarms = kafka.follow("alarms", Start::Oldest);
    assert_eq!(site.wait(|| try_next(&mut alarms)), 0);
    let mut worker = kafka.follow("jobs", Start::Oldest);
    assert_eq!([0; 5].map(|_| site.wait(|| try_next(&mut worker))), [0, 1, 2, 3, 4]);
}

#[test]
fn followers_that_come_and_go_neither_lose_a_record_nor_stall() {
    for seed in 0..40 {
        let (site, mut random) = (Site::new(Release::V4_4, 1), fastrand::Rng::with_seed(seed));
        site.append(100);
        let kafka = site.start(MEMBER);
        let start = || (kafka.follow("jobs", Start::Oldest), None);
        let mut workers = [0; 4].map(|_| start());
        let mut seen = [false; 100];
        site.wait(|| {
            let (worker, job) = &mut workers[random.usize(..4)];
            match random.u8(..10) {
                0 => (*worker, *job) = start(),
                1 => (_, *job) = (worker.try_done(), None),
                _ => *job = try_next(worker).inspect(|offset| seen[*offset as usize] = true),
            }
            let jobs = workers.iter().filter_map(|(_, job)| *job);
            let committed = site.committed()[0];
            assert!(jobs.min().is_none_or(|oldest| committed <= oldest), "seed {seed}");
            (committed == 100).then_some(())
        });
        assert_eq!(seen, [true; 100], "seed {seed}");
    }
}

#[test]
fn leave_does_not_commit_the_record_of_a_dropped_follower_that_shared_its_topic() {
    for failing in 0..2 {
        let site = Site::new(Release::V4_4, 1);
        site.append(4);
        let kafka = site.start(MEMBER);
        let mut workers =
            vec![kafka.follow("jobs", Start::Oldest), kafka.follow("jobs", Start::Oldest)];
        workers.iter_mut().for_each(|worker| _ = site.wait(|| try_next(worker)));
        workers.remove(failing);
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(site.committed(), [failing as i64]);
    }
}

#[test]
fn overlapping_tasks_with_a_new_follower_for_each_record_get_each_once() {
    let site = Site::new(Release::V4_4, 1);
    site.append(30);
    site.cluster.create_topic("alarms", 1);
    let kafka = site.start(MEMBER);
    let mut alarms = kafka.follow("alarms", Start::Oldest);
    let mut tasks = [None, None, None];
    for offset in 0..30 {
        let task = &mut tasks[offset as usize % 3];
        *task = None;
        assert_eq!(try_next(&mut alarms), None);
        let worker = task.insert(kafka.follow("jobs", Start::Oldest));
        assert_eq!(site.wait(|| try_next(worker)), offset);
    }
}

/// The releases allow this, so dropping a follower must not borrow the memory of its client.
#[test]
fn a_follower_can_stay_in_scope_after_its_memory_is_gone() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    let mut jobs;
    for _ in 0..2 {
        let mut memory = Memory::<4096>::new();
        let mut device = Device::new(&site.cluster, &mut memory, ALONE);
        jobs = device.kafka.follow("jobs", Start::Oldest);
        let first = site.wait(|| {
            device.step(SECOND / 10);
            try_next(&mut jobs)
        });
        assert_eq!(first, 0);
    }
}
