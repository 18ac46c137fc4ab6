//! The meaning of fields, which their names tell.

use kafka_codec::schema::{Kind, StructSchema};
use kafka_codec::{FieldId, api};
use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::sync::LazyLock;

/// The meaning of a field for its message.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Meaning {
    /// The name of a topic, which applies to its structure.
    Topic,
    /// Names of topics.
    Topics,
    /// The id of a topic, which applies to its structure.
    TopicId,
    /// The number of a partition, which applies to its structure.
    Partition,
    /// Numbers of partitions.
    Partitions,
    /// An offset in a partition.
    Offset,
    Records,
    /// The offset after the last record that all replicas have.
    HighWatermark,
    /// The offset at which the first open transaction begins.
    StableOffset,
    /// 1 if a consumer waits for the end of transactions.
    Isolation,
    Error,
    ErrorMessage,
    Group,
    Member,
    Instance,
    Generation,
    Reason,
    SessionTimeout,
    RebalanceTimeout,
    Transaction,
    /// The number of acknowledgements that a producer waits for.
    Acks,
    /// `true` for the end of a transaction that is committed.
    Committed,
    /// The members of a group, which only its leader gets.
    Members,
    /// The topics that a consumer wants, in a form of their own.
    Subscription,
    /// The partitions that a consumer gets, in a form of their own.
    Assignment,
    /// The partitions that a member of a KIP-848 group gets, as structures.
    Assigned,
    /// A name that needs no explanation.
    Name,
}

type Meanings = HashMap<FieldId, Meaning, BuildHasherDefault<OfId>>;

/// The hasher of numbers that are hashes already, so only their bits are spread. The hasher of the standard library would
/// take a quarter of the time of reading a capture.
#[derive(Clone, Default)]
pub(super) struct OfId(u64);

impl Hasher for OfId {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u32((*byte).into()));
    }

    fn write_u32(&mut self, id: u32) {
        self.0 = (self.0 ^ u64::from(id)).wrapping_mul(0x9e37_79b9_7f4a_7c15).rotate_left(32);
    }

    fn finish(&self) -> u64 {
        self.0
    }
}

/// Returns the meaning of a field, or `None` if it has none of these.
pub(super) fn of(field: FieldId) -> Option<Meaning> {
    static ALL: LazyLock<Meanings> = LazyLock::new(|| {
        let mut all = Meanings::default();
        api::MESSAGES.iter().for_each(|message| add(message.body, &mut all));
        all
    });
    ALL.get(&field).copied()
}

fn add(of: &'static StructSchema, all: &mut Meanings) {
    for (index, field) in of.fields().iter().enumerate() {
        let index = index as u8;
        let name = of.field_name(index).unwrap_or_default();
        if let Some(meaning) = named(of, name, field.kind(), field.is_array()) {
            all.insert(of.field_id(index), meaning);
        }
        if let Some(child) = of.child(field) {
            add(child, all);
        }
    }
}

fn named(of: &StructSchema, name: &str, kind: Kind, is_array: bool) -> Option<Meaning> {
    if of.has_topics(name) {
        match (kind, is_array) {
            (Kind::Str, false) => return Some(Meaning::Topic),
            (Kind::Str, true) => return Some(Meaning::Topics),
            (Kind::Uuid, false) => return Some(Meaning::TopicId),
            _ => {}
        }
    }
    let of = of.name();
    let is_message = of.ends_with("Request") || of.ends_with("Response");
    Some(match (name, kind, is_array) {
        ("partition" | "partition_index", Kind::I32, false) => Meaning::Partition,
        ("index", Kind::I32, false) if of.starts_with("Partition") => Meaning::Partition,
        ("partitions" | "partition_indexes", Kind::I32, true) => Meaning::Partitions,
        ("fetch_offset" | "base_offset" | "committed_offset" | "offset", Kind::I64, false) => {
            Meaning::Offset
        }
        ("records" | "unaligned_records", Kind::Records, _) => Meaning::Records,
        ("high_watermark", Kind::I64, false) => Meaning::HighWatermark,
        ("last_stable_offset", Kind::I64, false) => Meaning::StableOffset,
        ("isolation_level", Kind::I8, false) => Meaning::Isolation,
        (name, Kind::I16, false) if name.ends_with("error_code") => Meaning::Error,
        ("error_message" | "acknowledge_error_message", ..) => Meaning::ErrorMessage,
        ("group_id" | "groups" | "groups_names", Kind::Str, _) => Meaning::Group,
        ("member_id", ..) if is_message || of == "MemberIdentity" => Meaning::Member,
        ("group_instance_id" | "instance_id", ..) if is_message || of == "MemberIdentity" => {
            Meaning::Instance
        }
        ("generation_id" | "generation_id_or_member_epoch" | "member_epoch", Kind::I32, false)
            if is_message =>
        {
            Meaning::Generation
        }
        ("reason", Kind::Str, false) => Meaning::Reason,
        ("session_timeout_ms", ..) => Meaning::SessionTimeout,
        ("rebalance_timeout_ms", ..) => Meaning::RebalanceTimeout,
        (
            "transactional_id" | "v3_and_below_transactional_id" | "transactional_ids",
            Kind::Str,
            _,
        ) => Meaning::Transaction,
        ("acks", ..) => Meaning::Acks,
        ("committed", Kind::Bool, _) => Meaning::Committed,
        ("members", Kind::Struct, true) if of == "JoinGroupResponse" => Meaning::Members,
        ("metadata", Kind::Bytes, _) if of == "JoinGroupRequestProtocol" => Meaning::Subscription,
        ("assignment", Kind::Bytes, _) if of == "SyncGroupResponse" => Meaning::Assignment,
        ("topic_partitions", Kind::Struct, true) if of == "Assignment" => Meaning::Assigned,
        ("client_software_name" | "client_software_version" | "resource_name", ..) => Meaning::Name,
        ("key" | "coordinator_keys", Kind::Str, _) if of == "FindCoordinatorRequest" => {
            Meaning::Name
        }
        ("mechanism" | "mechanisms", Kind::Str, _) => Meaning::Name,
        _ => return None,
    })
}
