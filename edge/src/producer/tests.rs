//! Cases that a simulated cluster rarely reaches.

use super::identity::ProducerEpoch;
use super::leaders::StickyChoice;
use super::record::{Record, Target};
use super::*;
use crate::base::ids::NodeId;
use crate::base::slots::Slot;
use crate::base::wakers::Interest;
use crate::context::Context;
use std::sync::Arc;

#[path = "../../tests/support/woken.rs"]
mod woken;

/// Returns a producer with two partition slots, and the topic `readings`.
fn start() -> (Producer<'static>, Context<'static>, TopicId) {
    let mut cx = Context::for_test();
    let settings = ProducerSettings {
        linger: 5,
        batch_size: 100,
        compression: Compression::NONE,
        request_size: 500,
        client_id_len: 0,
        deduplication_window: 0,
        drops_oldest: false,
        spreads_keyless: false,
    };
    let mut producer = Producer::new(
        settings,
        ProducerMemory {
            records: vec![0; 1_000].into(),
            partitions: vec![Slot::Free; 2].into(),
            topics: vec![Slot::Free].into(),
            backlogs: vec![Slot::Free].into(),
            indexes: [(); _].map(|()| vec![crate::base::index::Link::NONE; 2].into()),
            refusals: vec![].into(),
        },
    );
    producer.start(&mut cx);
    let topic = cx.intern_topic(b"readings").unwrap();
    (producer, cx, topic)
}

#[test]
fn connections_are_woken_for_the_first_record_of_a_batch_and_for_the_last() {
    let (mut producer, mut cx, _) = start();
    let woken = Arc::new(woken::Woken::default());
    for _ in 0..2 {
        let wakes = [(); 6].map(|()| {
            assert!(cx.wakers.register(Interest::Network, &woken.clone().into()));
            // Each takes 20 bytes.
            producer.append(&mut cx, "readings", &Record::new(&[0; 17]), None).unwrap();
            woken.take()
        });
        assert_eq!(wakes, [true, false, false, false, true, false]);
        let partition = producer.partitions.values_mut().next().unwrap();
        partition.queue.take_batch(&mut producer.buffer, partition.batch_len(), true, |_, _| true);
    }
}

/// Each partition that takes the slot of another one gets a new epoch.
#[test]
fn after_the_last_epoch_the_producer_gets_a_new_id() {
    let (mut producer, mut cx, topic) = start();
    let [first, second] =
        [0, 1].map(|index| producer.add_partition(&mut cx, topic, Target::Index(index)).unwrap());
    producer.identity.set(ProducerEpoch { id: 7, epoch: i16::MAX });
    let (busy, old) =
        (producer.partitions.get_mut(second).unwrap(), ProducerEpoch { id: 7, epoch: 3 });
    (busy.producer, busy.appended) = (old, 1);
    assert_eq!(producer.add_partition(&mut cx, topic, Target::Index(2)), Some(first));
    // A record waits, which needs the old id.
    assert_eq!(
        (producer.identity.current().is_valid(), producer.partitions.get(second).unwrap().producer),
        (false, old)
    );
}

#[test]
fn a_new_leader_waits_for_the_responses_of_the_old_one() {
    for in_flight in [0, 1] {
        let (mut producer, mut cx, topic) = start();
        let id = producer.add_partition(&mut cx, topic, Target::Index(0)).unwrap();
        producer.set_leader(topic, 0, NodeId::new(1));
        let request = super::flights::RequestId {
            connection: crate::base::ids::ConnectionId::new(0),
            serial: 0,
        };
        (0..in_flight)
            .for_each(|_| producer.partitions.get_mut(id).unwrap().flights.push(request, 1));
        producer.set_leader(topic, 0, NodeId::new(2));
        let partition = producer.partitions.get(id).unwrap();
        assert_eq!((partition.leader, partition.is_draining()), (NodeId::new(2), in_flight > 0));
    }
}

/// Otherwise, later records would get another slot for the same partition.
#[test]
fn a_key_chooses_its_partition_also_without_a_leader() {
    let (mut producer, mut cx, topic) = start();
    let id = producer.add_partition(&mut cx, topic, Target::Hash(7)).unwrap();
    producer.handle_metadata(&mut cx, topic, 3, &StickyChoice::default());
    assert_eq!(producer.partitions.get(id).unwrap().index(), 1);
}
