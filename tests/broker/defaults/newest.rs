//! The defaults that need Kafka 4.4 for its share groups, or its broker with ACLs and delegation tokens.

use crate::topic::{Topic, check, connect_to_coordinator, patiently, wait_until};
use crate::{Kafka, connect, environment};
use kafka_codec::api::constants::*;
use kafka_codec::record::Record;
use kafka_codec::session::sasl::Plain;
use kafka_codec::{ErrorCode, compose};

/// Connects to the listener of that broker without a login if `listener` is 0, or with one if it is 1.
fn strict(listener: usize) -> Kafka {
    connect(environment("KAFKA_CODEC_STRICT").split(' ').nth(listener).unwrap())
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn acls_need_each_of_their_fields() {
    use kafka_codec::api::{create_acls::*, delete_acls::*, describe_acls::*};
    // Each of these returns `None` if the broker closes the connection.
    let create = |acl: AclCreation<'_>| {
        Some(
            strict(0)
                .call(&compose!(CreateAclsRequest { creations: [acl] }))
                .ok()?
                .results
                .get(0)
                .unwrap()
                .error_code,
        )
    };
    let describe =
        |request: DescribeAclsRequest<'_>| Some(strict(0).call(&request).ok()?.resources.len());
    let delete = |filter: DeleteAclsFilter<'_>| {
        let request = compose!(DeleteAclsRequest { filters: [filter] });
        Some(strict(0).call(&request).ok()?.filter_results.get(0).unwrap().matching_acls.len())
    };

    let acl = AclCreation {
        resource_type: ResourceType::TOPIC,
        resource_name: "guarded",
        principal: "User:guard",
        host: "*",
        operation: AclOperation::READ,
        permission_type: AclPermissionType::ALLOW,
        ..Default::default()
    };
    let unknown =
        [without!(acl, resource_type), without!(acl, operation), without!(acl, permission_type)];
    assert_eq!(unknown.map(create), [None; 3]);
    assert_eq!(
        [without!(acl, host), acl].map(create),
        [Some(ErrorCode::InvalidRequest.code()), Some(0)]
    );
    let prefixed = AclCreation { resource_pattern_type: PatternType::PREFIXED, ..acl };
    assert_eq!(create(prefixed), Some(0));

    macro_rules! check_filter {
        ($name:ident, $send:ident, $rest:literal) => {
            let filter = $name {
                resource_type_filter: acl.resource_type,
                resource_name_filter: Some(acl.resource_name),
                pattern_type_filter: PatternType::ANY,
                principal_filter: None,
                host_filter: None,
                operation: acl.operation,
                permission_type: acl.permission_type,
                ..Default::default()
            };
            let unknown = [
                without!(filter, resource_type_filter),
                without!(filter, operation),
                without!(filter, permission_type),
            ];
            assert_eq!(unknown.map($send), [None; 3]);
            let empty = [
                without!(filter, resource_name_filter),
                without!(filter, principal_filter),
                without!(filter, host_filter),
            ];
            assert_eq!(empty.map($send), [Some(0); 3]);
            wait_until(|| $send(without!(filter, pattern_type_filter)) == Some(1));
            wait_until(|| $send(filter) == Some($rest));
        };
    }
    check_filter!(DescribeAclsRequest, describe, 2);
    assert!(describe(DescribeAclsRequest::default()) >= Some(1));
    // The default has deleted only the literal ACL, so the prefixed one is left.
    check_filter!(DeleteAclsFilter, delete, 1);
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn only_null_stands_for_all_owners_of_tokens() {
    use kafka_codec::api::{
        create_delegation_token::*, describe_delegation_token::*, renew_delegation_token::*,
    };
    let mut kafka = strict(1);
    kafka.login(&mut Plain { username: "alice", password: "alice-secret" }).unwrap();
    assert_eq!(kafka.call(&CreateDelegationTokenRequest::default()).unwrap().error_code, 0);
    let all = DescribeDelegationTokenRequest::default();
    wait_until(|| kafka.call(&all).unwrap().tokens.len() == 1);
    let response = kafka.call(&without!(all, owners)).unwrap();
    assert_eq!((response.error_code, response.tokens.len()), (0, 0));

    let token = kafka.call(&all).unwrap().tokens.get(0).unwrap();
    let (hmac, expiry) = (token.hmac.to_vec(), token.expiry_timestamp);
    let renewed =
        kafka.call(&compose!(RenewDelegationTokenRequest { hmac: hmac.as_slice() })).unwrap();
    assert!(renewed.error_code == 0 && renewed.expiry_timestamp_ms >= expiry, "{renewed:?}");
}

#[test]
#[ignore = "needs a broker: tools/conformance/broker"]
fn a_share_group_needs_its_counts() {
    use kafka_codec::api::{
        describe_share_group_offsets::*, share_fetch::*, share_group_heartbeat::*,
    };
    let (group_id, member_id) = ("sharing", "AAAAAAAAAAAAAAAAAAAAAQ");
    let mut topic = Topic::create("shared-out", &[1], &[]);
    let (mut coordinator, mut member_epoch) = (connect_to_coordinator(0, group_id), 0);
    wait_until(|| {
        patiently(|| {
            let subscribed_topic_names = Some(&["shared-out"]);
            let request = compose!(ShareGroupHeartbeatRequest {
                group_id,
                member_id,
                member_epoch,
                subscribed_topic_names
            });
            let response = coordinator.call(&request).unwrap();
            check(response.error_code)?;
            member_epoch = response.member_epoch;
            Ok(response
                .assignment
                .is_some_and(|assignment| !assignment.topic_partitions.is_empty()))
        })
    });

    // Appends a record, and returns the ranges of offsets that a fetch acquires.
    let mut epochs = 0..;
    let mut fetch = |max_records: i32, batch_size: i32| {
        topic.append(&[Record::default()]);
        let request = compose!(ShareFetchRequest {
            group_id: Some(group_id),
            member_id: Some(member_id),
            share_session_epoch: epochs.next().unwrap(),
            max_wait_ms: 500,
            min_bytes: 1,
            max_records,
            batch_size,
            topics: [compose!(FetchTopic {
                topic_id: topic.id,
                partitions: [FetchPartition::default()]
            })],
        });
        let response = topic.leader.call(&request).unwrap();
        assert_eq!(response.error_code, 0);
        let partitions = response.responses.iter().flat_map(|topic| topic.partitions);
        let acquired = partitions.flat_map(|partition| partition.acquired_records);
        acquired.map(|range| range.first_offset..=range.last_offset).collect::<Vec<_>>()
    };
    wait_until(|| !fetch(500, 500).is_empty());
    assert_eq!(fetch(0, 500), []);
    assert!(fetch(500, 0)[0].is_empty());
    assert!(!fetch(500, 500)[0].is_empty());

    let all = DescribeShareGroupOffsetsRequestGroup { group_id, ..Default::default() };
    let counts = [without!(all, topics), all].map(|group| {
        let request = compose!(DescribeShareGroupOffsetsRequest { groups: [group] });
        coordinator.call(&request).unwrap().groups.get(0).unwrap().topics.len()
    });
    assert_eq!(counts, [0, 1]);
}
