//! The offsets of an allowed group include none of a forbidden topic.

use super::*;
use kafka_codec::Mode;
use kafka_codec::api::offset_fetch::*;

/// The name of a topic, and its number of partitions.
type Topic<'a> = (&'a str, usize);

/// The offset of each partition of a forbidden topic.
const SECRET: i64 = i64::from_be_bytes(*b"OFFSET!!");

/// Returns a request for all offsets of one group, or of two in the versions that allow several.
fn request(version: i16) -> Vec<u8> {
    let groups = ["plant.g", "plant.h"].map(OffsetFetchRequestGroup::all);
    let request = match version {
        ..8 => OffsetFetchRequest { group_id: "plant.g", topics: None, ..Default::default() },
        _ => OffsetFetchRequest { groups: (&groups).into(), ..Default::default() },
    };
    encode(version, 0, &request)
}

/// Returns the response to [`request`], with these topics in each group.
fn response(version: i16, topics: &[Topic<'_>]) -> Vec<u8> {
    let offsets = [7, SECRET];
    let kind = |name: &str| usize::from(!name.starts_with("plant."));
    if version < 8 {
        let partitions = offsets.map(|committed_offset| {
            vec![OffsetFetchResponsePartition { committed_offset, ..Default::default() }; 300]
        });
        let topics = Vec::from_iter(topics.iter().map(|(name, count)| OffsetFetchResponseTopic {
            name,
            partitions: partitions[kind(name)][..*count].into(),
            ..Default::default()
        }));
        let topics = topics[..].into();
        return encode(version, 0, &OffsetFetchResponse { topics, ..Default::default() });
    }
    let partitions = offsets.map(|committed_offset| {
        vec![OffsetFetchResponsePartitions { committed_offset, ..Default::default() }; 300]
    });
    let topics = Vec::from_iter(topics.iter().map(|(name, count)| OffsetFetchResponseTopics {
        name,
        partitions: partitions[kind(name)][..*count].into(),
        ..Default::default()
    }));
    let groups = ["plant.g", "plant.h"].map(|group_id| OffsetFetchResponseGroup {
        group_id,
        topics: topics[..].into(),
        ..Default::default()
    });
    encode(version, 0, &OffsetFetchResponse { groups: (&groups).into(), ..Default::default() })
}

/// Returns the topics of each group in the response that a client has got.
fn groups_in(version: i16, stream: &[u8]) -> Vec<Vec<Topic<'_>>> {
    // Only versions without tagged fields may have trailing bytes.
    let mode = if version < 6 { Mode::Lenient } else { Mode::Strict };
    let body = body_of::<OffsetFetchResponse>(version, stream);
    let got = OffsetFetchResponse::decode_with_mode(mode, version, body).unwrap();
    if version < 8 {
        return vec![got.topics.iter().map(|it| (it.name, it.partitions.len())).collect()];
    }
    let groups = got.groups.iter();
    groups
        .map(|group| group.topics.iter().map(|it| (it.name, it.partitions.len())).collect())
        .collect()
}

#[test]
fn all_offsets_of_a_group_are_those_of_a_cluster_without_the_forbidden_topics() {
    // In flexible versions, the number of topics shrinks from two bytes to one.
    let mut topics = vec![("secret", 1); 200];
    let allowed = [("plant.a", 2), ("plant.b", 0), ("plant.c", 3)];
    (topics[1], topics[100], topics[198]) = allowed.into();
    topics[50].1 = 300;
    for (version, chunk) in (2..=9).flat_map(|version| CHUNKS.map(|chunk| (version, chunk))) {
        let responses = [response(version, &topics)];
        let outcome = pass(filtered(&mut [0; 1024]), &request(version), &responses, chunk);
        assert_eq!(outcome.client, response(version, &allowed));
    }
}

#[test]
fn forbidden_topics_become_placeholders_without_offsets_wherever_the_buffer_ends() {
    for version in [2, 5, 6, 8, 9] {
        let (mut placeholders, mut groups) = (0, 0);
        for (count, len) in (10..45).flat_map(|count| (1..=21).map(move |len| (count, len))) {
            let (name, placeholder) = ("s".repeat(len), "-".repeat(len));
            let allowed = [("plant.a", count), ("plant.b", 1)];
            let responses = [response(version, &[allowed[0], (&name, len % 3), allowed[1]])];
            let chunk = CHUNKS[1 + count % 3];
            let outcome = pass(filtered(&mut [0; 1024]), &request(version), &responses, chunk);
            assert!(!outcome.client.windows(8).any(|bytes| bytes == SECRET.to_be_bytes()));
            for topics in groups_in(version, &outcome.client) {
                let disguised = [allowed[0], (&placeholder, 0), allowed[1]];
                assert!(topics == allowed || topics == disguised, "{topics:?}");
                placeholders += topics.len() - allowed.len();
                groups += 1;
            }
        }
        assert!((1..groups).contains(&placeholders), "the buffer does not end near the topic");
    }
}
