//! Probes of OffsetCommit and OffsetFetch.

use super::Scenario;
use super::groups::Group;
use super::probe::Probe;
use super::topic::Topic;
use kafka_codec::Uuid;
use kafka_codec::api::offset_commit::{
    OffsetCommitRequest, OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use kafka_codec::api::offset_fetch::{
    OffsetFetchRequest, OffsetFetchRequestGroup, OffsetFetchRequestTopic, OffsetFetchRequestTopics,
};

pub(crate) const SCENARIOS: &[Scenario] = &[
    ("OffsetCommit", &[0, 1, 2, 3, 5, 6, 7, 8, 9, 10, 11], commit_offsets),
    ("OffsetFetch", &[0, 1, 2, 3, 5, 6, 7, 8, 9, 10, 11], fetch_offsets),
];

/// Returns a partition with a committed offset.
fn at(partition_index: i32, committed_offset: i64) -> OffsetCommitRequestPartition<'static> {
    OffsetCommitRequestPartition {
        partition_index,
        committed_offset,
        committed_metadata: Some("note"),
        ..Default::default()
    }
}

fn of<'a>(
    topic: &'a Topic,
    partitions: &'a [OffsetCommitRequestPartition<'a>],
) -> OffsetCommitRequestTopic<'a> {
    OffsetCommitRequestTopic {
        name: &topic.name,
        topic_id: topic.id,
        partitions: partitions.into(),
        ..Default::default()
    }
}

fn commit_offsets(probe: &mut Probe<'_>) {
    let topic = probe.topic(2);
    let group = probe.group();
    let nowhere = Topic { name: "nowhere".into(), id: Uuid([1; 16]), partition: 0 };
    let nameless = Topic { name: "".into(), id: Uuid::default(), partition: 0 };
    let long = "x".repeat(4_097);
    let (right, unknown, negative) = ([at(0, 5), at(1, 0)], [at(2, 5)], [at(0, -1)]);
    let with = |text| [OffsetCommitRequestPartition { committed_metadata: text, ..at(0, 5) }];
    let (noted, longest, too_long) = (with(None), with(Some(&long[1..])), with(Some(&long)));
    let by = OffsetCommitRequest { group_id: &group.name, ..Default::default() };
    for (label, topic) in [
        ("two partitions", of(&topic, &right)),
        ("an unknown partition", of(&topic, &unknown)),
        ("offset -1", of(&topic, &negative)),
        ("no note", of(&topic, &noted)),
        ("the longest note", of(&topic, &longest)),
        ("a longer note", of(&topic, &too_long)),
        ("no partitions", of(&topic, &[])),
        ("an unknown topic", of(&nowhere, &right)),
        ("no name", of(&nameless, &right)),
    ] {
        probe.ask(label, &OffsetCommitRequest { topics: (&[topic]).into(), ..by });
    }
    let topics = [of(&topic, &right)];
    let right = OffsetCommitRequest { topics: (&topics).into(), ..by };
    probe.ask("no topics", &by);
    probe.ask("the default", &OffsetCommitRequest::default());
    probe.ask("no group", &OffsetCommitRequest { group_id: "", ..right });
    let member = |member_id, generation_id_or_member_epoch| OffsetCommitRequest {
        member_id,
        generation_id_or_member_epoch,
        ..right
    };
    probe.ask("an unknown member", &member("m", 1));
    probe.ask("a member without a generation", &member("m", -1));
    probe.ask("a generation without a member", &member("", 1));
    let (id, generation) = join_at_version_9(probe, &group);
    probe.ask("nobody, while there are members", &right);
    probe.ask("a member before its sync", &member(&id, generation));
    probe.ask("a member of another generation", &member(&id, generation + 1));
    probe.ask("an unknown member, while there are members", &member("m", generation));
    probe.on("", 3 - group.coordinator);
    probe.ask("not the coordinator", &right);
}

fn join_at_version_9(probe: &mut Probe<'_>, group: &Group) -> (String, i32) {
    let version = std::mem::replace(&mut probe.version, 9);
    let member = probe.join(group);
    probe.version = version;
    member
}

fn fetch_offsets(probe: &mut Probe<'_>) {
    let version = probe.version;
    let topic = probe.topic(2);
    let group = probe.group();
    let (partitions, empty) = ([at(0, 5)], probe.unused_name("empty"));
    let topics = [of(&topic, &partitions)];
    probe.call(
        8,
        &OffsetCommitRequest {
            group_id: &group.name,
            topics: (&topics).into(),
            ..Default::default()
        },
    );
    let nowhere = Topic { name: "nowhere".into(), id: Uuid([1; 16]), partition: 0 };
    for (label, group_id, topic) in [
        ("a committed offset and none", &*group.name, Some(&topic)),
        ("an unknown topic", &group.name, Some(&nowhere)),
        ("all offsets", &group.name, None),
        ("an unknown group", &empty, Some(&topic)),
        ("all offsets of an unknown group", &empty, None),
        ("no group", "", Some(&topic)),
    ] {
        if topic.is_none() && version < 2 {
            continue;
        }
        if version < 8 {
            let topics = topic.map(|topic| {
                [OffsetFetchRequestTopic {
                    name: &topic.name,
                    partition_indexes: (&[0, 1, 2]).into(),
                    ..Default::default()
                }]
            });
            let topics = topics.as_ref().map(Into::into);
            probe.ask(label, &OffsetFetchRequest { group_id, topics, ..Default::default() });
        } else {
            let topics = topic.map(|topic| {
                [OffsetFetchRequestTopics {
                    name: &topic.name,
                    topic_id: topic.id,
                    partition_indexes: (&[0, 1, 2]).into(),
                    ..Default::default()
                }]
            });
            let topics = topics.as_ref().map(Into::into);
            let groups = [OffsetFetchRequestGroup { group_id, topics, ..Default::default() }];
            probe
                .ask(label, &OffsetFetchRequest { groups: (&groups).into(), ..Default::default() });
        }
    }
    // Kafka 3.9 does not answer this since version 8, and waiting for that once is enough.
    if version != 9 {
        probe.ask("the default", &OffsetFetchRequest::default());
    }
    let mut all = OffsetFetchRequest::default();
    let groups = [OffsetFetchRequestGroup::all(&group.name), OffsetFetchRequestGroup::all(&empty)];
    let members = [OffsetFetchRequestGroup { member_id: Some("m"), member_epoch: 1, ..groups[0] }];
    if version < 8 {
        all.group_id = &group.name;
    } else {
        probe.ask("two groups", &OffsetFetchRequest { groups: (&groups).into(), ..all });
        all.groups = (&groups[..1]).into();
    }
    if version >= 7 {
        probe.ask("only what is stable", &OffsetFetchRequest { require_stable: true, ..all });
    }
    if version >= 9 {
        let request = OffsetFetchRequest { groups: (&members).into(), ..all };
        probe.ask("an unknown member", &request);
    }
    probe.on("", 3 - group.coordinator);
    probe.ask("not the coordinator", &all);
}
