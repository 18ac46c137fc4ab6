//! Only the program commits, and it learns the result.

use super::*;
use crate::consume::produce;
use kafka_codec::record::Compression;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Limit, PowerOff, Selection, SelectionFault, StartAt};
use kafka_sim::{Effect, Fault};

#[test]
fn neither_polls_nor_heartbeats_nor_seeks_nor_leaving_commit() {
    for site in sites(1) {
        site.append(5);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 3), "assigned 0, 0:0, 0:1");
        assert_eq!((site.commit(&mut jobs), site.committed()), (Ok(()), vec![2]));
        assert_eq!(site.poll(&mut jobs, 3), "0:2, 0:3, 0:4");
        assert_eq!(site.within(30, || try_poll(&mut jobs)), None);
        assert_eq!(kafka.try_finish(), PowerOff::Safe);
        for (target, first) in [(StartAt::Oldest, "0:0"), (StartAt::Offset(4), "0:4")] {
            site.wait(|| jobs.try_seek(0, target)).unwrap();
            assert_eq!(site.poll(&mut jobs, 1), first);
            site.work(10);
            assert_eq!(site.committed(), [2]);
        }
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(
            (site.commit(&mut jobs), site.committed()),
            (Err(Cause::PartitionLost), vec![2])
        );
        assert_eq!(site.poll(&mut site.join(MEMBER), 2), "assigned 0, 0:2");
        assert_eq!(site.cluster.complaints(), []);
    }
}

#[test]
fn a_store_gets_only_what_the_program_commits() {
    let site = Site::new(Release::V4_4, 1);
    site.append(4);
    let kafka = site.start_with(ALONE, Some(Disk::default()));
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
    assert_eq!(site.commit(&mut jobs), Ok(()));
    assert_eq!(site.poll(&mut jobs, 3), "0:1, 0:2, 0:3");
    assert_eq!(
        site.within(150, || try_poll(&mut jobs)
            .or((kafka.try_finish() == PowerOff::Done).then(String::new))),
        None
    );

    let kafka = site.restart(ALONE);
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!(site.poll(&mut jobs, 4), "assigned 0, 0:1, 0:2, 0:3");
    assert_eq!(site.commit(&mut jobs), Ok(()));
    drop(jobs);
    site.wait(|| (kafka.try_finish() == PowerOff::Done).then_some(()));
}

#[test]
fn the_start_is_committed_before_the_first_record() {
    for (site, options) in sites(1)
        .into_iter()
        .map(|site| (site, MEMBER))
        .chain([(Site::new(Release::V4_4, 1), ALONE)])
    {
        site.append(3);
        let refusal = Effect::Refuse(ErrorCode::UnknownServerError);
        site.cluster.plan([Fault { count: 5, ..Fault::at(ApiKey::OFFSET_COMMIT, refusal) }]);
        let mut jobs = site
            .start_with(options, Some(Disk::default()))
            .subscribe("jobs", Start::Newest)
            .unwrap();
        site.wait(|| jobs.position(0));
        site.append(2);
        assert_eq!(site.poll(&mut jobs, 3), "assigned 0, 0:3, 0:4");
        let mut jobs = site.restart(options).subscribe("jobs", Start::Newest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:3");
    }
}

#[test]
fn given_offsets_are_committed_if_they_were_polled() {
    for site in sites(2) {
        site.append(3);
        let mut jobs = site.join(MEMBER);
        site.poll(&mut jobs, 8);
        for (offset, fault) in [
            ((1, 4), SelectionFault::NotPolled),
            ((2, 0), SelectionFault::NotAssigned),
            ((1, -1), SelectionFault::Negative),
        ] {
            assert_eq!(
                jobs.try_commit_offsets(&[(0, 1), offset]),
                Some(Err(Cause::Selection(fault)))
            );
        }
        site.work(10);
        assert_eq!(site.committed(), [0, 0]);
        for (offsets, expected) in [(&[(1, 2)][..], [0, 2]), (&[(0, 3), (1, 1)], [3, 1])] {
            assert_eq!(site.wait(|| jobs.try_commit_offsets(offsets)), Ok(()));
            assert_eq!(site.committed(), expected);
            site.work(10);
            assert_eq!(site.committed(), expected);
        }
    }
}

#[test]
fn a_commit_ends_before_a_long_record_until_that_is_read_or_skipped() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    (0..2).for_each(|_| site.cluster.append("jobs", 0, None, &[7; 500]));
    let mut jobs = site.join(MEMBER);
    assert_eq!(site.poll(&mut jobs, 3), "assigned 0, 0:0, long 1");
    let unread = (Err(Cause::UnreadRecord), vec![1]);
    assert_eq!((site.commit(&mut jobs), site.committed()), unread);
    assert_eq!((site.wait(|| jobs.try_commit_offsets(&[(0, 2)])), site.committed()), unread);
    assert!(matches!(jobs.try_poll(&mut [0; 100]), Some(Event::Problem(Cause::UnreadRecord))));
    assert_eq!(jobs.try_rest(&mut []), Some(Err(Cause::UnreadRecord)));
    assert_eq!(jobs.try_rest(&mut [0; 10]), Some(Ok(10)));
    assert_eq!((site.commit(&mut jobs), site.committed()), unread);

    // The call that returns 0 is not needed for a commit.
    assert!(matches!(jobs.try_rest(&mut [0; 500]), Some(Ok(1..))));
    assert_eq!((site.commit(&mut jobs), site.committed()), (Ok(()), vec![2]));
    assert_eq!(site.poll(&mut jobs, 1), "long 2");
    jobs.skip_rest();
    assert_eq!((site.commit(&mut jobs), site.committed()), (Ok(()), vec![3]));
}

#[test]
fn a_commit_that_cannot_succeed_names_its_cause() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    let (mut alone, mut member) = (site.join(ALONE), site.join(MEMBER));
    for jobs in [&mut alone, &mut member] {
        assert_eq!(site.poll(jobs, 2), "assigned 0, 0:0");
    }
    assert_eq!(site.commit(&mut alone), Err(Cause::NoOffsetStore));
    let error = ErrorCode::TopicAuthorizationFailed;
    site.cluster
        .plan([Fault { count: 1_000, ..Fault::at(ApiKey::OFFSET_COMMIT, Effect::Refuse(error)) }]);
    assert_eq!([0, 1].map(|_| site.commit(&mut member)), [Err(Cause::Refused(error)); 2]);
    site.cluster.clear_faults();
    assert_eq!((site.commit(&mut member), site.committed()), (Ok(()), vec![1]));
}

#[test]
fn a_subscription_that_cannot_work_is_an_error() {
    let site = Site::new(Release::V4_4, 9);
    let kafka = site.start(ALONE);
    let subscribe = |topic: &str| kafka.subscribe(topic, Start::Oldest).err();
    assert_eq!(subscribe("no topic"), Some(Cause::InvalidTopicName));
    let none = kafka.subscribe("jobs", Selection::new().partitions(&[]));
    assert_eq!(none.err(), Some(Cause::Selection(SelectionFault::Empty)));
    assert_eq!(causes(kafka), []);

    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!(subscribe("jobs"), Some(Cause::Selection(SelectionFault::InUse)));
    site.work(5);
    assert_eq!(site.poll(&mut jobs, 1), "Error(Limit(ConsumerPartitions))");
    assert_eq!(try_poll(&mut jobs), None);
    assert_eq!(subscribe("other"), Some(Cause::Limit(Limit::ConsumerPartitions)));

    let kafka = site.start(ALONE);
    let _jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    let errors =
        (0..8).filter_map(|number| kafka.subscribe(&format!("t{number}"), Start::Oldest).err());
    assert!(errors.eq([Cause::Limit(Limit::Topics)]));
}

#[test]
fn the_next_consumer_of_a_topic_gets_the_records_that_a_dropped_one_has_not_committed() {
    let site = Site::new(Release::V4_4, 1);
    site.append(4);
    let kafka = site.start(MEMBER);
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    site.poll(&mut jobs, 2);
    site.commit(&mut jobs).unwrap();
    assert_eq!(site.poll(&mut jobs, 2), "0:1, 0:2");
    drop(jobs);
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!((site.commit(&mut jobs), site.committed()), (Ok(()), vec![1]));
    assert_eq!(site.poll(&mut jobs, 4), "assigned 0, 0:1, 0:2, 0:3");
}

#[test]
fn a_truncated_log_commits_no_record_that_the_program_has_not() {
    let cluster = Cluster::default();
    cluster.create_topic("jobs", 1);
    let site = Site { cluster, devices: RefCell::default() };
    site.append(5);
    let mut jobs = site.join(MEMBER);
    site.poll(&mut jobs, 6);
    site.wait(|| jobs.try_commit_offsets(&[(0, 1)])).unwrap();
    site.cluster.elect_unclean("jobs", 0, 3);
    assert_eq!(site.poll(&mut jobs, 1), "Missed { records: 0 }");
    site.work(20);
    assert_eq!((site.committed(), jobs.position(0)), (vec![1], Some(3)));
}

#[test]
fn a_key_moves_only_after_the_records_of_its_old_partition_are_committed() {
    let site = Site::new(Release::V4_4, 1);
    // With three partitions, this key is in the last.
    let (key, options) = (Selection::new().key(b"d"), ALONE.metadata_max_age(5 * SECOND));
    site.append(2);
    let mut jobs = site.start_with(options, Some(Disk::default())).subscribe("jobs", key).unwrap();
    assert_eq!(site.poll(&mut jobs, 3), "assigned 0, 0:0, 0:1");
    site.cluster.add_partitions("jobs", 2);
    site.cluster.append("jobs", 2, None, b"job");
    assert_eq!(site.poll(&mut jobs, 2), "Missed { records: 0 }, revoked 0");
    assert_eq!(site.within(30, || try_poll(&mut jobs)), None);
    assert!(block_on(jobs.poll_until_caught_up(&mut [0; 100])).is_none());

    let mut jobs = site.restart(options).subscribe("jobs", key).unwrap();
    assert_eq!(site.poll(&mut jobs, 4), "assigned 0, 0:0, 0:1, revoked 0");
    site.commit(&mut jobs).unwrap();
    assert_eq!(site.poll(&mut jobs, 2), "assigned 2, 2:0");
}

#[test]
fn a_partition_is_announced_once_its_start_is_committed() {
    for (site, options) in sites(1)
        .into_iter()
        .map(|site| (site, MEMBER))
        .chain([(Site::new(Release::V4_4, 1), ALONE)])
    {
        site.append(3);
        let kafka = site.start_with(options, Some(Disk::default()));
        let mut jobs = kafka.subscribe("jobs", Start::Newest).unwrap();
        assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
        site.append(1);
        let mut jobs = site.restart(options).subscribe("jobs", Start::Newest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:3");
    }
}

#[test]
fn a_waiting_poll_is_woken_for_a_partition_without_records() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    // The second member finds the offset that the first has committed.
    for (options, disk) in
        [(ALONE, None), (ALONE, Some(Disk::default())), (MEMBER, None), (MEMBER, None)]
    {
        let kafka = site.start_with(options, disk);
        let mut jobs = kafka.subscribe("jobs", Start::Newest).unwrap();
        let mut buffer = [0; 100];
        let event = site.run_within(1, jobs.poll(&mut buffer));
        assert!(matches!(event, Some(Event::Assigned { partition: 0 })), "{event:?}");
        site.wait(|| kafka.try_leave().then_some(()));
        site.devices.borrow_mut().clear();
    }
}

#[test]
fn a_commit_fails_if_the_partition_of_a_seek_was_lost() {
    for (target, offset) in [(StartAt::Oldest, 0), (StartAt::Newest, 4)] {
        let site = Site::new(Release::V4_4, 1);
        site.append(4);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.poll(&mut jobs, 3);
        site.commit(&mut jobs).unwrap();
        site.wait(|| jobs.try_seek(0, target)).unwrap();
        assert_eq!(site.wait(|| jobs.position(0)), offset);
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(
            (site.commit(&mut jobs), site.committed()),
            (Err(Cause::PartitionLost), vec![2])
        );
    }
}

#[test]
fn a_commit_does_not_wait_behind_batches_that_have_no_room() {
    let site = Site::new(Release::V4_4, 1);
    let values = vec![vec![7; 200]; 4];
    (0..20).for_each(|_| produce(&site.cluster, "jobs", 0, &values, Compression::Lz4));
    let mut jobs = site.join(MEMBER);
    site.poll(&mut jobs, 1);
    let connections = site.cluster.traffic().connections;
    for offset in 0..80 {
        let record = site.wait(|| {
            jobs.try_poll(&mut [0; 300]).map(|event| match event {
                Event::Record(record) => record.offset,
                other => panic!("{other:?}"),
            })
        });
        assert_eq!((record, site.commit(&mut jobs)), (offset, Ok(())));
    }
    assert_eq!((site.committed(), site.cluster.traffic().connections), (vec![80], connections));
}

#[test]
fn a_device_with_a_store_sleeps_while_the_group_commits() {
    let site = Site::new(Release::V4_4, 1);
    site.append(1);
    let kafka = site.start_with(MEMBER, Some(Disk::default()));
    let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
    site.cluster.plan([Fault { lasts: SECOND, ..Fault::at(ApiKey::OFFSET_COMMIT, Effect::Delay) }]);

    // `Site` lets the store work before each step, so this loop calls `try_commit` in between, as a superloop does.
    let (mut device, disk) = site.devices.borrow_mut().pop().unwrap();
    let (mut disk, mut steps) = (disk.unwrap(), 0);
    while jobs.try_commit().is_none() {
        device.step(SECOND);
        block_on(device.steps.keep(&mut disk));
        steps += 1;
    }
    assert_eq!(site.committed(), [1]);
    assert!(steps < 20, "{steps} steps");
}

#[test]
fn a_task_is_woken_for_its_records_and_for_their_commit() {
    for options in [ALONE, MEMBER] {
        let site = Site::new(Release::V4_4, 1);
        site.append(2);
        let kafka = site.start_with(options, Some(Disk::default()));
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        let task = async {
            let mut count = 0;
            while let Some(event) = jobs.poll_until_caught_up(&mut [0; 100]).await {
                count += usize::from(matches!(event, Event::Record(_)));
            }
            (count, jobs.commit().await)
        };
        assert_eq!(site.run_within(20, task), Some((2, Ok(()))));
        site.append(1);
        let mut jobs = site.restart(options).subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:2");
    }
}
