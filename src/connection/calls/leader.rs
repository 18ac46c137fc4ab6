//! The Metadata requests of the calls, and the search for a leader in the response.

use super::Next;
use crate::api::metadata::*;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{Error, ErrorCode, ErrorKind, Result};
use crate::pinned::Nullable;
use crate::schema::FieldId;
use heapless::{String, Vec};

pin!(METADATA, RESPONSE: 5 of MetadataRequest);

const MAX_HOST_LEN: usize = 255;

/// The broker that leads a partition, from a connection's `find_leader`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Leader {
    /// The id of the broker. Partitions with the same one can share a connection.
    pub node_id: i32,
    /// Its name or IP address. No name in the DNS is longer than this string. An IPv6 address has no brackets.
    pub host: String<255, u8>,
    /// Its port.
    pub port: u16,
    /// The number of the topic's partitions, which is at least 1. Java's producer sends a key to the partition
    /// [`hash_key(key)`](crate::record::hash_key)` % partitions`.
    pub partitions: i32,
    /// The partition that was asked for, or that a key has chosen.
    pub partition: i32,
}

/// Finds a leader in a Metadata response, which lists the brokers before the partitions.
///
/// It keeps only one broker: the leader that the call's first response has named, or else the first. If that is not the leader, the
/// call needs another response.
pub(in crate::connection) struct LeaderSearch {
    partition: i32,
    /// The hash of a key, which chooses the partition if the topic lacks that one.
    key_hash: Option<i32>,
    /// The leader that the call's first response has named.
    named: Option<i32>,
    /// The id of the partition's leader, once the response has named it.
    leader_id: Option<i32>,
    /// The id of the broker that is kept. The next three fields are that broker's.
    node_id: Option<i32>,
    host: Vec<u8, MAX_HOST_LEN, u8>,
    /// The length of the host in the response, which may be more than fits.
    host_len: u32,
    port: i32,
    partitions: i32,
    /// `true` while the fields belong to the broker or partition to keep.
    keeps: bool,
    is_in_host: bool,
}

impl LeaderSearch {
    pub(in crate::connection) const fn new(partition: i32, key_hash: Option<i32>) -> Self {
        Self {
            partition,
            key_hash,
            named: None,
            leader_id: None,
            node_id: None,
            host: Vec::new(),
            host_len: 0,
            port: 0,
            partitions: 0,
            keeps: false,
            is_in_host: false,
        }
    }

    /// Reads the response. The result is `true` if the broker that has been kept is the leader, and `false` if the search
    /// is ready for a second response.
    // Inlined into a program, this would take more flash, since its variables would be far from the stack pointer.
    #[inline(never)]
    pub(in crate::connection) fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<bool>> {
        loop {
            if self.is_in_host {
                // `finish` reports a host that is too long, since it matters only for the leader.
                _ = self.host.extend_from_slice(kafka.take_payload());
            }
            match kafka.next_field()? {
                Next::Field(field) => self.read(field, kafka.calls.scan.value() as i32)?,
                Next::Waiting => return Ok(Progress::Waiting),
                Next::End => break,
            }
        }
        let leader_id = match self.leader_id.take() {
            None => return Err(ErrorCode::UnknownTopicOrPartition.into()),
            Some(..0) => return Err(ErrorCode::LeaderNotAvailable.into()),
            // The first response counts, since a service whose brokers all serve each partition can name another leader each time.
            Some(leader_id) => *self.named.get_or_insert(leader_id),
        };
        Ok(Progress::Done(self.node_id == Some(leader_id)))
    }

    fn read(&mut self, field: FieldId, value: i32) -> Result<()> {
        self.is_in_host = self.keeps && field == MetadataResponseBroker::host;
        if self.is_in_host {
            self.host.clear();
            self.host_len = value as u32;
        } else if field == MetadataResponseBroker::node_id {
            self.keeps = self.node_id.is_none() || self.named == Some(value);
            if self.keeps {
                self.node_id = Some(value);
            }
        } else if field == MetadataResponseBroker::port && self.keeps {
            self.port = value;
        } else if field == MetadataResponseTopic::error_code {
            ErrorCode::check(value as i16)?;
        } else if field == MetadataResponseTopic::partitions {
            self.partitions = value.max(1);
            if let Some(hash) = self.key_hash.take()
                && !(0..value).contains(&self.partition)
            {
                self.partition = (hash as u32 % self.partitions.max(1) as u32) as i32;
            }
        } else if field == MetadataResponsePartition::partition_index {
            self.keeps = value == self.partition;
        } else if field == MetadataResponsePartition::leader_id && self.keeps {
            self.leader_id = Some(value);
        }
        Ok(())
    }

    /// Returns the broker that has been kept.
    pub(in crate::connection) fn finish(self) -> Result<Leader> {
        let Self { node_id, host, host_len, port, partitions, partition, .. } = self;
        let fault = |kind| Error { kind, offset: 0, field: MetadataResponseBroker::host.id() };
        if host_len as usize > MAX_HOST_LEN {
            let bound = MAX_HOST_LEN as u32;
            return Err(fault(ErrorKind::CaptureOverflow { bound, need: host_len }));
        }
        let (Some(node_id), Ok(port)) = (node_id, port.try_into()) else {
            return Err(ErrorCode::LeaderNotAvailable.into());
        };
        let host = String::from_utf8(host).map_err(|_| fault(ErrorKind::InvalidUtf8))?;
        Ok(Leader { node_id, host, port, partitions, partition })
    }
}

impl<const N: usize> BufferedSession<'_, N> {
    /// Adds a Metadata request without topics, whose response has the cluster's id.
    pub(in crate::connection) fn submit_cluster_metadata(&mut self) -> Result<()> {
        let topics: [MetadataRequestTopic<'_>; 0] = [];
        let request = compose!(MetadataRequest {
            topics: Nullable(Some(topics)),
            allow_auto_topic_creation: false
        });
        self.submit_call(METADATA, request, RESPONSE)
    }

    #[inline(never)]
    pub(in crate::connection) fn submit_metadata(&mut self, topic: &str) -> Result<()> {
        let topics = Nullable(Some([compose!(MetadataRequestTopic { name: Some(topic) })]));
        let request = compose!(MetadataRequest { topics, allow_auto_topic_creation: false });
        self.submit_call(METADATA, request, RESPONSE)
    }
}
