//! The messages of [`traffic!`] as structs, in a version that is known only at run time.

use super::length;
use crate::case::Case;
use crate::visit::Visit;
use kafka_codec::api::alter_configs::AlterConfigsRequest;
use kafka_codec::api::alter_partition::AlterPartitionRequest;
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::consumer_group_describe::ConsumerGroupDescribeResponse;
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatResponse;
use kafka_codec::api::create_topics::CreateTopicsRequest;
use kafka_codec::api::describe_configs::DescribeConfigsResponse;
use kafka_codec::api::fetch::{FetchRequest, FetchResponse};
use kafka_codec::api::heartbeat::HeartbeatRequest;
use kafka_codec::api::join_group::JoinGroupRequest;
use kafka_codec::api::list_offsets::ListOffsetsResponse;
use kafka_codec::api::offset_commit::OffsetCommitRequest;
use kafka_codec::api::offset_fetch::OffsetFetchResponse;
use kafka_codec::api::produce::{ProduceRequest, ProduceResponse};

pub(super) fn add(all: &mut Vec<Case>) {
    macro_rules! add {
        ($body:ident, $sample:ident, $visit:expr) => {
            super::structs::<$body<'static>>(
                all,
                $sample.name,
                $sample.version,
                $sample.body,
                $visit,
            )
        };
    }
    traffic!(add);
}
