//! Records of topics and partitions.

use crate::define::prelude::*;

message! {
    /// Creates a topic. A PartitionRecord follows for each of its partitions.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct TopicRecord<'a> {
        /// Name of the topic.
        pub name: &'a str = since(0).entity(Entity::TopicName),
        /// Id by which other records refer to the topic.
        pub topic_id: Uuid = since(0),
    }
}

message! {
    /// Deletes a topic with its partitions.
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct RemoveTopicRecord<'a> {
        /// Id of the topic.
        pub topic_id: Uuid = since(0),
    }
}

message! {
    /// Creates a partition, or gives its whole state in a snapshot.
    #[message(Data, versions = 0..=2, flexible = 0..)]
    pub struct PartitionRecord<'a> {
        /// Number of the partition; -1 is not valid.
        pub partition_id: i32 = since(0).default(-1),
        /// Id of the topic.
        pub topic_id: Uuid = since(0),
        /// Brokers that store the partition. The first is the preferred leader.
        pub replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
        /// Replicas that are in sync with the leader.
        pub isr: Array<'a, i32> = since(0),
        /// Replicas that a running reassignment takes away.
        pub removing_replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
        /// Replicas that a running reassignment brings in.
        pub adding_replicas: Array<'a, i32> = since(0).entity(Entity::BrokerId),
        /// Broker that leads the partition; -1 for none.
        pub leader: i32 = since(0).default(-1).entity(Entity::BrokerId),
        /// 1 until a leader from outside of the ISR has recovered, and then 0 (KIP-704).
        pub leader_recovery_state: i8 = since(0).tagged(0),
        /// Number that grows with each new leader; -1 if unknown.
        pub leader_epoch: i32 = since(0).default(-1),
        /// Number that grows with each PartitionChangeRecord; -1 if unknown.
        pub partition_epoch: i32 = since(0).default(-1),
        /// For each of `replicas`, the id of its log directory (KIP-858).
        pub directories: Array<'a, Uuid> = since(1),
        /// Replicas outside of the ISR that can lead without losing records (KIP-966); null for none.
        pub eligible_leader_replicas: Option<Array<'a, i32>> =
            since(2).tagged(1).nullable_since(2).default(None).entity(Entity::BrokerId),
        /// Replicas that were eligible until they shut down uncleanly; null for none.
        pub last_known_elr: Option<Array<'a, i32>> =
            since(2).tagged(2).nullable_since(2).default(None).entity(Entity::BrokerId),
    }
}

message! {
    /// Changes a partition. Contains only the fields that change.
    #[message(Data, versions = 0..=2, flexible = 0..)]
    pub struct PartitionChangeRecord<'a> {
        /// Number of the partition; -1 is not valid.
        pub partition_id: i32 = since(0).default(-1),
        /// Id of the topic.
        pub topic_id: Uuid = since(0),
        /// Replicas that are now in sync; null if unchanged.
        pub isr: Option<Array<'a, i32>> = since(0).tagged(0).nullable_since(0).default(None).entity(Entity::BrokerId),
        /// Broker that now leads the partition; -1 for none, -2 if unchanged.
        pub leader: i32 = since(0).tagged(1).default(-2).entity(Entity::BrokerId),
        /// Brokers that now store the partition; null if unchanged.
        pub replicas: Option<Array<'a, i32>> = since(0).tagged(2).nullable_since(0).default(None).entity(Entity::BrokerId),
        /// Replicas that a running reassignment takes away; null if unchanged.
        pub removing_replicas: Option<Array<'a, i32>> =
            since(0).tagged(3).nullable_since(0).default(None).entity(Entity::BrokerId),
        /// Replicas that a running reassignment brings in; null if unchanged.
        pub adding_replicas: Option<Array<'a, i32>> =
            since(0).tagged(4).nullable_since(0).default(None).entity(Entity::BrokerId),
        /// 1 until a leader from outside of the ISR has recovered, and then 0; -1 if unchanged.
        pub leader_recovery_state: i8 = since(0).tagged(5).default(-1),
        /// Replicas outside of the ISR that can lead without losing records; null if unchanged.
        pub eligible_leader_replicas: Option<Array<'a, i32>> =
            since(2).tagged(6).nullable_since(2).default(None).entity(Entity::BrokerId),
        /// Replicas that were eligible until they shut down uncleanly; null if unchanged.
        pub last_known_elr: Option<Array<'a, i32>> =
            since(2).tagged(7).nullable_since(2).default(None).entity(Entity::BrokerId),
        /// For each replica, the id of its log directory; null if unchanged.
        pub directories: Option<Array<'a, Uuid>> =
            since(1).tagged(8).nullable_since(1).default(None),
    }
}

message! {
    /// Empties the lists of eligible leader replicas, as after a change of `min.insync.replicas` (KIP-966).
    #[message(Data, versions = 0..=0, flexible = 0..)]
    pub struct ClearElrRecord<'a> {
        /// Topic whose partitions are affected; empty for every topic.
        pub topic_name: &'a str = since(0).entity(Entity::TopicName),
    }
}
