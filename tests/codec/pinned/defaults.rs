//! `compose!` warns if it leaves out a field whose default does harm.

use super::mistakes::{library, messages_with};
use kafka_codec::api::{api_versions::*, join_group::*, share_fetch::*, sync_group::*};
use kafka_codec::api::{constants::*, delete_acls::*, describe_acls::*};
use kafka_codec::{Pinned, compose};

/// Compiles statements, and returns the fields about which the compiler warns, in order.
fn warned_fields(body: &str) -> Vec<String> {
    let messages = messages_with(&library(), body);
    assert!(messages.iter().all(|message| message["level"] != "error"), "{messages:#?}");
    let warnings = messages.iter().filter(|message| message["code"]["code"] == "deprecated");
    let advice = warnings
        .map(|warning| warning["message"].as_str().unwrap().split_once(": set `").unwrap().1);
    advice.map(|advice| advice.split_once('`').unwrap().0.to_owned()).collect()
}

#[test]
fn each_field_that_is_left_out_has_its_own_warning() {
    let fields = warned_fields(
        "use kafka_codec::api::{list_offsets::ListOffsetsRequest as Renamed, share_fetch::ShareFetchRequest};
        _ = compose!(ProduceRequest {});
        _ = compose!(ProduceRequest { acks: 0 });
        _ = compose!(Renamed { isolation_level: 1 });
        _ = compose!(FetchTopic { partitions: [compose!(FetchPartition { fetch_offset: 7 })] });
        _ = compose!(ShareFetchRequest { max_records: 500 });",
    );
    assert_eq!(
        fields,
        ["acks", "timeout_ms", "timeout_ms", "replica_id", "partition_max_bytes", "batch_size"]
    );
}

#[test]
fn filters_of_acls_need_a_pattern_type() {
    for name in ["describe_acls::DescribeAclsRequest", "delete_acls::DeleteAclsFilter"] {
        let fields = warned_fields(&format!(
            "_ = compose!(kafka_codec::api::{name} {{
                resource_type_filter: 1, resource_name_filter: None, principal_filter: None, host_filter: None,
                operation: 1, permission_type: 1,
            }});"
        ));
        assert_eq!(fields, ["pattern_type_filter"], "{name}");
    }
}

#[test]
fn named_fields_harmless_defaults_and_own_messages_have_no_warning() {
    let fields = warned_fields(
        "_ = compose!(ProduceRequest { timeout_ms: 0, acks: 0 });
        #[allow(deprecated)]
        let _ = compose!(ProduceRequest {});
        _ = (compose!(FetchRequest {}), compose!(MetadataRequest {}), compose!(ProduceResponse {}));
        _ = compose!(kafka_codec::api::init_producer_id::InitProducerIdRequest { transactional_id: None });
        fn generic<'a, M: kafka_codec::Message<'a>>() { _ = compose!(M {}); }
        mod own {
            use kafka_codec::define::since;
            kafka_codec::message! {
                #[api(0, Request, versions = 0..=0)]
                pub struct ProduceRequest<'a> { pub id: i8 = since(0), pub acks: i16 = since(0) }
            }
        }
        _ = (compose!(own::ProduceRequest {}), compose!(own::ProduceRequest { id: 1 }));",
    );
    assert_eq!(fields, [""; 0]);
}

/// The other listed fields exist in all versions of their structure.
#[test]
fn the_advice_holds_in_versions_that_lack_the_field() {
    macro_rules! encode { ($name:ident $fields:tt) => {
        Pinned::<$name<'_>, 0>::NEWEST.encode(compose!($name $fields), &mut [0; 100]).unwrap()
    } }
    encode!(ApiVersionsRequest {
        client_software_name: "my-device",
        client_software_version: "1.0"
    });
    encode!(JoinGroupRequest {
        session_timeout_ms: 45_000,
        rebalance_timeout_ms: 300_000,
        protocol_type: "consumer"
    });
    encode!(SyncGroupRequest { protocol_type: Some("consumer"), protocol_name: Some("range") });
    encode!(ShareFetchRequest { max_records: 0, batch_size: 0 });

    macro_rules! filter {
        ($name:ident) => {
            compose!($name {
                resource_type_filter: ResourceType::ANY,
                resource_name_filter: None,
                pattern_type_filter: PatternType::LITERAL,
                principal_filter: None,
                host_filter: None,
                operation: AclOperation::ANY,
                permission_type: AclPermissionType::ANY,
            })
        };
    }
    let describe = Pinned::<DescribeAclsRequest<'_>, 0>::NEWEST;
    describe.encode(filter!(DescribeAclsRequest), &mut [0; 100]).unwrap();
    encode!(DeleteAclsRequest { filters: [filter!(DeleteAclsFilter)] });
}
