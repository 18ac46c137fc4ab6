//! Members of groups.

use super::*;
use test_support::items::Items;

const MEMBER: Options<'_> = OPTIONS.group_id("heaters");

/// Returns a cluster with one broker for each kind of group, and the beginning of the names of its files.
fn clusters() -> [(Cluster, &'static str); 2] {
    [(Release::V4_4, ""), (Release::V3_9, "classic_")].map(|(release, kind)| {
        let cluster = Cluster::new(Settings { brokers: 1, release, ..Settings::default() });
        cluster.create_topic("readings", 3);
        (cluster, kind)
    })
}

/// Leaves the group.
fn leave(run: &mut Run) {
    run.note("- leaves");
    while !run.device.kafka.try_leave() {
        run.step(SECOND);
    }
}

#[test]
fn two_members() {
    for (cluster, kind) in clusters() {
        let mut sender = Run::new(&cluster, OPTIONS);
        for partition in 0..3 {
            let record = Record { partition: Some(partition), ..Record::new(b"20.5") };
            sender.send_to("readings", record);
        }
        sender.work(SECOND);
        let mut first = Run::new(&cluster, MEMBER);
        first.subscribe("readings");
        first.work(2 * SECOND);
        let mut second = Run::new(&cluster, MEMBER);
        second.subscribe("readings");
        work(&mut [&mut first, &mut second], 7 * SECOND);
        leave(&mut first);
        second.work(4 * SECOND);
        check(&format!("two_{kind}members"), &[&first, &second]);
    }
}

#[test]
fn a_member_that_loses_its_power() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.store = Some(Disk::default());
        run.subscribe("readings");
        run.work(3 * SECOND);
        let mut again = run.restart();
        again.subscribe("readings");
        again.work(3 * SECOND);
        check(&format!("a_{kind}member_that_loses_its_power"), &[&run, &again]);
    }
}

/// The commit comes while a Fetch request waits.
#[test]
fn a_member_that_commits_a_record() {
    for (cluster, kind) in clusters() {
        let mut sender = Run::new(&cluster, OPTIONS);
        sender.send("20.5");
        sender.work(SECOND);
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        let mut consumer = run.consumers.pop().unwrap();
        while consumer.try_record().is_none() {
            run.step(SECOND / 10);
        }
        run.work(SECOND);
        run.note("- commits");
        while !consumer.poll_commit() {
            run.step(SECOND);
        }
        run.note("- has committed");
        run.work(SECOND);
        check(&format!("a_{kind}member_that_commits_a_record"), &[&run]);
    }
}

#[test]
fn a_topic_that_grows() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        run.work(SECOND);
        cluster.add_partitions("readings", 1);
        run.work(12 * SECOND);
        check(&format!("a_{kind}member_whose_topic_grows"), &[&run]);
    }
}

/// Leaves the group before it has an id in it.
#[test]
fn a_program_that_leaves_at_once() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        leave(&mut run);
        run.work(10 * SECOND);
        run.consumers.clear();
        run.subscribe("readings");
        run.work(SECOND);
        check(&format!("a_{kind}member_that_leaves_at_once"), &[&run]);
    }
}

#[test]
fn a_member_that_only_sends_at_first() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.store = Some(Disk::default());
        run.send("20.5");
        run.work(SECOND);
        let mut again = run.restart();
        again.subscribe("readings");
        again.work(SECOND);
        check(&format!("a_{kind}member_that_only_sends_at_first"), &[&run, &again]);
    }
}

#[test]
fn a_topic_that_is_created_late() {
    for (release, kind) in [(Release::V4_4, ""), (Release::V3_9, "classic_")] {
        let settings =
            Settings { brokers: 1, creates_topics: false, release, ..Settings::default() };
        let cluster = Cluster::new(settings);
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        run.work(3 * SECOND);
        cluster.create_topic("readings", 1);
        run.note("- the topic is created");
        run.work(15 * SECOND);
        check(&format!("a_{kind}member_whose_topic_is_created_late"), &[&run]);
    }
}

#[test]
fn more_partitions_than_a_request_has() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("readings", 18);
    let mut run = Run::with_memory::<4096, 1, 18>(&cluster, MEMBER);
    run.subscribe("readings");
    run.work(SECOND);
    check("a_member_with_18_partitions", &[&run]);
}

/// The first member assigns the partitions. The answer with two members does not fit into its memory.
#[test]
fn too_little_memory_to_assign_partitions() {
    let [_, (cluster, _)] = clusters();
    let mut first = Run::new(&cluster, MEMBER.fetch_max_bytes(120));
    first.subscribe("readings");
    first.work(SECOND);
    let mut second = Run::new(&cluster, MEMBER);
    second.subscribe("readings");
    work(&mut [&mut first, &mut second], 15 * SECOND);
    check("a_classic_member_with_little_memory", &[&first, &second]);
}

/// The memory for records that arrive is free only once the readings are sent.
#[test]
fn a_full_memory() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.step(Duration::ZERO);
        (0..4).for_each(|_| run.send(&"x".repeat(600)));
        run.subscribe("readings");
        run.work(SECOND);
        check(&format!("a_{kind}member_with_a_full_memory"), &[&run]);
    }
}

/// The number of the only broker is 0.
#[test]
fn node_0() {
    for (release, kind) in [(Release::V4_4, ""), (Release::V3_9, "classic_")] {
        let settings = Settings { brokers: 1, first_node: 0, release, ..Settings::default() };
        let cluster = Cluster::new(settings);
        cluster.create_topic("readings", 1);
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        run.send_to("readings", Record::keyed(b"cellar", b"20.5"));
        run.work(6 * SECOND);
        check(&format!("a_{kind}member_at_node_0"), &[&run]);
    }
}

/// The group forgets the member.
#[test]
fn a_member_that_sleeps() {
    for (cluster, kind) in clusters() {
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        run.work(SECOND);
        cluster.advance(60 * SECOND);
        run.note("- has slept for a minute");
        run.work(8 * SECOND);
        check(&format!("a_{kind}member_that_sleeps"), &[&run]);
    }
}

/// The record holds a rebalance up until the member leaves, since it has not polled in time.
#[test]
fn a_member_that_works_on_a_record() {
    for (cluster, kind) in clusters() {
        let mut sender = Run::new(&cluster, OPTIONS);
        ["20.5", "20.6"].iter().for_each(|value| sender.send(value));
        sender.work(SECOND);
        let mut run = Run::new(&cluster, MEMBER.max_poll_interval(10 * SECOND));
        run.subscribe("readings");
        let mut consumer = run.consumers.pop().unwrap();
        while consumer.try_record().is_none() {
            run.step(SECOND);
        }
        run.note("- works on 20.5");
        run.work(SECOND);
        let mut second = Run::new(&cluster, MEMBER);
        second.subscribe("readings");
        work(&mut [&mut run, &mut second], 20 * SECOND);
        check(&format!("a_{kind}member_that_works_on_a_record"), &[&run, &second]);
    }
}

#[test]
fn members_of_two_topics() {
    for (cluster, kind) in clusters() {
        cluster.create_topic("commands", 2);
        let mut first = Run::new(&cluster, MEMBER);
        first.subscribe("readings");
        first.work(2 * SECOND);
        let mut second = Run::new(&cluster, MEMBER);
        second.subscribe("commands");
        work(&mut [&mut first, &mut second], 6 * SECOND);
        first.subscribe("commands");
        work(&mut [&mut first, &mut second], 6 * SECOND);
        check(&format!("{kind}members_of_two_topics"), &[&first, &second]);
    }
}

/// The broker leads a partition, and coordinates the group.
#[test]
fn a_broker_that_crashes() {
    let cluster = cluster(1);
    let mut run = Run::new(&cluster, MEMBER);
    run.subscribe("readings");
    run.work(SECOND);
    cluster.strike(1, Effect::Crash, 60 * SECOND);
    run.note("- the broker crashes");
    run.work(30 * SECOND);
    check("a_member_whose_broker_crashes", &[&run]);
}

/// The size of the name takes two bytes.
#[test]
fn a_long_name() {
    let [(cluster, _), _] = clusters();
    let topic = "r".repeat(130);
    cluster.create_topic(&topic, 1);
    let mut run = Run::new(&cluster, MEMBER);
    run.subscribe(&topic);
    run.work(SECOND);
    check("a_member_whose_topic_has_a_long_name", &[&run]);
}

/// The connection breaks in the answer with a new partition.
#[test]
fn a_lost_assignment() {
    let [(cluster, _), _] = clusters();
    let mut run = Run::new(&cluster, MEMBER);
    run.subscribe("readings");
    run.work(SECOND);
    cluster.add_partitions("readings", 1);
    cluster.plan([Fault::at(ApiKey::CONSUMER_GROUP_HEARTBEAT, Effect::CutResponse(40))]);
    run.work(6 * SECOND);
    check("a_member_that_loses_an_assignment", &[&run]);
}

#[test]
fn refusals() {
    let refuse = |api, error| Fault::at(api, Effect::Refuse(error));
    for (name, api, error) in [
        ("a_coordinator_that_starts", ApiKey::FIND_COORDINATOR, ErrorCode::CoordinatorNotAvailable),
        (
            "a_coordinator_that_loads_offsets",
            ApiKey::OFFSET_FETCH,
            ErrorCode::CoordinatorLoadInProgress,
        ),
        ("a_member_in_an_old_epoch", ApiKey::OFFSET_COMMIT, ErrorCode::StaleMemberEpoch),
        ("a_coordinator_that_has_moved", ApiKey::OFFSET_COMMIT, ErrorCode::NotCoordinator),
        (
            "a_group_that_keeps_no_offsets",
            ApiKey::OFFSET_COMMIT,
            ErrorCode::InvalidCommitOffsetSize,
        ),
    ] {
        let [(cluster, _), _] = clusters();
        cluster.plan([refuse(api, error)]);
        let mut run = Run::new(&cluster, MEMBER);
        run.subscribe("readings");
        run.work(6 * SECOND);
        leave(&mut run);
        check(name, &[&run]);
    }
}
