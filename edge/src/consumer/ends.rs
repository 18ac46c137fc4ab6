//! Tells whether the program has read its partitions to their ends.
//!
//! Each Fetch response names the end of its partitions. That holds for as long as the client keeps fetching without a failure.

use crate::base::ids::TopicId;
use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::consumer::partition::{AssignedPartition, Offset, Ownership};
use crate::consumer::request::ConsumerRequest;
use crate::consumer::subscription::Choice;
use crate::consumer::{Consumer, OffsetStore};
use crate::context::Context;
use crate::status::problems::Scope;

impl Consumer<'_> {
    /// Returns `true` if the program has taken all records that the chosen partitions of a topic have lately had.
    pub(crate) fn is_caught_up(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let Some(subscription) = self.subscriptions.get(topic) else { return false };
        let count = cx.topics.partition_count(topic);
        let is_read = |known: &AssignedPartition| {
            subscription.is_gone(known.index(), count)
                || known.is_at_end()
                    && known.ownership == Ownership::Owned
                    && !subscription.awaits_swap(known, cx.now())
        };
        self.is_assigned(cx, topic)
            && subscription.is_drained()
            && cx.now() < self.ends_expire_at(cx)
            // The refresh can show further partitions.
            && !cx.topics.expects_refresh(topic)
            && self.partitions.of(topic).all(is_read)
    }

    /// Returns `true` if the partitions of a topic that the consumer has to read have their slots.
    pub(super) fn is_assigned(&self, cx: &Context<'_>, topic: TopicId) -> bool {
        let Some(subscription) = self.subscriptions.get(topic) else { return false };
        let count = cx.topics.partition_count(topic);
        match (self.offset_store, subscription.choice) {
            // A member cannot tell an empty assignment from one that waits for other members.
            (Some(OffsetStore::Group), _) => {
                self.partitions.of(topic).next().is_some()
                    && !cx.problems.contains(Scope::Assign(topic))
            }
            (_, Choice::All) => subscription.partition_count.is_some_and(|known| known >= count),
            _ => subscription.partition_count.is_some(),
        }
    }

    /// Returns `true` if all subscriptions are caught up, and the program has processed their records.
    pub(crate) fn is_settled(&self, cx: &Context<'_>) -> bool {
        let has_place = self.offset_store != Some(OffsetStore::Nowhere);
        self.topics().all(|topic| self.is_caught_up(cx, topic) && !self.has_holds(topic))
            && !(has_place && self.partitions().any(AssignedPartition::has_uncommitted_records))
    }

    /// Stops relying on the ends of the partitions, since the client has stopped fetching.
    pub(crate) fn forget_ends(&mut self) {
        self.partitions.values_mut().for_each(|partition| partition.has_current_end = false);
    }

    /// Stops relying on them if no Fetch request has had a response for long.
    pub(super) fn expire_ends(&mut self, cx: &Context<'_>) {
        if cx.now() >= self.ends_expire_at(cx) {
            self.forget_ends();
        }
    }

    /// Returns the time by which a working client has a response to its next Fetch request, even from another broker.
    pub(super) fn ends_expire_at(&self, cx: &Context<'_>) -> Time {
        let request = self.max_wait() + cx.timing.request_timeout(true);
        self.ends_asked_at + 2 * request + cx.timing.connect_timeout()
    }

    /// Notes that a Fetch request has a response.
    pub(super) fn renew_ends(&mut self, cx: &Context<'_>, request: &ConsumerRequest) {
        if self.ends_asked_at != request.sent_at {
            self.expire_ends(cx);
            self.ends_asked_at = self.ends_asked_at.max(request.sent_at);
        }
    }

    /// Notes the end of the partition that a Fetch response is at.
    pub(super) fn handle_end(&mut self, cx: &Context<'_>, request: &mut ConsumerRequest, end: i64) {
        self.renew_ends(cx, request);
        if let Some(partition) = request.current(&mut self.partitions) {
            request.has_first_end |= partition.end.is_none() || !partition.has_current_end;
            (partition.end, partition.has_current_end) = (Offset::new(end), true);
        }
    }

    /// Notes that a Fetch response has no batches for its current partition, although it had room for some.
    pub(super) fn handle_no_batches(&mut self, cx: &mut Context<'_>, request: &ConsumerRequest) {
        // Compaction can remove all batches before the end.
        if let Some(partition) =
            request.current(&mut self.partitions).filter(|known| !known.is_at_end())
        {
            partition.end = partition.end.and(Offset::new(partition.fetch_offset()));
            cx.wake(Interest::Progress);
        }
    }

    /// Returns `true` if [`is_caught_up`](Self::is_caught_up) waits for the response to a request.
    pub(super) fn seeks_end(&self, request: &ConsumerRequest) -> bool {
        self.partitions().any(|known| request.includes(known) && !known.is_at_end())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::ConnectionId;
    use crate::base::slots::Slot;
    use crate::connection::response::Response;
    use crate::consumer::ConsumerSettings;
    use crate::consumer::reader::Reader;
    use crate::consumer::subscription::Start;
    use kafka_codec::api::fetch::{AbortedTransaction, PartitionData};
    use kafka_codec::record::{BatchBuilder, BatchOptions, ControlType, Record};
    use kafka_codec::{Chunk, ErrorCode, EventKind};

    const ABORTED_PRODUCER: i64 = 7;

    /// A consumer of one partition, at offset 0. The simulated cluster has no transactions.
    struct Rig {
        cx: Context<'static>,
        consumer: Consumer<'static>,
        topic: TopicId,
        reader: Reader,
    }

    impl Rig {
        fn new() -> Self {
            let mut cx = Context::for_test();
            let settings = ConsumerSettings {
                buffer_size: 500,
                max_wait: 0,
                commit_interval: 0,
                max_poll_interval: 0,
                decompressor: Default::default(),
                max_decompressed: 0,
            };
            let mut consumer =
                Consumer::new(settings, vec![Slot::Free].into(), vec![Slot::Free].into());
            let topic = cx.intern_topic(b"commands").unwrap();
            consumer.set_memory(vec![0; 500].into());
            consumer.start(OffsetStore::Nowhere);
            consumer.follow(&mut cx, topic, Start::Oldest).unwrap();
            consumer.assign_topic(&mut cx, topic, 1);
            consumer.partitions.find_mut(topic, 0).unwrap().seek(0);
            cx.topics.end_refresh(topic, 0, false, 0);
            Self { cx, consumer, topic, reader: Reader::new(Some(topic)) }
        }

        /// Takes a Fetch response, and returns `true` if the topic is then caught up.
        fn respond(
            &mut self,
            high_watermark: i64,
            last_stable_offset: i64,
            mut batches: &[u8],
        ) -> bool {
            let Self { cx, consumer, topic, .. } = self;
            let partition = consumer.partitions.find_mut(*topic, 0).unwrap();
            partition.requested_by = Some(ConnectionId::new(0));
            let mut request = ConsumerRequest::new(ConnectionId::new(0), partition, 0);
            for field in [
                EventKind::I32(PartitionData::partition_index, 0),
                EventKind::I64(PartitionData::high_watermark, high_watermark),
                EventKind::I64(PartitionData::last_stable_offset, last_stable_offset),
                EventKind::I64(AbortedTransaction::producer_id, ABORTED_PRODUCER),
                EventKind::I64(AbortedTransaction::first_offset, 0),
            ] {
                consumer.handle_fetch_field(cx, &mut request, &field);
            }
            for is_first in (0..).map(|number| number == 0) {
                let bytes;
                (bytes, batches) =
                    batches.split_at(consumer.poll_room(cx, &mut request).min(batches.len()));
                let chunk = Chunk { bytes, is_first, left: batches.len() as u32 };
                consumer.handle_fetch_field(
                    cx,
                    &mut request,
                    &EventKind::Records(PartitionData::records, chunk),
                );
                if batches.is_empty() {
                    break;
                }
            }
            consumer.handle_response(cx, &mut request, Response::Complete(ErrorCode::None));
            consumer.is_caught_up(cx, *topic)
        }

        fn take(&mut self) -> bool {
            self.consumer.poll(&mut self.cx, &mut self.reader, &mut [0; 100]).is_some()
        }
    }

    /// Returns a batch of a transaction with one record, or its marker.
    fn batch(offset: i64, producer_id: i64, marker: Option<ControlType>) -> Vec<u8> {
        let options = BatchOptions {
            producer_id,
            transactional: true,
            control: marker.is_some(),
            ..Default::default()
        };
        let (mut bytes, key) = (vec![0; 100], marker.map(ControlType::key));
        let mut batch = BatchBuilder::new(&mut bytes, options).unwrap();
        let key = key.as_ref().map(|key| key.as_slice());
        batch.append(&Record { key, value: Some(&[0; 6]), ..Record::default() }).unwrap();
        let len = batch.finish();
        [&offset.to_be_bytes(), &bytes[8..len]].concat()
    }

    #[test]
    fn a_log_that_ends_with_a_commit_marker_is_settled_once_its_record_is_processed() {
        let mut rig = Rig::new();
        assert!(!rig.respond(
            2,
            2,
            &[batch(0, 8, None), batch(1, 8, Some(ControlType::Commit))].concat()
        ));
        assert!(rig.take() && rig.consumer.is_caught_up(&rig.cx, rig.topic));
        assert!(!rig.consumer.is_settled(&rig.cx));
        assert!(!rig.take() && rig.consumer.is_settled(&rig.cx));
    }

    #[test]
    fn an_aborted_transaction_is_caught_up_at_its_marker() {
        let mut rig = Rig::new();
        assert!(!rig.respond(2, 2, &batch(0, ABORTED_PRODUCER, None)));
        assert!(rig.respond(2, 2, &batch(1, ABORTED_PRODUCER, Some(ControlType::Abort))));
        assert!(!rig.take());
    }

    #[test]
    fn the_end_is_the_last_stable_offset_or_else_the_high_watermark() {
        let marker = batch(0, 8, Some(ControlType::Commit));
        assert!(Rig::new().respond(5, 1, &marker));
        assert!(!Rig::new().respond(5, -1, &marker));
        assert!(Rig::new().respond(1, -1, &marker));
    }

    #[test]
    fn a_tail_without_batches_is_caught_up_but_a_truncated_batch_is_not() {
        assert!(Rig::new().respond(5, 5, &[]));
        assert!(!Rig::new().respond(5, 5, &batch(0, 8, None)[..30]));
    }
}
