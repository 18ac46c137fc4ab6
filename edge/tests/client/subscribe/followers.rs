//! Automatic commits pass no record that the program still works on, and `done` confirms none falsely.

use super::*;
use kafka_edge::{Follower, Next};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};

/// Returns the offset of the next record.
fn try_next(follower: &mut Follower<'_>) -> Option<i64> {
    match follower.try_next(&mut [0; 100])? {
        Next::Record(record) | Next::Long { begin: record, .. } => Some(record.offset),
        other => panic!("{other:?}"),
    }
}

fn done(site: &Site, follower: &mut Follower<'_>) -> bool {
    site.within(20, || follower.try_done().then_some(())).is_some()
}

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
    // Without another one, each follower continues after the last.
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
fn the_record_of_a_follower_that_panics_goes_to_the_next_one() {
    let site = Site::new(Release::V4_4, 1);
    site.append(2);
    let kafka = site.start(MEMBER);
    let next = || {
        let mut worker = kafka.follow("jobs", Start::Oldest);
        (site.wait(|| try_next(&mut worker)), worker)
    };
    let failure = catch_unwind(AssertUnwindSafe(|| {
        let (offset, _worker) = next();
        resume_unwind(Box::new(offset))
    }));
    assert_eq!(failure.unwrap_err().downcast_ref(), Some(&0_i64));
    assert_eq!(next().0, 0);
}
