//! Captures the member and its generation in a Heartbeat request.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::api::heartbeat::*;
use kafka_codec::capture::{Capture, heapless::String};

kafka_codec::capture! {
    struct Member: HeartbeatRequest { generation_id: i32, member_id: String<64> }
}

board::entry!(|body| board::count_sum(|| {
    let member = Member::decode(black_box(3), body).ok()?;
    let mut sum = Sum::default();
    sum.number(member.generation_id);
    sum.bytes(&member.member_id);
    Some(sum)
}));
