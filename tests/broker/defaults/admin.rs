//! The defaults that make an administrator's request fail or do nothing.

use crate::topic::Topic;
use crate::{Kafka, brokers, connect};
use kafka_codec::api::constants::{ConfigResource, ScramMechanism};
use kafka_codec::api::{alter_configs, describe_configs, incremental_alter_configs};
use kafka_codec::record::Record;
use kafka_codec::{Array, ErrorCode, compose};

fn kafka() -> Kafka {
    connect(&brokers()[0])
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn delete_records_needs_an_offset_and_a_timeout() {
    let mut topic = Topic::create("undeleted", &[1, 2], &[]);
    topic.append(&[Record::default(); 2]);
    assert_eq!((topic.delete_records(0, 5_000), topic.start()), (Ok(()), 0));
    assert_eq!((topic.delete_records(1, 0), topic.start()), (Err(ErrorCode::RequestTimedOut), 1));
    assert_eq!((topic.delete_records(2, 5_000), topic.start()), (Ok(()), 2));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_configuration_needs_the_type_of_its_resource() {
    let mut kafka = Topic::create("untyped", &[1], &[]).leader;
    for (resource_type, code) in [(0, ErrorCode::InvalidRequest.code()), (ConfigResource::TOPIC, 0)]
    {
        macro_rules! ask {
            ($api:ident, $request:ident, $resource:ident, $results:ident) => {
                let resources =
                    [compose!($api::$resource { resource_type, resource_name: "untyped" })];
                let response = kafka.call(&compose!($api::$request { resources })).unwrap();
                assert_eq!(response.$results.get(0).unwrap().error_code, code);
            };
        }
        ask!(describe_configs, DescribeConfigsRequest, DescribeConfigsResource, results);
        ask!(alter_configs, AlterConfigsRequest, AlterConfigsResource, responses);
        ask!(
            incremental_alter_configs,
            IncrementalAlterConfigsRequest,
            AlterConfigsResource,
            responses
        );
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn only_null_stands_for_all_partitions() {
    use kafka_codec::api::{describe_log_dirs::*, elect_leaders::*};
    let mut kafka = Topic::create("unlisted", &[1], &[]).leader;
    let all = DescribeLogDirsRequest::default();
    let is_empty = |request: DescribeLogDirsRequest<'_>| {
        kafka.call(&request).unwrap().results.get(0).unwrap().topics.is_empty()
    };
    assert_eq!([without!(all, topics), all].map(is_empty), [true, false]);
    let all = ElectLeadersRequest { topic_partitions: None, ..Default::default() };
    let is_empty = |request: ElectLeadersRequest<'_>| {
        kafka.call(&request).unwrap().replica_election_results.is_empty()
    };
    assert_eq!([without!(all, topic_partitions), all].map(is_empty), [true, false]);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn only_null_stands_for_the_default_quota() {
    use kafka_codec::api::alter_client_quotas::request::*;
    use kafka_codec::api::describe_client_quotas::{ComponentData, DescribeClientQuotasRequest};
    for (name, code) in [(Some(""), ErrorCode::InvalidRequest.code()), (None, 0)] {
        let entity = [compose!(EntityData { entity_type: "user", entity_name: name })];
        let request =
            compose!(AlterClientQuotasRequest { entries: [compose!(EntryData { entity })] });
        assert_eq!(kafka().call(&request).unwrap().entries.get(0).unwrap().error_code, code);
        let components =
            [compose!(ComponentData { entity_type: "user", match_type: 1, r#match: name })];
        assert_eq!(
            kafka().call(&compose!(DescribeClientQuotasRequest { components })).unwrap().error_code,
            code
        );
    }
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_credential_needs_its_mechanism_and_its_iterations() {
    use kafka_codec::api::alter_user_scram_credentials::*;
    let alter = |upsertions: &[ScramCredentialUpsertion<'_>],
                 deletions: &[ScramCredentialDeletion<'_>]| {
        let (upsertions, deletions) = (Array::Items(upsertions), Array::Items(deletions));
        let request =
            AlterUserScramCredentialsRequest { upsertions, deletions, ..Default::default() };
        ErrorCode::check(kafka().call(&request).unwrap().results.get(0).unwrap().error_code)
    };
    let (name, mechanism) = ("temporary", ScramMechanism::SCRAM_SHA_256);
    let new = ScramCredentialUpsertion {
        name,
        mechanism,
        iterations: 4_096,
        salt: b"salt",
        salted_password: &[7; 32],
        ..Default::default()
    };
    assert_eq!(alter(&[without!(new, mechanism)], &[]), Err(ErrorCode::UnsupportedSaslMechanism));
    assert_eq!(alter(&[without!(new, iterations)], &[]), Err(ErrorCode::UnacceptableCredential));
    assert_eq!(alter(&[new], &[]), Ok(()));
    let old = ScramCredentialDeletion { name, mechanism, ..Default::default() };
    assert_eq!(alter(&[], &[without!(old, mechanism)]), Err(ErrorCode::UnsupportedSaslMechanism));
    assert_eq!(alter(&[], &[old]), Ok(()));
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn an_empty_cluster_id_is_that_of_another_cluster() {
    use kafka_codec::api::{add_raft_voter::*, remove_raft_voter::*};
    for cluster_id in [Some(""), None] {
        let codes = [
            kafka().call(&compose!(AddRaftVoterRequest { cluster_id })).unwrap().error_code,
            kafka().call(&compose!(RemoveRaftVoterRequest { cluster_id })).unwrap().error_code,
        ];
        // Without a voter, both requests fail at a later check.
        assert_eq!(
            codes.map(|code| code == ErrorCode::InconsistentClusterId.code()),
            [cluster_id.is_some(); 2]
        );
    }
}
