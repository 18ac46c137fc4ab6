//! Pairs of functions that encode the same request: with a pinned version, and field by field without the codec.
//! The size of a function is what its request adds to a program that already encodes others.
#![no_std]
#![no_main]

use core::hint::black_box;
use kafka_codec::api::{fetch::*, heartbeat::*, list_offsets::*, offset_commit::*, produce::*};
use kafka_codec::pinned::{self, Nullable};
use kafka_codec::{Pinned, compose};
use size as _;

/// The values that the compiler does not know.
struct Input<'a> {
    group: &'a str,
    member: &'a str,
    epoch: i32,
    topic: &'a str,
    partition: i32,
    offset: i64,
    offsets: &'a [(i32, i64)],
    build: fn(&mut [u8]) -> usize,
}

fn fetch_pinned(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let partitions = [compose!(FetchPartition {
        partition: input.partition,
        fetch_offset: input.offset,
        partition_max_bytes: 1024
    })];
    let topics = [compose!(FetchTopic { topic: input.topic, partitions })];
    let request =
        compose!(FetchRequest { max_wait_ms: 500, min_bytes: 1, max_bytes: 1024, topics });
    Pinned::<FetchRequest<'_>, 10>::NEWEST.encode(request, buffer).ok()
}

fn fetch_manual(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let mut out = Manual { buffer, len: 0 };
    out.i32(-1).i32(500).i32(1).i32(1024).put(&[1]).i32(0).i32(-1).i32(1).string(input.topic);
    out.i32(1).i32(input.partition).i32(-1).i64(input.offset).i64(-1).i32(1024).i32(0).finish()
}

fn list_offsets_pinned(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let partitions = [compose!(ListOffsetsPartition {
        partition_index: input.partition,
        timestamp: input.offset
    })];
    let topics = [compose!(ListOffsetsTopic { name: input.topic, partitions })];
    let request = compose!(ListOffsetsRequest { replica_id: -1, topics });
    Pinned::<ListOffsetsRequest<'_>, 4>::NEWEST.encode(request, buffer).ok()
}

fn list_offsets_manual(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let mut out = Manual { buffer, len: 0 };
    out.i32(-1).put(&[1]).i32(1).string(input.topic);
    out.i32(1).i32(input.partition).i32(-1).i64(input.offset).finish()
}

fn heartbeat_pinned(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let request = compose!(HeartbeatRequest {
        group_id: input.group,
        generation_id: input.epoch,
        member_id: input.member
    });
    Pinned::<HeartbeatRequest<'_>, 2>::NEWEST.encode(request, buffer).ok()
}

fn heartbeat_manual(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    Manual { buffer, len: 0 }.string(input.group).i32(input.epoch).string(input.member).finish()
}

fn offset_commit_pinned(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let partitions =
        pinned::from_iter(input.offsets.iter().map(|&(partition_index, committed_offset)| {
            compose!(OffsetCommitRequestPartition { partition_index, committed_offset })
        }));
    let request = compose!(OffsetCommitRequest {
        group_id: input.group,
        generation_id_or_member_epoch: input.epoch,
        member_id: input.member,
        topics: [compose!(OffsetCommitRequestTopic { name: input.topic, partitions })],
    });
    Pinned::<OffsetCommitRequest<'_>, 7>::NEWEST.encode(request, buffer).ok()
}

fn offset_commit_manual(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let mut out = Manual { buffer, len: 0 };
    out.string(input.group).i32(input.epoch).string(input.member).i16(-1);
    out.i32(1).string(input.topic).i32(input.offsets.len() as i32);
    for &(partition, offset) in input.offsets {
        out.i32(partition).i64(offset).i32(-1).string("");
    }
    out.finish()
}

fn produce_pinned(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let records = Nullable(Some(pinned::in_place(|room| Ok((input.build)(room)))));
    let partition_data = [compose!(PartitionProduceData { index: input.partition, records })];
    let topic_data = [compose!(TopicProduceData { name: input.topic, partition_data })];
    let request = compose!(ProduceRequest { acks: -1, timeout_ms: 30_000, topic_data });
    Pinned::<ProduceRequest<'_>, 8>::NEWEST.encode(request, buffer).ok()
}

fn produce_manual(input: &Input<'_>, buffer: &mut [u8]) -> Option<usize> {
    let mut out = Manual { buffer, len: 0 };
    out.i16(-1).i16(-1).i32(30_000).i32(1).string(input.topic).i32(1).i32(input.partition);
    let size = (input.build)(out.buffer.get_mut(out.len + 4..)?);
    out.i32(size as i32).len += size;
    out.finish()
}

/// The least that a program needs to write requests without the codec. It checks no limits.
struct Manual<'b> {
    buffer: &'b mut [u8],
    len: usize,
}

impl Manual<'_> {
    #[inline(never)]
    fn put(&mut self, bytes: &[u8]) -> &mut Self {
        if let Some(room) = self.buffer.get_mut(self.len..self.len + bytes.len()) {
            // Not `copy_from_slice`, which links a panic at opt-level "z".
            room.iter_mut().zip(bytes).for_each(|(to, from)| *to = *from);
        }
        self.len += bytes.len();
        self
    }

    fn i16(&mut self, value: i16) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    fn i32(&mut self, value: i32) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    fn i64(&mut self, value: i64) -> &mut Self {
        self.put(&value.to_be_bytes())
    }

    fn string(&mut self, text: &str) -> &mut Self {
        self.i16(text.len() as i16).put(text.as_bytes())
    }

    fn finish(&self) -> Option<usize> {
        (self.len <= self.buffer.len()).then_some(self.len)
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    black_box([fetch_pinned, fetch_manual]);
    black_box([list_offsets_pinned, list_offsets_manual]);
    black_box([heartbeat_pinned, heartbeat_manual]);
    black_box([offset_commit_pinned, offset_commit_manual]);
    black_box([produce_pinned, produce_manual]);
}
