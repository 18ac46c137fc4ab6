//! The beginning and the end of a membership.

use super::*;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{PowerOff, Record};
use kafka_sim::{Effect, Fault};

const IMPATIENT: Options<'_> = MEMBER.max_poll_interval(Duration::from_secs(20));

#[test]
fn a_healthy_join_has_no_problem() {
    let [new, refusing] = sites(1);
    let old = Site::new(Release::V3_9, 1);
    old.cluster.disable_api(ApiKey::CONSUMER_GROUP_HEARTBEAT);
    for site in [new, refusing, old] {
        site.append(1);
        let kafka = site.start(MEMBER);
        let jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.wait(|| {
            assert_eq!(causes(kafka), []);
            jobs.lag()
        });
    }
}

#[test]
fn a_member_that_has_left_finishes_and_can_join_again() {
    for site in sites(1) {
        site.append(2);
        let kafka = site.start_with(MEMBER, Some(Disk::default()));
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
        site.commit(&mut jobs).unwrap();
        site.wait(|| kafka.try_leave().then_some(()));
        site.wait(|| (kafka.try_finish() == PowerOff::Done).then_some(()));
        for _ in 0..2 {
            drop(jobs);
            jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
            assert_ne!(kafka.try_finish(), PowerOff::Done);
            site.work(20);
            assert!(jobs.partitions().eq([0]));
            // The next subscription comes before the coordinator knows this.
            assert!(!kafka.try_leave());
        }
    }
}

#[test]
fn a_restart_with_the_id_of_a_member_that_has_left_has_no_problem() {
    for site in sites(1) {
        let kafka = site.start_with(MEMBER, Some(Disk::default()));
        let jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.wait(|| jobs.lag());
        site.wait(|| kafka.try_leave().then_some(()));
        let kafka = site.restart(MEMBER);
        let jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.wait(|| {
            assert_eq!(causes(kafka), []);
            jobs.lag()
        });
    }
}

#[test]
fn a_member_that_stops_polling_leaves_until_it_polls_again() {
    for site in sites(1) {
        site.append(2);
        let kafka = site.start(IMPATIENT);
        let mut first = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut first, 2), "assigned 0, 0:0");
        site.work(19);
        assert!(first.partitions().eq([0]));
        site.work(5);
        assert_eq!(
            (causes(kafka), first.partitions().count()),
            (vec![Cause::PollIntervalExceeded], 0)
        );

        let other = site.start(MEMBER);
        let mut second = other.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.within(10, || try_poll(&mut second)).unwrap(), "assigned 0");
        assert_eq!(site.poll(&mut second, 1), "0:0");
        site.commit(&mut second).unwrap();
        site.wait(|| other.try_leave().then_some(()));

        assert_eq!(site.commit(&mut first), Err(Cause::PartitionLost));
        assert_eq!(site.poll(&mut first, 3), "Lost, assigned 0, 0:1");
        assert_eq!((site.commit(&mut first), site.committed()), (Ok(()), vec![2]));
    }
}

#[test]
fn a_poll_that_waits_for_records_keeps_the_membership() {
    for site in sites(1) {
        let kafka = site.start(IMPATIENT);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
        assert!(site.run_within(100, jobs.poll(&mut [0; 100])).is_none());
        assert_eq!((causes(kafka), jobs.partitions().count()), (vec![], 1));
    }
}

#[test]
fn a_poll_counts_until_it_is_cancelled() {
    for site in sites(1) {
        let kafka = site.start(IMPATIENT);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
        {
            let mut buffer = [0; 100];
            let mut poll = std::pin::pin!(jobs.poll(&mut buffer));
            assert!(embassy_futures::poll_once(&mut poll).is_pending());
            site.work(9);
        }
        site.work(19);
        assert_eq!(causes(kafka), []);
        site.work(5);
        assert_eq!(causes(kafka), [Cause::PollIntervalExceeded]);
    }
}

#[test]
fn a_member_whose_session_has_expired_hands_out_no_records() {
    for site in sites(1) {
        site.append(3);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
        site.work(1);
        site.cluster.set_online(false);
        site.work(30);
        assert_eq!(try_poll(&mut jobs).unwrap(), "0:1");
        site.wait(|| causes(kafka).contains(&Cause::SessionExpired).then_some(()));
        assert!(site.cluster.now() < 47 * SECOND);
        assert_eq!(
            ([try_poll(&mut jobs), try_poll(&mut jobs)], jobs.partitions().count()),
            ([Some("Lost".into()), None], 0)
        );

        site.cluster.set_online(true);
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
        assert_eq!(site.commit(&mut jobs), Err(Cause::PartitionLost));
    }
}

#[test]
fn a_record_that_waits_for_a_classic_rebalance_is_reported() {
    let site = Site::new(Release::V3_9, 2);
    site.append(1);
    let mut slow = site.join(MEMBER);
    site.poll(&mut slow, 4);
    let kafka = site.start(MEMBER);
    let _jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
    site.work(10);
    assert_eq!(causes(kafka), []);
    kafka.try_send("alarms", Record::new(b"hot")).unwrap();
    site.work(1);
    assert_eq!((kafka.status().waiting(), causes(kafka)), (1, vec![Cause::Rebalancing]));
    drop(slow);
    site.wait(|| kafka.try_flush());
    site.work(1);
    assert_eq!(causes(kafka), []);
}

#[test]
fn a_fenced_member_does_not_wait_for_the_session_of_its_former_self() {
    let site = Site::new(Release::V4_4, 1);
    let mut jobs = site.join(MEMBER);
    assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
    let at_heartbeat = |effect| Fault::at(ApiKey::CONSUMER_GROUP_HEARTBEAT, effect);
    site.cluster.plan([
        at_heartbeat(Effect::Refuse(ErrorCode::FencedMemberEpoch)),
        Fault { skip: 1, ..at_heartbeat(Effect::CutResponse(0)) },
    ]);
    assert_eq!(site.poll(&mut jobs, 1), "Lost");
    assert_eq!(site.within(10, || try_poll(&mut jobs)).as_deref(), Some("assigned 0"));
    assert_eq!(site.cluster.complaints(), []);
}

#[test]
fn a_member_fetches_less_if_a_response_outlasts_its_session() {
    for site in sites(1) {
        let device =
            Device::new(&site.cluster, Box::leak(Box::new(Memory::<65_536>::new())), MEMBER);
        let mut jobs = device.kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.devices.borrow_mut().push((device, None));
        assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
        site.cluster.set_link(kafka_sim::Link::default().bandwidth(300));
        site.append(300);
        let last = site.within(1_000, || {
            std::iter::from_fn(|| try_poll(&mut jobs)).find(|event| event == "0:299")
        });
        assert!(last.is_some());
        // The first commit reports the partitions that were lost on the way.
        assert_eq!(
            (site.commit(&mut jobs), try_poll(&mut jobs)),
            (Err(Cause::PartitionLost), None)
        );
        assert_eq!((site.commit(&mut jobs), site.committed()), (Ok(()), vec![300]));
    }
}

#[test]
fn a_batch_that_outlasts_the_session_is_reported_and_needs_a_longer_one() {
    for (seconds, is_enough) in [(45, false), (150, true)] {
        for site in sites(1) {
            let kafka = site.start(MEMBER.session_timeout(Duration::from_secs(seconds)));
            let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
            assert_eq!(site.poll(&mut jobs, 1), "assigned 0");
            site.cluster.set_link(kafka_sim::Link::default().bandwidth(300));
            site.cluster.append("jobs", 0, None, &[7; 20_000]);
            let mut has_expired = false;
            site.within(400, || {
                has_expired |= causes(kafka).contains(&Cause::SessionExpired);
                while matches!(jobs.try_rest(&mut [0; 500]), Some(Ok(1..))) {}
                while try_poll(&mut jobs).is_some() {}
                None::<()>
            });
            let _ = site.commit(&mut jobs);
            assert_eq!((has_expired, site.committed()), (!is_enough, vec![is_enough.into()]));
        }
    }
}

#[test]
fn a_member_that_has_left_gets_no_records_until_it_subscribes_again() {
    for site in sites(1) {
        site.append(2);
        let kafka = site.start(MEMBER);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:0");
        site.commit(&mut jobs).unwrap();
        site.wait(|| kafka.try_leave().then_some(()));
        assert_eq!(
            site.within(20, || try_poll(&mut jobs).filter(|event| event.contains(':'))),
            None
        );
        drop(jobs);
        let mut jobs = kafka.subscribe("jobs", Start::Oldest).unwrap();
        assert_eq!(site.poll(&mut jobs, 2), "assigned 0, 0:1");
    }
}
