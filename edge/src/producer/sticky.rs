//! Draws the partition for the records of a topic that have no key.

use crate::base::ids::NodeId;
use crate::context::Context;

/// Draws the partition for records without a key from a Metadata response, by reservoir sampling. It prefers those at a
/// broker that the producer needs for another topic.
#[derive(Default)]
pub(crate) struct StickyChoice {
    chosen: Option<(i32, NodeId)>,
    candidates: u32,
    /// `true` if the candidates are at such brokers.
    is_shared: bool,
}

impl StickyChoice {
    pub(crate) fn offer(
        &mut self,
        cx: &mut Context<'_>,
        index: i32,
        leader: NodeId,
        is_shared: bool,
    ) {
        if is_shared && !self.is_shared {
            (self.is_shared, self.candidates) = (true, 0);
        }
        if is_shared == self.is_shared {
            self.candidates += 1;
            if cx.random.below(self.candidates) == 0 {
                self.chosen = Some((index, leader));
            }
        }
    }

    /// Returns the partition and its leader, for a topic with `count` partitions.
    pub(crate) fn chosen(&self, cx: &Context<'_>, count: i32) -> Option<(i32, NodeId)> {
        // All devices would draw the same partition if their seeds were equal.
        self.chosen.filter(|_| cx.random.is_distinct() || count == 1)
    }
}
