//! The subscriptions, assignments and records in the bytes of a message.

use super::{Gist, Records};
use crate::traffic::units::Size;
use kafka_codec::Message;
use kafka_codec::api::data::consumer_protocol_assignment::ConsumerProtocolAssignment;
use kafka_codec::api::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use kafka_codec::record::{Batch, Batches};
use kafka_codec::stream::Chunk;
use std::collections::HashSet;
use std::fmt;

/// Bytes in a message that could not be read, with their number. They are malformed, or belong to a group whose members are no
/// consumers, such as those of Kafka Connect.
#[derive(Clone, Copy, Debug)]
pub(in crate::traffic) enum Opaque {
    Subscription(usize),
    Assignment(usize),
    Records(usize),
}

impl fmt::Display for Opaque {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (what, len) = match *self {
            Self::Subscription(len) => ("a subscription", len),
            Self::Assignment(len) => ("an assignment", len),
            Self::Records(len) => ("records", len),
        };
        write!(f, "not read: {what} of {}", Size(len as u64))
    }
}

impl Gist {
    /// Adds the topics of a subscription that no earlier one has named.
    pub(super) fn add_subscription(&mut self, chunk: Chunk<'_>) {
        let subscription: Option<ConsumerProtocolSubscription<'_>> =
            self.decode(chunk, Opaque::Subscription);
        let known: HashSet<String> = self.places.topics().map(str::to_owned).collect();
        let topics = subscription.iter().flat_map(|subscription| subscription.topics);
        for topic in topics.filter(|topic| !known.contains(*topic)) {
            self.places.add(topic, None, None);
        }
    }

    /// Adds the partitions of an assignment.
    pub(super) fn add_assignment(&mut self, chunk: Chunk<'_>) {
        self.is_assignment = true;
        let assignment: Option<ConsumerProtocolAssignment<'_>> =
            self.decode(chunk, Opaque::Assignment);
        for topic in assignment.iter().flat_map(|assignment| assignment.assigned_partitions) {
            for partition in topic.partitions {
                self.places.add(topic.topic, Some(partition), None);
            }
        }
    }

    /// Decodes the fields of version 0 in a message that follows its version, or notes that it cannot be read.
    // Later versions only add fields at the end, which a gist does not show. kafka-go states version 1 without its field.
    fn decode<'a, M: Message<'a>>(
        &mut self,
        chunk: Chunk<'a>,
        opaque: fn(usize) -> Opaque,
    ) -> Option<M> {
        let message = match chunk.bytes {
            [] => return None,
            [..0x80, _, body @ ..] => M::decode(0, body).ok(),
            _ => None,
        };
        // If the capture lacks the end, the whole message is reported as incomplete.
        if message.is_none() && chunk.is_last() {
            self.opaque = Some(opaque(chunk.bytes.len()));
        }
        message
    }

    /// Adds batches, and notes if they cannot be read. Returns the offset of the first record.
    pub(super) fn add_records(&mut self, chunk: Chunk<'_>, is_response: bool) -> Option<i64> {
        let Records { count, bytes, compression } = &mut self.records;
        let mut first = None;
        *bytes += chunk.bytes.len() as u64;
        for batch in Batches::new(chunk.bytes) {
            let offset = match batch {
                Ok(Batch::Records(batch)) => {
                    *count += u64::try_from(batch.record_count()).unwrap_or(0);
                    *compression = Some(batch.compression());
                    batch.base_offset()
                }
                Ok(Batch::Legacy(message)) => {
                    *count += 1;
                    *compression = Some(message.compression());
                    message.offset
                }
                // Brokers cut the last batch of a response at its limit, and send it again in the next one.
                Ok(Batch::Incomplete(_)) if is_response || !chunk.is_last() => break,
                _ => {
                    self.opaque = Some(Opaque::Records(chunk.bytes.len()));
                    break;
                }
            };
            first = first.or(Some(offset));
        }
        first
    }
}
