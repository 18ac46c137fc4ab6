//! The tutorial's shorter programs, as they are printed, on kafka-sim.

use crate::simulated::World;
use crate::tutorial::upload::{download, upload};
use crate::tutorial::{log_in::log_in, read::read, write::write};
use kafka_codec::AsyncConnection;
use kafka_codec::record::{PartitionReader, StreamedRecord};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;

const HOUR: Duration = Duration::from_secs(3_600);

#[test]
fn a_device_logs_in_and_reads_what_it_has_written() {
    let users = vec![("alice".into(), "secret".into())];
    let world = World::new(Cluster::new(Settings { brokers: 1, users, ..Settings::default() }));
    world.cluster.create_topic("readings", 1);
    world.cluster.create_topic("images", 1);
    let (now, image) =
        (world.cluster.timestamp(), Vec::from_iter((0..100_001).map(|at| (at % 251) as u8)));
    let program = async {
        let mut socket = world.connect("localhost:9092").unwrap();
        log_in(&mut socket, "alice", "secret").await.unwrap();
        // These take several responses.
        for offset in 0..200 {
            assert_eq!(write(&mut socket, &[offset as u8; 200], now).await.unwrap(), offset);
        }
        // The tutorial says how much of the outgoing buffer a request needs for itself.
        write(&mut socket, &[0; 512 - 130], now).await.unwrap();

        let [incoming, outgoing] = &mut [[0; 512]; 2];
        let (kafka, mut values) =
            (&mut AsyncConnection::new(socket, "boiler-7", incoming, outgoing), vec![]);
        let handle = |record: StreamedRecord<'_>| {
            if let StreamedRecord::Whole(record) = record {
                values.push(record.value.unwrap()[0]);
            }
        };
        let reader = &mut PartitionReader::new(3);
        read(kafka, reader, handle).await.unwrap();
        assert_eq!((values, reader.next_offset()), (Vec::from_iter(3..200), 201));

        assert_eq!(upload(kafka, &image, now).await.unwrap(), 0);
        let (reader, mut flash) = (&mut PartitionReader::new(0), vec![0; 200_000]);
        for expected in [Some(image.len()), None] {
            let program = |at: usize, page: &[u8]| flash[at..][..page.len()].copy_from_slice(page);
            assert_eq!(download(kafka, reader, program).await.unwrap(), expected);
        }
        assert!(flash.starts_with(&image));
    };
    assert_eq!(world.run(HOUR, program), Some(()));
}
