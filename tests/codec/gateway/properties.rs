//! Random messages of every API and version pass in random chunks, three at a time. `GATEWAY_ROUNDS` multiplies their number.

use super::link::{self, HOST, Outcome, PORT, frames};
use super::{addresses, frame_of, java, reason};
use fastrand::Rng;
use kafka_codec::api::add_offsets_to_txn::AddOffsetsToTxnRequest;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsResponse};
use kafka_codec::api::describe_configs::DescribeConfigsResource;
use kafka_codec::api::find_coordinator::FindCoordinatorRequest;
use kafka_codec::api::metadata::{MetadataRequest, MetadataResponse, MetadataResponseTopic};
use kafka_codec::api::offset_fetch::{OffsetFetchResponse, OffsetFetchResponseGroup};
use kafka_codec::api::{self, MESSAGES};
use kafka_codec::exchange::{AddressPart, Addresses};
use kafka_codec::gateway::{Gateway, StopReason};
use kafka_codec::schema::{ApiSchema, MessageSchema, Role};
use kafka_codec::{
    ApiKey, Decoder, Edit, EventKind, FieldId, Message, Mode, arbitrary, frame, transcode,
};
use std::sync::Mutex;

const WITH_ADDRESSES: [ApiKey; 7] = [
    ApiKey::PRODUCE,
    ApiKey::FETCH,
    ApiKey::METADATA,
    ApiKey::FIND_COORDINATOR,
    ApiKey::DESCRIBE_CLUSTER,
    ApiKey::SHARE_FETCH,
    ApiKey::SHARE_ACKNOWLEDGE,
];

/// Each host that `Addresses` finds begins with this, which no other random value contains.
const REAL: &str = "REAL";

/// The predicates of a filter for topics and for ids.
type Rules<'a> = [&'a (dyn Fn(&str) -> bool + Sync); 2];

/// Three requests of one API and version, and their responses.
struct Trial {
    api: ApiSchema,
    version: i16,
    requests: Vec<Vec<u8>>,
    responses: Vec<Vec<u8>>,
    random: Rng,
}

/// Calls `check` with trials of every API and version that passes, and more often for responses with addresses. A test that fails
/// prints the seed of its trial.
fn for_each_trial(mut check: impl FnMut(Trial)) {
    struct Report(ApiKey, i16, u64);
    impl Drop for Report {
        fn drop(&mut self) {
            if std::thread::panicking() {
                eprintln!("{} v{}, seed {}", self.0, self.1, self.2);
            }
        }
    }
    let rounds = std::env::var("GATEWAY_ROUNDS").map_or(1, |rounds| rounds.parse().unwrap());
    for schema in MESSAGES.iter().filter(|schema| schema.role == Role::Request) {
        let (key, api) = (schema.api_key, api::find_api(schema.api_key).unwrap());
        for version in super::negotiated(schema)
            .filter(|version| (key, *version) != (ApiKey::SASL_HANDSHAKE, 0))
        {
            for round in 0..rounds * if WITH_ADDRESSES.contains(&key) { 12 } else { 3 } {
                let seed = round << 16 | (key.0 as u64) << 8 | version as u64;
                let _report = Report(key, version, seed);
                check(Trial::new(api, version, Rng::with_seed(seed)));
            }
        }
    }
}

impl Trial {
    fn new(api: ApiSchema, version: i16, mut random: Rng) -> Self {
        let (mut requests, mut responses) = (Vec::new(), Vec::new());
        for id in 0..3 {
            let request =
                frame_of(api.request, version, id, &body(api.request, version, &mut random));
            let is_answered = java::topics(&request[4..]).unwrap().is_answered;
            let response =
                frame_of(api.response, version, id, &body(api.response, version, &mut random));
            responses.push(if is_answered { response } else { Vec::new() });
            requests.push(request);
        }
        Self { api, version, requests, responses, random }
    }

    fn run(&mut self, rules: Option<Rules<'_>>) -> Outcome {
        // A random name has up to 520 bytes, and only the filter keeps one from a request.
        let least = if rules.is_some() { 2_100 } else { 1_024 };
        let mut buffer = vec![0xa5; self.random.usize(least..=4_096)];
        let mut gateway = Gateway::<2>::new(api::find_api, HOST, &mut buffer);
        if let Some([topics, ids]) = rules {
            gateway = gateway.only_topics(topics).only_ids(ids).allow_topic_maintenance();
        }
        let most = [3, 40, 5_000][self.random.usize(..3)];
        let chunk = || self.random.usize(1..=most);
        link::run(&mut gateway, &self.requests.concat(), &self.responses, chunk, |_| Ok(None))
    }

    /// Checks each response that the client has got against the broker's.
    fn check_responses(&self, outcome: &Outcome, is_filtered: bool) {
        assert!(!outcome.client.windows(REAL.len()).any(|bytes| bytes == REAL.as_bytes()));
        assert!(outcome.routed.iter().all(|(_, host, _)| host.starts_with(REAL)));
        let sent = self.responses.concat();
        let (sent, got) = (frames(&sent), frames(&outcome.client));
        assert!(outcome.stop.is_some() || got.len() == sent.len());
        for (sent, got) in sent.into_iter().zip(got) {
            let id = usize::from(sent[3]);
            if self.api.request.api_key == ApiKey::API_VERSIONS {
                self.check_versions(sent, got, is_filtered);
                continue;
            } else if is_filtered && self.asks_for_all_topics(&self.requests[id]) {
                self.check_list(sent, got);
                continue;
            } else if is_filtered && self.api.request.api_key == ApiKey::OFFSET_FETCH {
                self.check_offsets(sent, got);
                continue;
            }
            assert_eq!(sent[..4], got[..4]);
            let values = |frame, is_original| {
                let body =
                    frame::decode_response(self.api.response, self.version, frame).unwrap().body;
                if is_original && is_filtered {
                    let body = self.filter_by_ids(&self.requests[id], body);
                    return values(self.api.response, self.version, &body, true, true);
                }
                values(self.api.response, self.version, body, is_original, is_filtered)
            };
            assert_eq!(values(got, false), values(sent, true));
        }
    }

    /// Returns the body of a response with Kafka's errors for the forbidden ids of its request.
    fn filter_by_ids(&self, request: &[u8], body: &[u8]) -> Vec<u8> {
        if ![ApiKey::FIND_COORDINATOR, ApiKey::ADD_OFFSETS_TO_TXN]
            .contains(&self.api.request.api_key)
        {
            return body.to_vec();
        }
        let ids = java::topics(&request[4..]).unwrap().ids;
        let mut is_forbidden = ids.last().is_some_and(|id| !allows_id(id));
        let request = frame::decode_request_with(&request[4..], api::find_api).unwrap();
        let key_type = request.decode::<FindCoordinatorRequest>().map_or(0, |it| it.key_type);
        let code: i16 = if key_type == 1 { 53 } else { 30 };
        let mut copy = vec![0; body.len()];
        let len = transcode(self.api.response, self.version, body, &mut copy, |event| {
            match (event.name(), event.kind) {
                ("key", EventKind::Str(_, key)) => is_forbidden = !allows_id(key.as_str().unwrap()),
                ("error_code", _) if is_forbidden => return Edit::Replace(code.into()),
                ("error_message", _) if is_forbidden && self.version < 4 => {
                    return Edit::Null;
                }
                _ => {}
            }
            Edit::Keep
        });
        copy[..len.unwrap()].to_vec()
    }

    fn decode<'a, M: Message<'a>>(&self, frame: &'a [u8]) -> M {
        let body = frame::decode_response(self.api.response, self.version, frame).unwrap().body;
        let is_flexible = self.api.response.is_flexible(self.version);
        let mode = if is_flexible { Mode::Strict } else { Mode::Lenient };
        M::decode_with_mode(mode, self.version, body).unwrap()
    }

    fn asks_for_all_topics(&self, request: &[u8]) -> bool {
        let request = frame::decode_request_with(&request[4..], api::find_api)
            .unwrap()
            .decode::<MetadataRequest>();
        request.is_ok_and(|request| request.topics.is_none_or(|topics| topics.is_empty()))
    }

    /// Checks that the client gets each API with the versions that pass, and no other that it could use.
    fn check_versions(&self, sent: &[u8], got: &[u8], is_filtered: bool) {
        let [sent, got] = [sent, got].map(|frame| self.decode::<ApiVersionsResponse>(frame));
        let passing = addresses::versions(match is_filtered {
            true => super::filtered(vec![0; 4_096].leak()).allow_topic_maintenance(),
            false => super::gateway(vec![0; 4_096].leak()),
        });
        let expected = sent.api_keys.iter().filter_map(|api| {
            let (_, newest) = passing.iter().find(|(key, _)| key.0 == api.api_key)?;
            let max_version = api.max_version.min(*newest);
            (api.min_version <= *newest).then_some(ApiVersion { max_version, ..api })
        });
        let is_usable = |api: &ApiVersion| api.min_version != -1 || api.max_version > -1;
        assert!(got.api_keys.iter().filter(is_usable).eq(expected.filter(is_usable)));
        assert_eq!(ApiVersionsResponse { api_keys: sent.api_keys, ..got }, sent);
    }

    /// Checks that the client gets the offsets of all allowed topics, and besides them only placeholders without partitions.
    fn check_offsets(&self, sent: &[u8], got: &[u8]) {
        assert_eq!(sent[..4], got[..4]);
        let [sent, got] = [sent, got].map(|frame| self.decode::<OffsetFetchResponse>(frame));
        let is_real = |name, partitions| !java::is_placeholder(name) || partitions > 0;
        let is_kept = |name| allows(name) && !java::is_placeholder(name);
        let real = got.topics.iter().filter(|it| is_real(it.name, it.partitions.len()));
        assert!(real.eq(sent.topics.iter().filter(|it| is_kept(it.name))));
        assert_eq!(got.groups.len(), sent.groups.len());
        for (got, sent) in got.groups.iter().zip(sent.groups.iter()) {
            let real = got.topics.iter().filter(|it| is_real(it.name, it.partitions.len()));
            assert!(real.eq(sent.topics.iter().filter(|it| is_kept(it.name))));
            assert_eq!(OffsetFetchResponseGroup { topics: sent.topics, ..got }, sent);
        }
        assert_eq!(
            (got.throttle_time_ms, got.error_code),
            (sent.throttle_time_ms, sent.error_code)
        );
    }

    /// Checks that a list has all allowed topics, and besides them only placeholders.
    fn check_list(&self, sent: &[u8], got: &[u8]) {
        let [sent, got] = [sent, got].map(|frame| self.decode::<MetadataResponse>(frame));
        let expected = sent.topics.iter().filter(|topic| topic.name.is_none_or(allows));
        let is_real = |topic: &MetadataResponseTopic| !topic.name.is_some_and(java::is_placeholder);
        assert!(got.topics.iter().filter(is_real).eq(expected.filter(is_real)));
        let ids = |response: &MetadataResponse| {
            Vec::from_iter(response.brokers.iter().map(|broker| broker.node_id))
        };
        assert_eq!(
            (ids(&got), got.cluster_id, got.error_code),
            (ids(&sent), sent.cluster_id, sent.error_code)
        );
    }
}

/// Returns a random body. Two of three have no unknown tagged fields, which the filter refuses.
fn body(schema: &MessageSchema, version: i16, random: &mut Rng) -> Vec<u8> {
    let choices: Vec<u8> = (0..random.usize(..1_500)).map(|_| random.u8(..)).collect();
    let (mut body, mut copy) = (vec![0; 1 << 16], vec![0; 1 << 17]);
    let len = arbitrary::body(schema, version, &choices, &mut body).unwrap();
    let (mut addresses, has_tags) = (Addresses::new(), random.usize(..3) == 0);
    let host = format!("{REAL}{}", "h".repeat(250));
    let len = transcode(schema, version, &body[..len], &mut copy, |event| {
        match (addresses.find(event), event.kind) {
            (Some((_, AddressPart::Host)), _) => {
                Edit::Replace(host[..[4, 5, 20, 200][random.usize(..4)]].into())
            }
            (_, EventKind::UnknownTaggedField(..)) if !has_tags => Edit::Drop,
            // Random keys and types would hardly ever pass.
            (_, EventKind::I16(ApiVersion::api_key, _)) => {
                Edit::Replace(random.i16(-1..100).into())
            }
            (_, EventKind::I8(DescribeConfigsResource::resource_type, _))
                if random.usize(..4) > 0 =>
            {
                Edit::Replace(2_i8.into())
            }
            (_, EventKind::I8(FindCoordinatorRequest::key_type, _)) if random.usize(..8) > 0 => {
                Edit::Replace(random.i8(0..=1).into())
            }
            // This error would announce a body in version 0.
            (_, EventKind::I16(_, 35)) if schema.api_key == ApiKey::API_VERSIONS => {
                Edit::Replace(0_i16.into())
            }
            _ => Edit::Keep,
        }
    });
    copy[..len.unwrap()].to_vec()
}

/// Returns the events of a response without its padding. For the original, returns those that the client should get.
fn values(
    schema: &MessageSchema,
    version: i16,
    mut body: &[u8],
    is_original: bool,
    is_filtered: bool,
) -> Vec<(FieldId, String)> {
    // Only versions without tagged fields may have trailing bytes.
    let mode = if schema.is_flexible(version) { Mode::Strict } else { Mode::Lenient };
    let mut decoder = Decoder::with_mode(mode, schema, version, body.len()).unwrap();
    let (mut values, mut addresses) = (Vec::<(FieldId, String)>::new(), Addresses::new());
    let (mut is_forbidden, mut is_endpoints) = (false, false);
    let can_be_padded = WITH_ADDRESSES.contains(&schema.api_key);
    while let Some(event) = decoder.next(&mut body).unwrap() {
        if event.level() == 0 {
            is_endpoints = can_be_padded && event.name() == "node_endpoints";
        }
        let is_partitions = event.field_at(0) == Some(MetadataResponse::topics.id())
            && event.field_at(1) == Some(MetadataResponseTopic::partitions.id());
        let value = match (addresses.find(&event), event.kind) {
            (_, kind) if is_endpoints => {
                assert!(
                    is_original || matches!(kind, EventKind::Array(_, 0) | EventKind::ArrayEnd(_))
                );
                continue;
            }
            _ if is_partitions && is_forbidden => continue,
            (Some((_, AddressPart::Host)), _) if is_original => format!("string {HOST:?}"),
            (Some((_, AddressPart::Port)), _) if is_original => format!("int32 {PORT}"),
            (_, EventKind::TaggedFields(_)) if can_be_padded && event.level() == 0 => continue,
            (
                _,
                EventKind::UnknownTaggedField(0x1f_ffff | 0xfff_ffff, zeros)
                | EventKind::Trailing(zeros),
            ) => {
                assert!(can_be_padded && zeros.bytes.iter().all(|byte| *byte == 0));
                continue;
            }
            (_, kind) => format!("{kind:#}"),
        };
        if is_filtered && event.field() == MetadataResponseTopic::name {
            is_forbidden = event
                .get(MetadataResponseTopic::name)
                .is_some_and(|name| !allows(name.as_str().unwrap()));
            if is_forbidden && is_original {
                values.last_mut().unwrap().1 = "int16 29".into();
            }
        }
        values.push((event.field(), value));
    }
    values
}

fn allows(topic: &str) -> bool {
    topic.len() % 16 != 3
}

fn allows_id(id: &str) -> bool {
    id.len() % 8 != 2
}

#[test]
fn only_addresses_and_versions_change() {
    let (mut addresses, mut padded) = (0, 0);
    for_each_trial(|mut trial| {
        let outcome = trial.run(None);
        assert_eq!(outcome.stop, None);
        assert_eq!(outcome.broker, trial.requests.concat());
        trial.check_responses(&outcome, false);
        addresses += outcome.routed.len();
        padded += usize::from(outcome.client.windows(3).any(|tag| tag == b"\xff\xff\x7f"));
    });
    assert!(addresses > 1_000 && padded > 100, "{addresses} addresses, {padded} padded");
}

#[test]
fn no_request_with_a_forbidden_topic_or_id_arrives_whole() {
    let (mut passed, mut forbidden, mut forbidden_ids) = (0, 0, 0);
    for_each_trial(|mut trial| {
        let outcome = trial.run(Some([&allows, &allows_id]));
        let arrived = frames(&outcome.broker);
        for (request, sent) in arrived.iter().zip(&trial.requests) {
            let topics = java::topics(request).unwrap();
            assert!(!topics.break_filter(allows), "{topics:?}");
            assert!(!topics.break_id_filter(allows_id), "{topics:?}");
            // Only the flag that creates topics, or the epoch before a forbidden group, can differ.
            let changed = request.iter().zip(&sent[4..]).filter(|(new, old)| new != old).count();
            let original = java::topics(&sent[4..]).unwrap();
            let mut expected = usize::from(original.break_filter(allows));
            if original.break_id_filter(allows_id) {
                let frame = frame::decode_request_with(&sent[4..], api::find_api).unwrap();
                let epoch = frame.decode::<AddOffsetsToTxnRequest>().unwrap().producer_epoch;
                expected += epoch.to_be_bytes().iter().filter(|byte| **byte != 0xff).count();
            }
            assert_eq!((request.len() + 4, changed), (sent.len(), expected));
            passed += topics.names.len();
        }
        trial.check_responses(&outcome, true);
        let Some(stop) = outcome.stop else { return assert_eq!(arrived.len(), 3) };
        match (stop.reason, stop.role) {
            (StopReason::ForbiddenTopic | StopReason::ForbiddenResource(_), Role::Request) => {
                assert!(
                    java::topics(&trial.requests[arrived.len()][4..]).unwrap().break_filter(allows)
                );
                forbidden += 1;
            }
            (StopReason::ForbiddenId, Role::Request) => {
                let topics = java::topics(&trial.requests[arrived.len()][4..]).unwrap();
                assert!(topics.break_id_filter(allows_id));
                forbidden_ids += 1;
            }
            (StopReason::ForbiddenTopic, _) => assert_eq!(stop.api_key, ApiKey::FETCH),
            (StopReason::UnsupportedApi | StopReason::UnsupportedVersion, _) => {
                assert!(arrived.is_empty())
            }
            (reason, _) => assert!(matches!(reason, StopReason::UnknownTag(1_000..)), "{stop}"),
        }
    });
    assert!(
        passed > 1_000 && forbidden > 100,
        "{passed} topics passed, {forbidden} were forbidden"
    );
    assert!(forbidden_ids > 30, "{forbidden_ids} ids were forbidden");
}

#[test]
fn in_damaged_requests_the_filter_sees_the_topics_and_ids_that_java_reads() {
    let (mut passed, mut malformed) = (0, 0);
    for_each_trial(|mut trial| {
        let Trial { requests, responses, random, .. } = &mut trial;
        requests.truncate(1);
        responses.clear();
        for _ in 0..random.usize(1..3) {
            let at = random.usize(12..requests[0].len().max(13)).min(requests[0].len() - 1);
            requests[0][at] = [0, 1, 2, 0x7f, 0x80, 0xff, random.u8(..)][random.usize(..7)];
        }
        let (seen, seen_ids) = (Mutex::new(Vec::new()), Mutex::new(Vec::new()));
        let note = |list: &Mutex<Vec<String>>, name: &str| {
            list.lock().unwrap().push(name.to_owned());
            true
        };
        let outcome = trial.run(Some([&|topic| note(&seen, topic), &|id| note(&seen_ids, id)]));
        malformed += usize::from(matches!(reason(&outcome), Some(StopReason::Malformed(_))));
        let arrived = frames(&outcome.broker);
        assert_eq!(arrived.is_empty(), outcome.stop.is_some());
        let Some(topics) = arrived.first().map(|request| java::topics(request).unwrap()) else {
            return;
        };
        assert!(!topics.has_other_key);
        assert_eq!(topics.ids, seen_ids.into_inner().unwrap());
        if topics.is_acting {
            assert!(!topics.has_other_resource);
            assert_eq!(topics.names, seen.into_inner().unwrap());
            passed += topics.names.len();
        }
    });
    assert!(passed > 300 && malformed > 100, "{passed} topics passed, {malformed} were malformed");
}

#[test]
fn a_damaged_response_passes_whole_or_stops_the_gateway() {
    let mut stops = 0;
    for_each_trial(|mut trial| {
        let Trial { requests, responses, random, .. } = &mut trial;
        requests.truncate(1);
        if responses[0].len() <= 4 {
            return;
        }
        let at = random.usize(4..responses[0].len());
        responses[0][at] = random.u8(..);
        let outcome = trial.run(None);
        assert_eq!(frames(&outcome.client).is_empty(), outcome.stop.is_some());
        stops += usize::from(outcome.stop.is_some());
    });
    assert!(stops > 100, "{stops}");
}
