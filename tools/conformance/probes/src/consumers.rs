//! Probes of groups whose members are assigned partitions by the broker (KIP-848).

use super::Scenario;
use super::groups::sync;
use super::probe::Probe;
use super::topic::patiently;
use kafka_codec::api::consumer_group_heartbeat::{
    ConsumerGroupHeartbeatRequest as Request, ConsumerGroupHeartbeatResponse as Response,
    request::TopicPartitions,
};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_codec::api::offset_fetch::{OffsetFetchRequest, OffsetFetchRequestGroup};
use std::thread::sleep;
use std::time::Duration;

pub(crate) const SCENARIOS: &[Scenario] = &[
    ("ConsumerGroupHeartbeat: refused", &[0, 1, 2], refused),
    ("ConsumerGroupHeartbeat: one member", &[0, 1], one_member),
    ("ConsumerGroupHeartbeat: two members", &[0], two_members),
    ("ConsumerGroupHeartbeat: static members", &[0, 1], static_members),
    ("Groups of the other kind", &[0], other_kind),
];

fn refused(probe: &mut Probe<'_>) {
    let topic = probe.topic(1);
    let group = probe.group();
    let topics = [&*topic.name];
    let join = Request::join(&group.name, "member", (&topics).into());
    for (label, request) in [
        ("the default", Request::default()),
        ("no group", Request { group_id: "", ..join }),
        ("no member id", Request { member_id: "", member_epoch: 1, ..join }),
        ("no time for a rebalance", Request { rebalance_timeout_ms: -1, ..join }),
        ("no topics", Request { subscribed_topic_names: None, ..join }),
        ("no partitions", Request { topic_partitions: None, ..join }),
        ("epoch -3", Request { member_epoch: -3, ..join }),
        ("epoch 5 of an unknown member", Request { member_epoch: 5, ..join }),
        ("leaves without having joined", Request::stay(&group.name, "member", -1)),
        ("an unknown assignor", Request { server_assignor: Some("x"), ..join }),
        ("an empty instance id", Request { instance_id: Some(""), ..join }),
        ("epoch -2 without an instance id", Request { member_epoch: -2, ..join }),
    ] {
        probe.ask(label, &request);
    }
    let other = probe.group();
    probe.ask("joins without an id", &Request { group_id: &other.name, member_id: "", ..join });
    probe.on("", 3 - group.coordinator);
    probe.ask("not the coordinator", &join);
}

fn one_member(probe: &mut Probe<'_>) {
    let topic = probe.topic(2);
    let group = probe.group();
    let (name, topics) = (&*group.name, [&*topic.name]);
    let answer = probe.ask("joins", &Request::join(name, "a", (&topics).into()));
    let joined: Response<'_> = answer.read();
    let (epoch, member_id) = (joined.member_epoch, joined.member_id.unwrap_or("a"));
    let all = [TopicPartitions {
        topic_id: topic.id,
        partitions: (&[0, 1]).into(),
        ..Default::default()
    }];
    let stay = Request::stay(name, member_id, epoch);
    probe.ask("has its partitions", &Request { topic_partitions: Some((&all).into()), ..stay });
    probe.ask("stays", &stay);
    let full = Request { member_epoch: epoch, ..Request::join(name, member_id, (&topics).into()) };
    probe.ask("stays, with all fields", &full);
    probe.ask("an earlier epoch", &Request { member_epoch: epoch - 1, ..stay });
    probe.ask("a later epoch", &Request { member_epoch: epoch + 1, ..stay });
    probe.ask("another member", &Request { member_id: "b", ..stay });
    probe.ask("joins again", &Request::join(name, member_id, (&topics).into()));
    let partitions = [OffsetCommitRequestPartition { committed_offset: 3, ..Default::default() }];
    let committed = [OffsetCommitRequestTopic {
        name: &topic.name,
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let commit = OffsetCommitRequest {
        group_id: name,
        member_id,
        generation_id_or_member_epoch: epoch,
        topics: (&committed).into(),
        ..Default::default()
    };
    probe.ask_in(9, "commits", &commit);
    probe.ask_in(8, "commits in version 8", &commit);
    let other = |generation_id_or_member_epoch| OffsetCommitRequest {
        generation_id_or_member_epoch,
        ..commit
    };
    probe.ask_in(9, "commits with an earlier epoch", &other(epoch - 1));
    probe.ask_in(9, "commits with a later epoch", &other(epoch + 1));
    probe.ask_in(9, "nobody commits", &OffsetCommitRequest { member_id: "", ..other(-1) });
    for (label, member_id, member_epoch) in [
        ("fetches offsets", member_id, epoch),
        ("fetches offsets with a later epoch", member_id, epoch + 1),
        ("another member fetches offsets", "b", epoch),
    ] {
        let fetch = OffsetFetchRequestGroup {
            member_id: Some(member_id),
            member_epoch,
            ..OffsetFetchRequestGroup::all(name)
        };
        probe.ask_in(
            9,
            label,
            &OffsetFetchRequest { groups: (&[fetch]).into(), ..Default::default() },
        );
    }
    probe.ask("leaves", &Request { member_epoch: -1, ..stay });
    probe.ask("stays after leaving", &stay);
}

fn two_members(probe: &mut Probe<'_>) {
    let topic = probe.topic(2);
    let group = probe.group();
    let (name, topics) = (&*group.name, [&*topic.name]);
    let parts = |partitions: &'static [i32]| {
        [TopicPartitions {
            topic_id: topic.id,
            partitions: partitions.into(),
            ..Default::default()
        }]
    };
    let (both, zero) = (parts(&[0, 1]), parts(&[0]));
    let id = |answer: super::answer::Answer, given: &str| {
        let joined: Response<'_> = answer.read();
        (joined.member_id.unwrap_or(given).to_string(), joined.member_epoch)
    };
    let (a, epoch) = id(probe.ask("a joins", &Request::join(name, "a", (&topics).into())), "a");
    if epoch == 0 {
        // This broker does not have such groups.
        return;
    }
    let stay = Request::stay(name, &a, epoch);
    probe.ask("a has both", &Request { topic_partitions: Some((&both).into()), ..stay });
    // The broker assigns partitions at most once a second. In between, new members get the old epoch.
    sleep(Duration::from_millis(1_200));
    let (b, b_epoch) = id(probe.ask("b joins", &Request::join(name, "b", (&topics).into())), "b");
    hear(probe, "a hears of it", &stay);
    probe.ask("a still has both", &Request { topic_partitions: Some((&both).into()), ..stay });
    probe.ask("a gives one up", &Request { topic_partitions: Some((&zero).into()), ..stay });
    let (_, next) = id(probe.ask("b gets it", &Request::stay(name, &b, b_epoch)), &b);
    probe.ask("a stays with the old epoch", &stay);
    probe.ask("a leaves", &Request::stay(name, &a, -1));
    hear(probe, "b hears of it", &Request::stay(name, &b, next));
}

/// Asks for members of a group by the wrong protocol. Classic members may join a group of KIP-848, which is left
/// out here.
fn other_kind(probe: &mut Probe<'_>) {
    let topic = probe.topic(1);
    let group = probe.group();
    let (name, topics) = (&*group.name, [&*topic.name]);
    let answer = probe.ask("joins", &Request::join(name, "a", (&topics).into()));
    let joined: Response<'_> = answer.read();
    if joined.member_epoch == 0 {
        // This broker does not have such groups.
        return;
    }
    let (member_id, epoch) = (joined.member_id.unwrap_or("a"), joined.member_epoch);
    let request =
        HeartbeatRequest { group_id: name, member_id, generation_id: epoch, ..Default::default() };
    probe.ask_in(4, "a classic heartbeat", &request);
    probe.ask_in(5, "a classic sync", &sync(name, member_id, epoch));
    let classic = probe.group();
    let version = std::mem::replace(&mut probe.version, 9);
    probe.join(&classic);
    probe.version = version;
    let request = Request::join(&classic.name, "a", (&topics).into());
    probe.ask("joins a classic group", &request);
    probe.ask("stays in a classic group", &Request::stay(&classic.name, "a", 1));
}

/// Repeats a heartbeat until the broker assigns other partitions, which may take a little.
fn hear(probe: &mut Probe<'_>, label: &str, heartbeat: &Request<'_>) {
    let answer = patiently(|| {
        let answer = probe.call(probe.version, heartbeat);
        answer.read::<Response<'_>>().assignment.is_some().then_some(answer)
    });
    probe.note(label, &answer);
}

fn static_members(probe: &mut Probe<'_>) {
    let topic = probe.topic(1);
    let group = probe.group();
    let (name, topics) = (&*group.name, [&*topic.name]);
    let join = |member_id| Request {
        instance_id: Some("i"),
        ..Request::join(name, member_id, (&topics).into())
    };
    let answer = probe.ask("joins", &join("a"));
    let joined: Response<'_> = answer.read();
    let (a, epoch) = (joined.member_id.unwrap_or("a").to_string(), joined.member_epoch);
    let stay = |member_id, epoch| Request {
        instance_id: Some("i"),
        ..Request::stay(name, member_id, epoch)
    };
    probe.ask("another joins as the same", &join("b"));
    probe.ask("goes for a while", &stay(&a, -2));
    probe.ask("comes back with another id", &join("c"));
    probe.ask("the old id stays", &stay(&a, epoch));
    probe.ask("leaves for good", &stay("c", -1));
}
