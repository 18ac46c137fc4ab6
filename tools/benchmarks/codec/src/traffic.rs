//! Messages in the shapes of real traffic: deep and flat, in flexible and in old versions, with empty arrays, long
//! strings, and known and unknown tags.
//!
//! [`traffic!`](crate::traffic!) lists them once for all codecs. To add a message, write a function that returns its
//! samples, add an entry to that list, and import its type where a codec uses the list.

pub mod admin;
pub mod data;
pub mod groups;

use crate::samples::{self, leak, text};
use kafka_codec::{Array, Uuid};

/// A message in one version and shape.
pub struct Sample<B> {
    /// The name in cases, such as `alter-partition`.
    pub name: &'static str,
    /// The version in which it is measured.
    pub version: i16,
    /// The message, as values of this codec.
    pub body: B,
}

/// Calls the macro `$add` for each [`Sample`], with the name of its type, the sample, and a closure that sums the fields.
///
/// The caller imports the types of its codec under Kafka's names, and has a function `length` for records. Unknown tags
/// are decoded and encoded but not summed, since each codec stores them differently.
#[macro_export]
macro_rules! traffic {
    (@ $add:ident; $($body:ident = $module:ident::$samples:ident $fields:tt)*) => { $(
        for sample in $crate::traffic::$module::$samples() {
            $add!($body, sample, |body| {
                let mut sum = $crate::visit::Sum::default();
                $crate::visit_field!(sum, body, $fields);
                sum.0
            });
        }
    )* };
    ($add:ident) => { $crate::traffic! { @ $add;
        ProduceRequest = data::produce_requests {
            transactional_id, acks, timeout_ms,
            topic_data: [{ name, partition_data: [{ index, records: length }] }]
        }
        ProduceResponse = data::produce_responses {
            responses: [{
                name,
                partition_responses: [{
                    index, error_code, base_offset, log_append_time_ms, log_start_offset,
                    record_errors: [{ batch_index, batch_index_error_message }],
                    error_message,
                    current_leader: { leader_id, leader_epoch }
                }]
            }],
            throttle_time_ms,
            node_endpoints: [{ node_id, host, port, rack }]
        }
        FetchRequest = data::fetch_requests {
            cluster_id, replica_id,
            replica_state: { replica_id, replica_epoch },
            max_wait_ms, min_bytes, max_bytes, isolation_level, session_id, session_epoch,
            topics: [{
                topic, topic_id,
                partitions: [{
                    partition, current_leader_epoch, fetch_offset, last_fetched_epoch, log_start_offset,
                    partition_max_bytes, replica_directory_id
                }]
            }],
            forgotten_topics_data: [{ topic, topic_id, partitions: [_] }],
            rack_id
        }
        FetchResponse = data::fetch_responses {
            throttle_time_ms, error_code, session_id,
            responses: [{
                topic, topic_id,
                partitions: [{
                    partition_index, error_code, high_watermark, last_stable_offset, log_start_offset,
                    diverging_epoch: { epoch, end_offset },
                    current_leader: { leader_id, leader_epoch },
                    snapshot_id: { end_offset, epoch },
                    aborted_transactions: (nullable [{ producer_id, first_offset }]),
                    preferred_read_replica,
                    records: length
                }]
            }],
            node_endpoints: [{ node_id, host, port, rack }]
        }
        ListOffsetsResponse = data::list_offsets_responses {
            throttle_time_ms,
            topics: [{ name, partitions: [{ partition_index, error_code, timestamp, offset, leader_epoch }] }]
        }
        OffsetCommitRequest = groups::offset_commit_requests {
            group_id, generation_id_or_member_epoch, member_id, group_instance_id, retention_time_ms,
            topics: [{
                name,
                partitions: [{ partition_index, committed_offset, committed_leader_epoch, committed_metadata }]
            }]
        }
        OffsetFetchResponse = groups::offset_fetch_responses {
            throttle_time_ms,
            groups: [{
                group_id,
                topics: [{
                    name,
                    partitions: [{ partition_index, committed_offset, committed_leader_epoch, metadata, error_code }]
                }],
                error_code
            }]
        }
        JoinGroupRequest = groups::join_group_requests {
            group_id, session_timeout_ms, rebalance_timeout_ms, member_id, group_instance_id, protocol_type,
            protocols: [{ name, metadata }]
        }
        HeartbeatRequest = groups::heartbeat_requests { group_id, generation_id, member_id, group_instance_id }
        ConsumerGroupHeartbeatResponse = groups::consumer_heartbeat_responses {
            throttle_time_ms, error_code, error_message, member_id, member_epoch, heartbeat_interval_ms,
            assignment: (nullable { topic_partitions: [{ topic_id, partitions: [_] }] })
        }
        ConsumerGroupDescribeResponse = groups::consumer_describe_responses {
            throttle_time_ms,
            groups: [{
                error_code, error_message, group_id, group_state, group_epoch, assignment_epoch, assignor_name,
                members: [{
                    member_id, instance_id, rack_id, member_epoch, client_id, client_host,
                    subscribed_topic_names: [_],
                    subscribed_topic_regex,
                    assignment: { topic_partitions: [{ topic_id, topic_name, partitions: [_] }] },
                    target_assignment: { topic_partitions: [{ topic_id, topic_name, partitions: [_] }] },
                    member_type
                }],
                authorized_operations
            }]
        }
        ApiVersionsResponse = admin::api_versions_responses {
            error_code,
            api_keys: [{ api_key, min_version, max_version }],
            throttle_time_ms,
            supported_features: [{ name, min_version, max_version }],
            finalized_features_epoch,
            finalized_features: [{ name, max_version_level, min_version_level }],
            zk_migration_ready
        }
        CreateTopicsRequest = admin::create_topics_requests {
            topics: [{
                name, num_partitions, replication_factor,
                assignments: [{ partition_index, broker_ids: [_] }],
                configs: [{ name, value }]
            }],
            timeout_ms, validate_only
        }
        DescribeConfigsResponse = admin::describe_configs_responses {
            throttle_time_ms,
            results: [{
                error_code, error_message, resource_type, resource_name,
                configs: [{
                    name, value, read_only, config_source, is_sensitive,
                    synonyms: [{ name, value, source }],
                    config_type, documentation
                }]
            }]
        }
        AlterConfigsRequest = admin::alter_configs_requests {
            resources: [{ resource_type, resource_name, configs: [{ name, value }] }],
            validate_only
        }
        AlterPartitionRequest = admin::alter_partition_requests {
            broker_id, broker_epoch,
            topics: [{
                topic_id,
                partitions: [{
                    partition_index, leader_epoch,
                    new_isr_with_epochs: [{ broker_id, broker_epoch }],
                    leader_recovery_state, partition_epoch
                }]
            }]
        }
    } };
}

/// Returns the version and the bytes of the sample with this name.
pub(crate) fn encoded(name: &str) -> Option<(i16, Vec<u8>)> {
    macro_rules! find {
        ($body:ident, $sample:ident, $visit:expr) => {
            if $sample.name == name {
                return Some(($sample.version, samples::bytes(&$sample.body, $sample.version)));
            }
        };
    }
    traffic!(find);
    None
}

/// Returns an array of `count` elements, which `element` makes from their indexes.
fn array<T>(count: i32, element: impl FnMut(i32) -> T) -> Array<'static, T> {
    leak((0..count).map(element)).into()
}

fn topic_name(topic: i32) -> &'static str {
    text(format!("telemetry-{topic:04}"))
}

fn topic_id(topic: i32) -> Uuid {
    Uuid(
        0x6a09_e667_f3bc_c908_b2fb_1366_ea95_7d3e_u128
            .wrapping_mul(topic as u128 + 1)
            .to_be_bytes(),
    )
}

/// Returns an offset that differs between partitions.
fn offset(partition: i32) -> i64 {
    4_815_162 + 3_571 * i64::from(partition)
}
