//! Copies of messages with changes: other hosts and ports, and fewer topics, in every version.

use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::api::describe_cluster::{DescribeClusterBroker, DescribeClusterResponse};
use kafka_codec::api::find_coordinator::{Coordinator, FindCoordinatorResponse};
use kafka_codec::api::list_groups::ListGroupsRequest;
use kafka_codec::api::metadata::{
    MetadataResponse, MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::api::share_acknowledge::{
    AcknowledgePartition, AcknowledgeTopic, AcknowledgementBatch, ShareAcknowledgeRequest,
};
use kafka_codec::define::since;
use kafka_codec::exchange::{AddressPart, Addresses};
use kafka_codec::schema::MessageSchema;
use kafka_codec::{
    Array, Edit, Error, ErrorKind, Event, EventKind, Message, Mode, TaggedField, TaggedFields,
    Transcoder, Value, transcode,
};

const HOST: &str = "proxy.example";
const FIRST_PORT: i32 = 19_000;

/// Replaces the addresses of brokers, and removes the topics whose names begin with two underscores.
#[derive(Default)]
struct Proxy {
    addresses: Addresses,
    /// The number of bytes of the topic's name that have been checked, at most 2.
    name_len: usize,
    /// `true` if all checked bytes are underscores.
    is_internal: bool,
}

impl Proxy {
    fn edit(&mut self, event: &Event<'_, '_>) -> Edit<'static> {
        match (self.addresses.find(event), &event.kind) {
            (Some((_, AddressPart::Host)), _) => return Edit::Replace(HOST.into()),
            (Some((broker, AddressPart::Port)), _) => {
                return Edit::Replace((FIRST_PORT + broker).into());
            }
            // The name may come in chunks of a single byte.
            (None, EventKind::Str(MetadataResponseTopic::name, part)) => {
                if part.is_first {
                    (self.name_len, self.is_internal) = (0, true);
                }
                for byte in part.bytes.iter().take(2_usize.saturating_sub(self.name_len)) {
                    self.is_internal &= *byte == b'_';
                    self.name_len += 1;
                }
                if self.is_internal && self.name_len == 2 {
                    return Edit::DropElement;
                }
            }
            _ => {}
        }
        Edit::Keep
    }
}

/// Changes three responses in every version, in pieces of any size.
#[test]
fn the_proxy_sends_clients_to_itself_and_hides_topics() {
    let tags = [TaggedField { tag: 77, data: b"kept" }];
    let isr = [1, 2, 3];
    for version in MetadataResponse::SCHEMA.versions.iter() {
        let unknown = if MetadataResponse::SCHEMA.is_flexible(version) { &tags[..] } else { &[] };
        let partitions = [0, 1].map(|partition_index| MetadataResponsePartition {
            partition_index,
            isr_nodes: (&isr).into(),
            unknown_tagged_fields: TaggedFields::Items(unknown),
            ..Default::default()
        });
        let make = |topics: &[&str], host: &str, port: i32| {
            let topics: Vec<_> = topics
                .iter()
                .map(|name| MetadataResponseTopic {
                    name: Some(name),
                    partitions: (&partitions).into(),
                    ..Default::default()
                })
                .collect();
            let brokers = [1, 2].map(|node_id| MetadataResponseBroker {
                node_id,
                host,
                port: port + if host == HOST { node_id } else { 0 },
                ..Default::default()
            });
            MetadataResponse {
                brokers: (&brokers).into(),
                topics: topics[..].into(),
                ..Default::default()
            }
            .encoded(version)
        };
        let before = make(&["__consumer_offsets", "_", "orders", "__", "", "_s"], "broker", 9092);
        let after = make(&["_", "orders", "", "_s"], HOST, FIRST_PORT);
        proxied(&MetadataResponse::SCHEMA, version, &before, &after);
        // Topics that have an id but no name.
        if version >= 12 {
            let topics = [MetadataResponseTopic { name: None, ..Default::default() }];
            let same = MetadataResponse { topics: (&topics).into(), ..Default::default() };
            let same = same.encoded(version);
            proxied(&MetadataResponse::SCHEMA, version, &same, &same);
        }
    }
    for version in FindCoordinatorResponse::SCHEMA.versions.iter() {
        for node_id in [-1, 4] {
            let make = |host, port| {
                let of = Coordinator { key: "k", node_id, host, port, ..Default::default() };
                let coordinators = [of, of];
                let response = match version {
                    4.. => FindCoordinatorResponse {
                        coordinators: (&coordinators).into(),
                        ..Default::default()
                    },
                    _ => FindCoordinatorResponse { node_id, host, port, ..Default::default() },
                };
                response.encoded(version)
            };
            let before = make("b", 1);
            let after = if node_id < 0 { before.clone() } else { make(HOST, FIRST_PORT + 4) };
            proxied(&FindCoordinatorResponse::SCHEMA, version, &before, &after);
        }
    }
    for version in DescribeClusterResponse::SCHEMA.versions.iter() {
        let make = |host, port| {
            let brokers =
                [DescribeClusterBroker { broker_id: 7, host, port, ..Default::default() }];
            DescribeClusterResponse { brokers: (&brokers).into(), ..Default::default() }
                .encoded(version)
        };
        let after = make(HOST, FIRST_PORT + 7);
        proxied(&DescribeClusterResponse::SCHEMA, version, &make("b", 1), &after);
    }
}

/// Sends `before` through the proxy, which must return `after`. Copying without changes must return
/// `before`. Uses pieces of several sizes.
fn proxied(message: &MessageSchema, version: i16, before: &[u8], after: &[u8]) {
    for piece in [1, 2, 3, 7, 64, 4_096] {
        let mut proxy = Proxy::default();
        let through = |edit: &mut dyn FnMut(&Event<'_, '_>) -> Edit<'static>| {
            let (mut out, len) = (vec![0xa5; 4_096], before.len());
            let mut transcoder =
                Transcoder::with_mode(Mode::Strict, message, version, len, &mut out).unwrap();
            let mut done = false;
            for piece in before.chunks(piece) {
                assert!(!done);
                transcoder.push(piece, &mut *edit).unwrap();
                done = transcoder.is_done();
            }
            assert!(done);
            let len = transcoder.finish().unwrap();
            out.truncate(len);
            out
        };
        assert_eq!(through(&mut |event| proxy.edit(event)), after, "v{version}, {piece}");
        assert_eq!(through(&mut |_| Edit::Keep), before, "v{version}, {piece}");
    }
}

kafka_codec::message! {
    /// A message that ends in an array.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct Numbers<'a> {
        /// Elements.
        pub numbers: Array<'a, Number<'a>> = since(0),
    }
}
kafka_codec::structure! {
    /// An element.
    pub struct Number<'a> {
        /// Two bytes.
        pub number: i16 = since(0),
    }
}

/// The count of the remaining elements takes fewer bytes than the original one, so the encoder needs more
/// space on the way than at the end. Nothing may be lost without an error.
#[test]
fn a_buffer_that_is_too_small_says_one_that_is_not() {
    for (count, kept) in [(200, 100), (126, 0), (20_000, 100), (20_000, 16_000), (3, 2)] {
        let numbers: Vec<_> =
            (0..count).map(|number| Number { number, ..Default::default() }).collect();
        let make = |numbers: &[Number<'_>]| {
            Numbers { numbers: numbers.into(), ..Default::default() }.encoded(0)
        };
        let (before, after) = (make(&numbers), make(&numbers[..kept]));
        let edit = |event: &Event<'_, '_>| match event.kind {
            EventKind::I16(Number::number, number) if usize::from(number as u16) >= kept => {
                Edit::DropElement
            }
            _ => Edit::Keep,
        };
        let in_room = |room| {
            let mut out = vec![0xa5; room];
            let len = transcode(&Numbers::SCHEMA, 0, &before, &mut out, edit)?;
            out.truncate(len);
            Ok::<_, Error>(out)
        };
        let rooms = (0..after.len()).step_by(1 + after.len() / 30);
        for room in rooms.chain(after.len().saturating_sub(4)..after.len() + 4) {
            let out = in_room(room).unwrap_or_else(|error| {
                let need = error.needed().unwrap();
                assert!(need > room && need >= after.len() && need <= after.len() + 8, "{need}");
                in_room(need).unwrap()
            });
            assert_eq!(out, after, "{kept} of {count} with room for {room}");
        }
    }
}

/// The edit is only known at the last chunk of a value, so the transcoder has to keep the chunks
/// before it.
#[test]
fn a_value_in_parts_is_replaced_or_dropped_once_all_of_it_was_seen() {
    let make = |names: &[&str]| {
        let topics: Vec<_> = names
            .iter()
            .map(|name| MetadataResponseTopic { name: Some(name), ..Default::default() })
            .collect();
        MetadataResponse { topics: topics[..].into(), ..Default::default() }.encoded(12)
    };
    let before = make(&["__consumer_offsets", "orders", "internal.a", "_s", "internal.b"]);
    let after = make(&["external.a", "orders", "_s"]);
    for piece in 1..=before.len() {
        let mut name = String::new();
        let edit = |event: &Event<'_, '_>| {
            let Some(chunk) = event.get(MetadataResponseTopic::name) else { return Edit::Keep };
            if chunk.is_first {
                name.clear();
            }
            name.push_str(std::str::from_utf8(chunk.bytes).unwrap());
            match name.as_str() {
                _ if !chunk.is_last() => Edit::Keep,
                "__consumer_offsets" => Edit::Replace(Value::Str("external.a")),
                name if name.starts_with("internal.") => Edit::DropElement,
                _ => Edit::Keep,
            }
        };
        let mut out = vec![0xa5; 1000];
        let (message, len) = (&MetadataResponse::SCHEMA, before.len());
        let mut transcoder =
            Transcoder::with_mode(Mode::Strict, message, 12, len, &mut out).unwrap();
        let mut edit = edit;
        for piece in before.chunks(piece) {
            transcoder.push(piece, &mut edit).unwrap();
        }
        let len = transcoder.finish().unwrap();
        assert_eq!(out[..len], after, "pieces of {piece}");
    }
}

/// An incomplete or malformed message, or one that continues after its end, is an error. It stays one
/// until the end.
#[test]
fn only_a_whole_message_is_copied() {
    let isr = [1, 2];
    let partitions = [MetadataResponsePartition { isr_nodes: (&isr).into(), ..Default::default() }];
    let topics = [MetadataResponseTopic {
        name: Some("t"),
        partitions: (&partitions).into(),
        ..Default::default()
    }];
    let response = MetadataResponse { topics: (&topics).into(), ..Default::default() };
    for version in MetadataResponse::SCHEMA.versions.iter() {
        let body = response.encoded(version);
        let (message, len) = (&MetadataResponse::SCHEMA, body.len());
        let copy = |said: usize, pieces: &[&[u8]]| {
            let mut out = [0xa5; 200];
            let mut transcoder =
                Transcoder::with_mode(Mode::Strict, message, version, said, &mut out).unwrap();
            for piece in pieces {
                if let Err(error) = transcoder.push(piece, |_| Edit::Keep) {
                    assert_eq!(transcoder.push(b"", |_| Edit::Keep), Err(error));
                    assert_eq!(transcoder.finish(), Err(error));
                    return Err(error);
                }
            }
            transcoder.finish()
        };
        for at in 0..=body.len() {
            let (front, end) = body.split_at(at);
            assert_eq!(copy(len, &[front, end, b""]), Ok(body.len()));
            let expected = match at {
                at if at == body.len() => Ok(at),
                at => {
                    let kind = ErrorKind::Truncated { need: (len - at) as u32, remaining: 0 };
                    Err(Error::new(kind, at as u32))
                }
            };
            assert_eq!(copy(len, &[front]), expected, "v{version}, {at} of {len}");
            let typed = MetadataResponse::decode(version, front).map(|_| at);
            assert_eq!(copy(at, &[front]), typed, "v{version}, {at} of {len}");
            // `remaining` counts the bytes after the end of the message.
            let trailing = Error::new(ErrorKind::TrailingBytes { remaining: 4 }, len as u32);
            assert_eq!(copy(len, &[front, &[end, b"more"].concat()]), Err(trailing));
            assert_eq!(copy(len, &[front, end, b"more"]), Err(trailing));
        }
    }
}

/// The first versions of some requests have no fields, so there may be no piece to push.
#[test]
fn a_message_of_no_bytes_is_whole_from_the_beginning() {
    for message in [ApiVersionsRequest::SCHEMA, ListGroupsRequest::SCHEMA] {
        for version in 0..=2 {
            let new =
                |len| Transcoder::with_mode(Mode::Strict, &message, version, len, &mut []).unwrap();
            assert_eq!(new(0).finish(), Ok(0), "v{version}");
            let mut transcoder = new(0);
            transcoder.push(b"", |_| Edit::Keep).unwrap();
            assert!(transcoder.is_done());
            assert_eq!(transcoder.finish(), Ok(0));
            // A message that should have one byte is incomplete.
            assert_eq!(
                new(1).finish(),
                Err(Error::new(ErrorKind::Truncated { need: 1, remaining: 0 }, 0))
            );
        }
        // Later versions have fields.
        let last = message.versions.last.into();
        let missing =
            Transcoder::with_mode(Mode::Strict, &message, last, 0, &mut []).unwrap().finish();
        assert_eq!(missing, Err(Error::new(ErrorKind::Truncated { need: 1, remaining: 0 }, 0)));
    }
}

/// Lenient decoding accepts a tagged field that is out of order. It can be dropped, even at its last
/// chunk.
#[test]
fn an_unknown_tag_out_of_order_can_be_dropped_in_any_pieces() {
    let (version, tags) = (0, [(50, b"fifty"), (30, b"thirt"), (40, b"forty")]);
    let make = |tags: &[(u8, &[u8; 5])]| {
        let mut bytes = Numbers::default().encoded(version);
        *bytes.last_mut().unwrap() = tags.len() as u8;
        tags.iter().for_each(|(tag, data)| {
            bytes.extend([*tag, 5]);
            bytes.extend(*data);
        });
        bytes
    };
    let before = make(&tags);
    let len = before.len();
    let run = |piece: usize, dropped: u32, at_last: bool, out: &mut [u8]| {
        let edit = |event: &Event<'_, '_>| match event.kind {
            EventKind::UnknownTaggedField(tag, chunk)
                if tag == dropped && (if at_last { chunk.is_last() } else { chunk.is_first }) =>
            {
                Edit::Drop
            }
            _ => Edit::Keep,
        };
        let mut transcoder =
            Transcoder::with_mode(Mode::Lenient, &Numbers::SCHEMA, version, len, out).unwrap();
        for piece in before.chunks(piece) {
            transcoder.push(piece, edit)?;
        }
        transcoder.finish()
    };
    for at_last in [false, true] {
        for piece in 1..=before.len() {
            let mut out = [0xa5; 40];
            let written = run(piece, 50, at_last, &mut out).unwrap();
            assert_eq!(out[..written], make(&tags[1..]), "pieces of {piece}");
            // The error is located where the tag would begin.
            for dropped in [40, 99] {
                let error = run(piece, dropped, at_last, &mut out).unwrap_err();
                let kind = ErrorKind::TagOrder { tag: 30 };
                assert_eq!((error.kind, error.offset), (kind, 9), "pieces of {piece}");
            }
        }
    }
}

#[test]
fn an_end_is_kept_or_drops_its_element() {
    let names = ["a", "bb", "c"];
    let make = |names: &[&str], version| {
        let topics: Vec<_> = names
            .iter()
            .map(|name| MetadataResponseTopic { name: Some(name), ..Default::default() })
            .collect();
        MetadataResponse { topics: topics[..].into(), ..Default::default() }.encoded(version)
    };
    for version in MetadataResponse::SCHEMA.versions.iter() {
        for piece in [1, 5, 1000] {
            // Drops the field at its last chunk.
            let mut ends = 0;
            let mut out = vec![0xa5; 1000];
            let (message, bytes) = (&MetadataResponse::SCHEMA, make(&names, version));
            let run = |out: &mut [u8], edit: &mut dyn FnMut(&Event<'_, '_>) -> Edit<'static>| {
                let len = bytes.len();
                let mut transcoder =
                    Transcoder::with_mode(Mode::Strict, message, version, len, out).unwrap();
                for piece in bytes.chunks(piece) {
                    if let Err(error) = transcoder.push(piece, &mut *edit) {
                        assert_eq!(transcoder.push(b"", &mut *edit), Err(error));
                        assert_eq!(transcoder.finish(), Err(error));
                        return Err(error);
                    }
                }
                transcoder.finish()
            };
            let topics = MetadataResponse::topics.id();
            let len = run(&mut out, &mut |event| match event.kind {
                EventKind::StructEnd(of) if of.id() == topics => {
                    ends += 1;
                    if ends == 2 { Edit::DropElement } else { Edit::Keep }
                }
                _ => Edit::Keep,
            });
            assert_eq!(out[..len.unwrap()], make(&["a", "c"], version), "v{version}");
            for wrong in [Edit::Drop, Edit::Null, Edit::Replace(Value::Str("x"))] {
                for is_array in [false, true] {
                    let error = run(&mut out, &mut |event| match event.kind {
                        EventKind::StructEnd(of) if of.id() == topics && !is_array => wrong,
                        EventKind::ArrayEnd(of) if of == topics && is_array => wrong,
                        _ => Edit::Keep,
                    });
                    let error = error.unwrap_err();
                    assert_eq!((error.kind, error.field), (ErrorKind::Structure, topics));
                }
            }
        }
    }
}

/// The number of elements stays right if only some of them are copied unchanged.
#[test]
fn one_of_several_numbers_is_replaced() {
    let request = |types: &[i8]| {
        let acknowledge_types = types.into();
        let batches = [AcknowledgementBatch { acknowledge_types, ..Default::default() }];
        let acknowledgement_batches = (&batches).into();
        let partitions = [AcknowledgePartition { acknowledgement_batches, ..Default::default() }];
        let topics = [AcknowledgeTopic { partitions: (&partitions).into(), ..Default::default() }];
        ShareAcknowledgeRequest { topics: (&topics).into(), ..Default::default() }.encoded(1)
    };
    let before = request(&[1, 2, 3]);
    for (changed, after) in [(1, [4, 2, 3]), (2, [1, 4, 3]), (3, [1, 2, 4])] {
        let mut copy = vec![0xa5; before.len()];
        let message = ShareAcknowledgeRequest::SCHEMA;
        let len = transcode(&message, 1, &before, &mut copy, |event| match event.kind {
            EventKind::I8(_, value) if value == changed => Edit::Replace(4_i8.into()),
            _ => Edit::Keep,
        });
        assert_eq!((len, copy), (Ok(before.len()), request(&after)));
    }
}

trait Encoded {
    fn encoded(&self, version: i16) -> Vec<u8>;
}

impl<'a, B: Message<'a>> Encoded for B {
    fn encoded(&self, version: i16) -> Vec<u8> {
        let mut bytes = vec![0xa5; self.encoded_len(version).unwrap()];
        self.encode(version, &mut bytes).unwrap();
        bytes
    }
}
