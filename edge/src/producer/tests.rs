//! Cases that a simulated cluster rarely reaches.

use super::accumulator::Accumulator;
use super::compression::Compression;
use super::draft::Draft;
use super::flights::RequestId;
use super::identity::{ProducerEpoch, ProducerIdRequest};
use super::record::{PartitionId, Record, Target};
use super::sender::{ProducerMemory, ProducerSettings, Sender};
use crate::base::ids::{ConnectionId, NodeId, TopicId};
use crate::base::index::Link;
use crate::base::slots::{Slot, SlotId};
use crate::base::wakers::Interest;
use crate::connection::response::Response;
use crate::context::Context;
use kafka_codec::ErrorCode;
use std::sync::Arc;
use test_support::woken::Woken;

/// A producer with two partition slots, and the topic `readings`.
struct Rig {
    sender: Sender<'static>,
    keeper: Accumulator,
    cx: Context<'static>,
    topic: TopicId,
}

impl Rig {
    fn new() -> Self {
        let settings = ProducerSettings {
            linger: 5,
            batch_size: 100,
            compression: Compression::NONE,
            request_size: 500,
            client_id_len: 0,
            spreads_keyless: false,
        };
        let memory = ProducerMemory {
            records: vec![0; 1_000].into(),
            partitions: vec![Slot::Free; 2].into(),
            topics: vec![Slot::Free].into(),
            indexes: [(); _].map(|()| vec![Link::NONE; 2].into()),
            refusals: vec![].into(),
        };
        let (mut sender, mut keeper) = (Sender::new(settings, memory), Accumulator::new());
        let mut cx = Context::for_test();
        keeper.start(&mut sender, &mut cx);
        let topic = cx.intern_topic(b"readings").unwrap();
        Self { sender, keeper, cx, topic }
    }

    fn add_partition(&mut self, target: Target) -> PartitionId {
        self.keeper.add_partition(&mut self.sender, &mut self.cx, self.topic, target).unwrap()
    }

    /// Sends a record that takes 20 bytes.
    fn send(&mut self) {
        let draft = Draft::new(&Record::new(&[0; 17]), None);
        self.keeper.append(&mut self.sender, &mut self.cx, "readings", &draft).unwrap();
    }

    /// Puts a batch of the first slot in flight, with all of its records.
    fn launch(&mut self) {
        let (partition, buffer) = self.sender.queue_mut(PartitionId::from_slot(0)).unwrap();
        let producer = ProducerEpoch { id: 7, epoch: 0 };
        partition.choose();
        while partition.queue().has_unsent() {
            partition.build_batch(&self.cx, buffer, producer, (500, 500), &mut [0; 500]).unwrap();
        }
        partition.launch(RequestId { connection: ConnectionId::new(0), serial: 0 });
    }

    fn set_leader(&mut self, node: i32) {
        self.sender.set_leader(&mut self.keeper, &mut self.cx, self.topic, 0, NodeId::new(node));
    }
}

#[test]
fn connections_are_woken_for_the_first_record_of_a_batch_and_for_the_last() {
    let mut rig = Rig::new();
    let woken = Arc::new(Woken::default());
    for _ in 0..2 {
        let wakes = [(); 6].map(|()| {
            assert!(rig.cx.wakers.register(Interest::Network, &woken.clone().into()));
            rig.send();
            woken.take()
        });
        assert_eq!(wakes, [true, false, false, false, true, false]);
        rig.launch();
    }
}

/// Each partition that takes the slot of another one gets a new epoch.
#[test]
fn after_the_last_epoch_the_producer_gets_a_new_id() {
    let mut rig = Rig::new();
    let [first, second] = [0, 1].map(|index| rig.add_partition(Target::Index(index)));
    rig.sender.identity_mut().set(ProducerEpoch { id: 7, epoch: i16::MAX });
    let (busy, old) =
        (rig.sender.partition_mut(second).unwrap(), ProducerEpoch { id: 7, epoch: 3 });
    busy.set_sequence(old, 0);
    busy.announce();
    assert_eq!(rig.add_partition(Target::Index(2)), first);
    assert!(!rig.sender.identity().current().is_valid());
    // A record waits, which needs the old id.
    assert_eq!(rig.sender.partitions().get(second).unwrap().producer(), old);
}

#[test]
fn a_new_epoch_does_not_end_the_backoff_for_a_producer_id() {
    let mut rig = Rig::new();
    let [first, _] = [0, 1].map(|index| rig.add_partition(Target::Index(index)));
    let refusal = Response::Complete(ErrorCode::ClusterAuthorizationFailed);
    let request = &mut ProducerIdRequest::default();
    rig.sender.identity_mut().handle_response(&mut rig.cx, request, refusal);
    let retry_at = rig.sender.identity().retry_at();
    assert!(retry_at > rig.cx.now());
    assert_eq!(rig.add_partition(Target::Index(2)), first);
    assert_eq!(rig.sender.identity().retry_at(), retry_at);
}

#[test]
fn a_new_leader_waits_for_the_responses_of_the_old_one() {
    for is_in_flight in [false, true] {
        let mut rig = Rig::new();
        let id = rig.add_partition(Target::Index(0));
        rig.set_leader(1);
        rig.send();
        if is_in_flight {
            rig.launch();
        }
        rig.set_leader(2);
        let partition = rig.sender.partitions().get(id).unwrap();
        assert_eq!((partition.leader(), partition.is_draining()), (NodeId::new(2), is_in_flight));
    }
}

/// Otherwise, later records would get another slot for the same partition.
#[test]
fn a_key_chooses_its_partition_also_without_a_leader() {
    let mut rig = Rig::new();
    let id = rig.add_partition(Target::Hash(7));
    rig.sender.handle_metadata(&mut rig.keeper, &mut rig.cx, rig.topic, 3, None);
    assert_eq!(rig.sender.partitions().get(id).unwrap().index(), 1);
}
