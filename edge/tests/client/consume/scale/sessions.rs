//! Fetch sessions, which need the heap.

use super::*;
use kafka_codec::ErrorCode;

/// Lets the program read for some time, and returns the bytes of all requests and responses, and the records.
fn read_for(
    cluster: &Cluster,
    device: &mut Device<'_>,
    consumer: &mut Consumer<'_>,
    time: Duration,
) -> (u64, Vec<(i32, i64)>) {
    let bytes = || cluster.traffic().bytes_sent + cluster.traffic().bytes_received;
    let (start, end, mut records) = (bytes(), cluster.now() + time, Vec::new());
    while cluster.now() < end {
        device.step(100 * MILLISECOND);
        records.extend(take(consumer, usize::MAX));
    }
    (bytes() - start, records)
}

#[test]
fn quiet_partitions_cost_no_bytes_and_miss_no_record() {
    with_large_buffer(
        || cluster(&["readings"], 200, 0, 0),
        |cluster, mut device| {
            let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            let mut read = |consumer: &mut _, seconds: u32| {
                read_for(cluster, &mut device, consumer, seconds * SECOND)
            };
            read(&mut consumer, 70);
            assert!(read(&mut consumer, 120).0 < 2_000 && consumer.is_caught_up());
            for (partition, offset) in [(199, 0), (3, 0), (199, 1)] {
                cluster.append("readings", partition, None, b"20.5");
                let (bytes, records) = read(&mut consumer, 1);
                assert_eq!((bytes < 1_000, records), (true, vec![(partition, offset)]));
            }
            consumer.try_seek(199, StartAt::Offset(1)).unwrap().unwrap();
            assert_eq!(read(&mut consumer, 2).1, [(199, 1)]);
            assert_eq!(cluster.complaints(), []);
        },
    );
}

#[test]
fn a_fetch_session_that_ends_is_replaced() {
    with_large_buffer(
        || cluster(&["readings"], 50, 0, 0),
        |cluster, mut device| {
            let mut consumer = device.kafka.subscribe("readings", Start::Oldest).unwrap();
            let effects = [
                Effect::Refuse(ErrorCode::FetchSessionIdNotFound),
                Effect::Refuse(ErrorCode::InvalidFetchSessionEpoch),
                Effect::Refuse(ErrorCode::NotLeaderOrFollower),
                Effect::Corrupt,
                Effect::CutResponse(20),
            ];
            for (offset, effect) in (0..).zip(effects) {
                read_for(cluster, &mut device, &mut consumer, 3 * SECOND);
                cluster.plan([Fault::at(ApiKey::FETCH, effect)]);
                for partition in [7, 49] {
                    cluster.append("readings", partition, None, b"20.5");
                    assert_eq!(
                        read_for(cluster, &mut device, &mut consumer, 2 * SECOND).1,
                        [(partition, offset)]
                    );
                    // The program never hears of a session.
                    assert!(offset >= 2 || device.kafka.problems().next().is_none());
                }
            }
            assert!(read_for(cluster, &mut device, &mut consumer, 10 * SECOND).0 < 3_000);
        },
    );
}
