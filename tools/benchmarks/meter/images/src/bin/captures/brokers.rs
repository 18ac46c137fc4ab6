//! Captures the brokers in a Metadata response and skips its topics, as the example in the documentation of `capture!` does.

use board::interface::Sum;
use kafka_codec::api::metadata::*;
use kafka_codec::capture::{TruncatedVec, heapless::String};

kafka_codec::capture! {
    pub struct Cluster: MetadataResponse {
        brokers: TruncatedVec<Node, 4>,
        cluster_id: Option<String<36>>,
    }
    struct Node: MetadataResponseBroker { host: String<64>, port: i32 }
}

impl Cluster {
    pub const VERSION: i16 = 12;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        for node in &self.brokers.kept {
            sum.bytes(&node.host);
            sum.number(node.port);
        }
        self.cluster_id.iter().for_each(|id| sum.bytes(id));
        sum
    }
}
