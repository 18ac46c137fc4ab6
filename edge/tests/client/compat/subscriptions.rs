//! A follower gets neither errors nor events, and needs no polls to stay in its group.

use super::*;
use kafka_edge::{Limit, Selection, SelectionFault, StartAt};

#[test]
fn a_follower_stays_in_its_group_without_polls() {
    for site in sites(1) {
        let kafka = site.start(MEMBER.max_poll_interval(20 * SECOND));
        let jobs = kafka.follow("jobs", Start::Oldest);
        site.work(100);
        assert_eq!((causes(kafka), jobs.partitions().count()), (vec![], 1));
    }
}

#[test]
fn another_follower_joins_the_group_again_after_leave() {
    for site in sites(1) {
        site.append(2);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(site.within(20, || try_next(&mut jobs)), None);
        kafka.follow("jobs", Start::Oldest);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 1);
    }
}

#[test]
fn a_subscription_without_room_is_reported_for_good() {
    let site = Site::new(Release::V4_4, 1);
    let kafka = site.start(ALONE);
    let mut failed = kafka.follow(&"x".repeat(249), Start::Oldest);
    let mut jobs = kafka.follow("jobs", Start::Oldest);
    site.work(600);
    site.append(1);
    assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
    let problem = kafka.status().problem.unwrap();
    assert_eq!(problem.to_string(), "consume: not enough memory for the names of topics");
    let not_assigned = Cause::Selection(SelectionFault::NotAssigned);
    assert_eq!(failed.try_seek(0, StartAt::Oldest), Some(Err(not_assigned)));
    assert_eq!((failed.lag(), failed.partitions().next()), (None, None));
}

#[test]
fn a_refused_selection_is_a_problem_and_takes_no_slot() {
    let new = Selection::new();
    for (options, selection, cause) in [
        (ALONE, new.partitions(&[]), Cause::Selection(SelectionFault::Empty)),
        (
            ALONE,
            new.partitions(&[0, 1, 2, 3, 4, 5, 6, 7, 8]),
            Cause::Limit(Limit::ConsumerPartitions),
        ),
        (MEMBER, new.key(b"a"), Cause::Selection(SelectionFault::InGroup)),
    ] {
        let site = Site::new(Release::V4_4, 8);
        site.cluster.append("jobs", 7, None, b"job");
        let kafka = site.start(options);
        let mut refused = kafka.follow_with("jobs", selection);
        let problem = kafka.problems().next().unwrap();
        assert_eq!((problem.cause(), problem.topic()), (cause, Some("jobs")));
        let mut jobs = kafka.follow_with("jobs", new);
        assert_eq!(site.within(20, || try_next(&mut refused)), None);
        assert_eq!(site.wait(|| try_next(&mut jobs)), 0);
        assert!(!refused.is_caught_up());
    }
}

#[test]
fn a_second_follower_shares_the_same_partitions_and_conflicts_with_others() {
    let new = Selection::new();
    let choices =
        [new, new.partitions(&[0]), new.partitions(&[0, 1]), new.key(b"a"), new.key(b"b")];
    for (first, second) in choices.iter().flat_map(|first| choices.map(|second| (*first, second))) {
        let site = Site::new(Release::V4_4, 2);
        site.append(1);
        let kafka = site.start(ALONE);
        let mut earlier = kafka.follow_with("jobs", first);
        let mut later = match second == new {
            true => kafka.follow("jobs", Start::Newest),
            false => kafka.follow_with("jobs", second.start(Start::Newest)),
        };
        let conflict = (first != second).then_some(Cause::Selection(SelectionFault::Conflict));
        assert_eq!(causes(kafka), conflict.as_slice());
        let reads = |follower: &mut Follower<'_>| {
            std::iter::from_fn(|| site.within(2, || try_next(follower))).count() > 0
        };
        assert_eq!([reads(&mut later), reads(&mut earlier)], [first == second, first != second]);
    }
}

#[test]
fn a_topic_that_was_followed_gets_no_consumer() {
    let kafka = Site::new(Release::V4_4, 1).start(ALONE);
    kafka.follow("jobs", Start::Oldest);
    let in_use = Cause::Selection(SelectionFault::InUse);
    assert_eq!(kafka.subscribe("jobs", Start::Oldest).err(), Some(in_use));
}
