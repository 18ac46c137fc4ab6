//! The tutorial's device that saves its position reads each command of a log that loses its newest records.

use crate::simulated::World;
use crate::tutorial::read::wake;
use kafka_codec::record::{PartitionReader, Position, StreamedRecord};
use kafka_codec::{ApiKey, AsyncConnection, Remedy};
use kafka_sim::{Cluster, Service, Settings};
use std::ops::Range;
use std::time::Duration;

/// A device that keeps nothing but its position between wakes.
struct Device {
    world: World,
    saved: Position,
}

impl Device {
    /// Returns a device that has read the commands 0 to 4 from a single broker.
    fn new(prepare: impl FnOnce(&Cluster)) -> Self {
        let world = World::new(Cluster::new(Settings { brokers: 1, ..Settings::default() }));
        prepare(&world.cluster);
        world.cluster.create_topic("readings", 1);
        let mut device = Self { world, saved: PartitionReader::new(0).position() };
        device.publish(0..5);
        assert_eq!(device.wake(), Ok(vec![0, 1, 2, 3, 4]));
        device
    }

    fn publish(&self, commands: Range<u8>) {
        commands.for_each(|command| self.world.cluster.append("readings", 0, None, &[command]));
    }

    /// Returns the new commands, or the remedy of the error.
    fn wake(&mut self) -> Result<Vec<u8>, Remedy> {
        let ([incoming, outgoing], mut commands) = (&mut [[0; 512]; 2], vec![]);
        let socket = self.world.connect("localhost:9092").unwrap();
        let kafka = &mut AsyncConnection::new(socket, "boiler-7", incoming, outgoing);
        let handle = |record: StreamedRecord<'_>| {
            let StreamedRecord::Whole(record) = record else { panic!("{record:?}") };
            commands.extend(record.value.unwrap());
        };
        let program = wake(kafka, self.saved, |position| self.saved = position, handle);
        let result = self.world.run(Duration::from_secs(3_600), program).unwrap();
        result.map(|()| commands).map_err(|error| error.remedy())
    }

    fn requests(&self) -> [u64; 2] {
        [ApiKey::FETCH, ApiKey::OFFSET_FOR_LEADER_EPOCH].map(|api| self.world.cluster.requests(api))
    }
}

#[test]
fn commands_with_reused_offsets_arrive_and_a_usual_wake_takes_one_request() {
    for service in [None, Some(Service::Kafka2_1), Some(Service::Redpanda)] {
        let mut device =
            Device::new(|cluster| service.into_iter().for_each(|it| cluster.imitate(it)));
        device.publish(5..6);
        assert_eq!((device.wake(), device.requests()), (Ok(vec![5]), [2, 0]));

        device.world.cluster.elect_unclean("readings", 0, 3);
        device.publish(10..15);
        assert_eq!((device.wake(), device.requests()), (Ok(vec![10, 11, 12, 13, 14]), [4, 1]));
        device.publish(15..16);
        assert_eq!((device.wake(), device.requests()), (Ok(vec![15]), [5, 1]));
    }
}

#[test]
fn a_broker_that_lacks_the_request_fails_only_one_wake() {
    let mut device = Device::new(|cluster| cluster.disable_api(ApiKey::OFFSET_FOR_LEADER_EPOCH));
    device.world.cluster.elect_unclean("readings", 0, 5);
    device.publish(5..7);
    assert_eq!([device.wake(), device.wake()], [Err(Remedy::Locate), Ok(vec![5, 6])]);
}

#[test]
fn a_log_that_is_shorter_than_the_offset_has_the_remedy_seek() {
    let mut device = Device::new(|_| {});
    device.world.cluster.elect_unclean("readings", 0, 2);
    device.publish(10..12);
    assert_eq!((device.wake(), device.saved.offset), (Err(Remedy::Seek), 5));
}
