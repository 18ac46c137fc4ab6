//! `Decoder::skip` ends at the same position however the input is split.

use kafka_codec::api::metadata::*;
use kafka_codec::{Decoder, Event, EventKind, Message, Mode};

fn body(version: i16) -> Vec<u8> {
    let nodes = [1, 2, 3];
    let partitions = [7, 8].map(|partition_index| MetadataResponsePartition {
        partition_index,
        replica_nodes: (&nodes).into(),
        isr_nodes: (&nodes[..2]).into(),
        ..Default::default()
    });
    let topics = ["a", "bc", ""].map(|name| MetadataResponseTopic {
        name: Some(name),
        partitions: (&partitions).into(),
        ..Default::default()
    });
    let brokers =
        [MetadataResponseBroker { node_id: 1, host: "kafka-1", port: 9092, ..Default::default() }];
    let response = MetadataResponse {
        brokers: (&brokers).into(),
        topics: (&topics).into(),
        controller_id: 1,
        ..Default::default()
    };
    let mut body = vec![0xa5; 1000];
    let len = response.encode(version, &mut body).unwrap();
    body.truncate(len);
    body
}

/// Returns all events except those that `skipped` selects. Chunks of a string are joined.
fn events(
    version: i16,
    body: &[u8],
    piece: usize,
    skipped: impl Fn(&Event<'_, '_>) -> bool,
) -> Vec<String> {
    let mut decoder =
        Decoder::with_mode(Mode::Strict, &MetadataResponse::SCHEMA, version, body.len()).unwrap();
    let (mut out, mut pieces, mut input) = (vec![], body.chunks(piece), &[][..]);
    let mut is_skipping = false;
    loop {
        let Some(event) = decoder.next(&mut input).unwrap() else {
            if decoder.is_done() {
                return out;
            }
            if is_skipping {
                // A second call changes nothing.
                decoder.skip();
            }
            input = pieces.next().unwrap();
            continue;
        };
        let place = format!("{:?} {} {:?}", event.field(), event.level(), event.index());
        match event.kind {
            EventKind::Str(_, chunk) if !chunk.is_last() => {}
            EventKind::Str(..) => out.push(format!("{place} string")),
            EventKind::Bytes(_, chunk) | EventKind::Records(_, chunk) => {
                out.push(format!("{place} {chunk:?}"));
            }
            item => out.push(format!("{place} {item:?}")),
        }
        is_skipping = skipped(&event);
        if is_skipping {
            decoder.skip();
        }
    }
}

#[test]
fn skipping_any_structure_or_array_ends_at_its_end() {
    for version in [0, 8, 13] {
        let body = body(version);
        let all = events(version, &body, usize::MAX, |_| false);
        // The last level has no structures.
        for (level, arrays) in [(0, false), (0, true), (1, false), (1, true), (2, true)] {
            let skipped = |event: &Event<'_, '_>| {
                let array = matches!(event.kind, EventKind::Array(..));
                let structure = matches!(event.kind, EventKind::Struct(_));
                event.level() == level && if arrays { array } else { structure }
            };
            let whole = events(version, &body, usize::MAX, skipped);
            assert!(whole.len() < all.len() && !whole.is_empty());
            assert!(whole.iter().all(|event| all.contains(event)));
            for piece in 1..=body.len() {
                assert_eq!(events(version, &body, piece, skipped), whole, "pieces of {piece}");
            }
        }
    }
}

#[test]
fn skipping_after_a_number_changes_nothing() {
    for version in [0, 8, 13] {
        let body = body(version);
        let all = events(version, &body, usize::MAX, |_| false);
        let is_number =
            |event: &Event<'_, '_>| matches!(event.kind, EventKind::I16(..) | EventKind::I32(..));
        for piece in [1, usize::MAX] {
            assert_eq!(events(version, &body, piece, is_number), all);
        }
    }
}

#[test]
fn the_rest_of_a_structure_is_skipped_at_any_depth() {
    let (brokers, topics) = (MetadataResponse::brokers.id(), MetadataResponse::topics.id());
    for version in [0, 8, 13] {
        let body = body(version);
        // A field of the structure, the array that contains it, and the number of its elements.
        for (field, array, elements) in [
            (MetadataResponseBroker::node_id.id(), brokers, 1),
            (MetadataResponseTopic::error_code.id(), topics, 3),
            (
                MetadataResponsePartition::partition_index.id(),
                MetadataResponseTopic::partitions.id(),
                6,
            ),
        ] {
            let mut decoder = Decoder::new(&MetadataResponse::SCHEMA, version, body.len()).unwrap();
            let (mut input, mut count) = (&body[..], 0);
            while let Some(event) = decoder.next(&mut input).unwrap() {
                if event.field() == field {
                    decoder.skip_struct();
                    let end = decoder.next(&mut input).unwrap().unwrap();
                    assert!(matches!(end.kind, EventKind::StructEnd(_)), "{end:?}");
                    assert_eq!(end.field(), array);
                    count += 1;
                }
            }
            assert_eq!((decoder.finish(), count), (Ok(()), elements));
        }
    }
}
