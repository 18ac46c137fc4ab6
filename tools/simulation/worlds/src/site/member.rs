//! A second member of the group, which joins and then stays silent until its session expires.
//!
//! So the group rebalances twice, and the device gets all partitions back with the offsets that it has committed.

use crate::site::Site;
use crate::trace::trace;
use crate::world::firmware::GROUP;
use kafka_codec::api::consumer_group_heartbeat::ConsumerGroupHeartbeatRequest;
use kafka_codec::api::data::consumer_protocol_subscription::ConsumerProtocolSubscription;
use kafka_codec::api::join_group::{JoinGroupRequest, JoinGroupRequestProtocol};
use kafka_codec::frame::RequestHeader;
use kafka_codec::{ApiKey, Array, Message, frame};
use std::io::Write;

/// The last version of JoinGroup in which a member needs no second request for its id.
const JOIN_VERSION: i16 = 3;

/// The member's session and rebalance timeouts.
const TIMEOUT_MS: i32 = 20_000;

/// An upper bound for the size of a request, which names up to eight topics.
const MAX_REQUEST: usize = 4_096;

impl Site<'_> {
    /// Lets the member join with the protocol that the device uses, if the device has chosen one yet.
    pub(super) fn add_member(&mut self) {
        let consumed = self.world.topics.iter().filter(|topic| topic.is_consumed);
        let names: Vec<_> = consumed.map(|topic| topic.name.as_str()).collect();
        let id = self.dice.pad(String::new(), 8);
        if self.cluster.requests(ApiKey::JOIN_GROUP) > 0 {
            self.join_classic(&id, Array::from(&names[..]));
        } else if self.cluster.requests(ApiKey::CONSUMER_GROUP_HEARTBEAT) > 0 {
            let request = ConsumerGroupHeartbeatRequest {
                group_id: GROUP,
                member_id: &id,
                rebalance_timeout_ms: TIMEOUT_MS,
                subscribed_topic_names: Some(Array::from(&names[..])),
                topic_partitions: Some(Array::default()),
                ..Default::default()
            };
            self.send_to_coordinator(&id, 0, &request);
        }
    }

    fn join_classic(&self, id: &str, topics: Array<'_, &str>) {
        // The first two bytes are the version, which is 0.
        let mut metadata = [0; MAX_REQUEST];
        let subscription = ConsumerProtocolSubscription { topics, ..Default::default() };
        let len = 2 + subscription.encode(0, &mut metadata[2..]).expect("it has room");
        let protocols = [JoinGroupRequestProtocol {
            name: "range",
            metadata: &metadata[..len],
            ..Default::default()
        }];
        let request = JoinGroupRequest {
            group_id: GROUP,
            session_timeout_ms: TIMEOUT_MS,
            rebalance_timeout_ms: TIMEOUT_MS,
            protocol_type: "consumer",
            protocols: Array::from(&protocols),
            ..Default::default()
        };
        self.send_to_coordinator(id, JOIN_VERSION, &request);
    }

    /// Sends a request to the broker with the lowest id, which is the coordinator unless it is down, and closes the connection.
    fn send_to_coordinator<'a, R: Message<'a>>(&self, id: &str, version: i16, request: &R) {
        let header = RequestHeader::of(&R::SCHEMA, version, 0, Some(id));
        let mut buffer = [0; MAX_REQUEST];
        let bytes = frame::encode_request(&header, request, &mut buffer).expect("it has room");
        let (_, address) = &self.cluster.brokers()[0];
        let sent = self.cluster.try_connect(address).and_then(|mut stream| stream.write_all(bytes));
        trace!("world", "the member {id} joins the group: {sent:?}");
    }
}
