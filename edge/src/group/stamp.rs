//! Ties a committed offset to its topic id.
//!
//! Commits name their topic. So one that is late can reach a topic that was recreated, and would make consumers skip its records.

use crate::cluster::topics::TopicTag;
use crate::context::Context;
use kafka_codec::Chunk;

/// The metadata of a committed offset: the tags of the cluster and the topic, as hexadecimal digits.
///
/// The cluster is part of it since MirrorMaker copies the metadata to another one, where the same records have another topic id.
#[derive(Clone, Copy, Default)]
pub(super) struct Stamp(u64);

impl Stamp {
    pub(super) const LEN: usize = 16;

    /// Returns `None` if the topic has no id.
    pub(super) fn new(cx: &Context<'_>, topic: TopicTag) -> Option<Self> {
        let bits = cx.cluster.id().pack() << 32 | u64::from(topic.pack());
        (topic != TopicTag::NONE).then_some(Self(bits))
    }

    pub(super) fn text(self) -> [u8; Self::LEN] {
        core::array::from_fn(|index| match (self.0 >> (60 - 4 * index)) as u8 & 0xf {
            digit @ ..10 => b'0' + digit,
            digit => b'a' - 10 + digit,
        })
    }

    /// Takes a chunk of the metadata in a response. That of other clients is no stamp of this cluster.
    pub(super) fn handle_chunk(&mut self, chunk: Chunk<'_>) {
        for byte in chunk.bytes {
            self.0 =
                char::from(*byte).to_digit(16).map_or(0, |digit| self.0 << 4 | u64::from(digit));
        }
    }

    /// Returns the topic, if the offset was committed in this cluster.
    pub(super) fn topic(self, cx: &Context<'_>) -> Option<TopicTag> {
        let topic = TopicTag::unpack(self.0 as u32);
        Self::new(cx, topic).filter(|own| own.0 == self.0).map(|_| topic)
    }
}
