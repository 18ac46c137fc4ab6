//! Lists leave hidden APIs and forbidden topics out.

use super::*;
use kafka_codec::api::api_versions::{ApiVersion, ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::{ApiKey, Mode};

/// Returns the APIs that a client is told through a buffer of `len` bytes.
fn told(version: i16, len: usize, apis: &[ApiVersion<'_>]) -> Vec<(i16, i16, i16)> {
    let response = ApiVersionsResponse { api_keys: apis.into(), ..Default::default() };
    let request = encode(version, 0, &ApiVersionsRequest::default());
    let outcome = pass(gateway(&mut vec![0; len]), &request, &[encode(version, 0, &response)], 7);
    let body = body_of::<ApiVersionsResponse>(version, &outcome.client);
    let got = ApiVersionsResponse::decode_with_mode(Mode::Strict, version, body).unwrap();
    got.api_keys.iter().map(|api| (api.api_key, api.min_version, api.max_version)).collect()
}

#[test]
fn apis_without_a_version_that_passes_are_left_out() {
    let apis = [(3, 0), (999, 0), (12, 50), (11, 2)]
        .map(|(key, min)| ApiVersion::new(ApiKey(key), min..=99));
    let newest = |key| api::find(ApiKey(key), Role::Request).unwrap().max_negotiated.into();
    for version in [0, 3] {
        assert_eq!(told(version, 1_024, &apis), [(3, 0, newest(3)), (11, 2, newest(11))]);
    }
}

#[test]
fn an_api_that_has_to_stay_gets_a_range_that_is_not_empty() {
    let mut apis = vec![ApiVersion::new(ApiKey::METADATA, 0..=1); 200];
    apis.push(ApiVersion::new(ApiKey(999), 1..=2));
    assert_eq!(told(3, 1_024, &apis)[199..], [(3, 0, 1), (999, -1, -1)]);
}

fn all_topics(version: i16) -> Vec<u8> {
    let topics = if version == 0 { Some(Default::default()) } else { None };
    encode(version, 0, &MetadataRequest { topics, ..Default::default() })
}

#[test]
fn a_list_of_all_topics_is_that_of_a_cluster_without_the_forbidden_ones() {
    // The number of topics shrinks from three bytes to one.
    for (version, count) in [(0, 200), (1, 200), (8, 200), (9, 200), (12, 200), (12, 17_000)] {
        let mut topics = vec![("secret", 3); count];
        let allowed = [("plant.a", 2), ("plant.b", 1), ("plant.c", 3)];
        (topics[0], topics[100], topics[count - 1]) = allowed.into();
        topics[50].1 = 1_000;
        let response = [metadata(version, 0, "", &topics)];
        for chunk in CHUNKS.into_iter().skip(usize::from(count > 200)) {
            let outcome = pass(filtered(&mut [0; 2_048]), &all_topics(version), &response, chunk);
            assert_eq!(outcome.client, metadata(version, 0, "", &allowed));
        }
    }
}

/// Returns the name, the error code, the flag for internal topics and the number of partitions of each topic.
fn described(
    version: i16,
    request: &[u8],
    topics: &[(&str, usize)],
) -> Vec<(String, i16, bool, usize)> {
    let response = metadata(version, 0, "", topics);
    let mut buffer = [0; 2_048];
    let gateway = gateway(&mut buffer).only_topics(&|topic| !topic.starts_with('s'));
    let outcome = pass(gateway, request, &[response], 700);
    let body = body_of::<MetadataResponse>(version, &outcome.client);
    // This allows no trailing zeros, which kafka-go rejects.
    let got = MetadataResponse::decode_with_mode(Mode::Strict, version, body).unwrap();
    let topics = got.topics.iter();
    topics
        .map(|it| (it.name.unwrap().into(), it.error_code, it.is_internal, it.partitions.len()))
        .collect()
}

#[test]
fn forbidden_topics_become_placeholders_wherever_the_buffer_ends() {
    for version in [4, 12] {
        let mut placeholders = 0;
        for (count, len) in (35..75).flat_map(|count| (1..=26).map(move |len| (count, len))) {
            let name = "s".repeat(len);
            let got =
                described(version, &all_topics(version), &[("s", 1), ("a", count), (&name, 2)]);
            assert_eq!(got[0], ("a".into(), 0, false, count));
            assert!(got.len() == 1 || got[1..] == [("-".repeat(len), 0, true, 2)]);
            placeholders += got.len() - 1;
        }
        assert!((1..40 * 26).contains(&placeholders), "the buffer does not end near the topic");
    }
}

#[test]
fn the_name_of_a_placeholder_is_forbidden_whatever_the_program_allows() {
    let run =
        |request: &[u8]| pass(gateway(&mut [0; 1024]).only_topics(&|_| true), request, &[], 7);
    assert_eq!(reason(&run(&produce(9, 0, 1, &["---"], 1))), Some(StopReason::ForbiddenTopic));
    assert_eq!(reason(&run(&metadata_request_for(3, &["-"]))), Some(StopReason::ForbiddenTopic));
    assert_eq!(reason(&run(&produce(9, 0, 1, &["-a-"], 1))), None);

    let request = metadata_request_for(12, &["---", "s"]);
    assert!(!java::topics(&run(&request).broker[4..]).unwrap().is_acting);
    let expected = [("---".into(), 0, true, 0), ("s".into(), 29, false, 0)];
    assert_eq!(described(12, &request, &[("---", 2), ("s", 2)]), expected);
}
