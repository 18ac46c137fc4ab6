//! Captures the member and its generation in a Heartbeat request.

use board::interface::Sum;
use kafka_codec::api::heartbeat::*;
use kafka_codec::capture::heapless::String;

kafka_codec::capture! {
    pub struct Member: HeartbeatRequest { generation_id: i32, member_id: String<64> }
}

impl Member {
    pub const VERSION: i16 = 3;

    #[inline(always)]
    pub fn sum(&self) -> Sum {
        let mut sum = Sum::default();
        sum.number(self.generation_id);
        sum.bytes(&self.member_id);
        sum
    }
}
