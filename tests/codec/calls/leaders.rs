//! `find_leader` and `find_offset`.

use super::*;
use kafka_codec::record::Compression;

#[test]
fn each_leader_is_found_among_100_brokers_and_1000_partitions() {
    let hosts = (0..100).map(|id| format!("{id}.{}", "b".repeat(2 * id + 54))).collect();
    let leaders = (0..1_000).map(|partition| partition * 7 % 100).collect();
    let kafka = &mut Broker { hosts, leaders, ..Broker::new() }.connect(64);
    for partition in (0..1_000).step_by(crate::stride(37)).chain([57, 999]) {
        let leader = block_on(kafka.find_leader("t", partition)).unwrap();
        let id = partition * 7 % 100;
        assert_eq!(
            (leader.node_id, leader.port, leader.partitions),
            (id, 9_000 + id as u16, 1_000)
        );
        assert_eq!(*leader.host, kafka.io_mut().hosts[id as usize]);
        assert!(std::mem::take(&mut kafka.io_mut().requests).len() <= 2);
    }
}

#[test]
fn a_missing_leader_or_partition_is_an_error() {
    let kafka = &mut Broker { leaders: vec![-1, 7], ..Broker::new() }.connect(64);
    let (unavailable, unknown) =
        (ErrorCode::LeaderNotAvailable, ErrorCode::UnknownTopicOrPartition);
    for (partition, code) in [(0, unavailable), (1, unavailable), (2, unknown), (-1, unknown)] {
        assert_eq!(block_on(kafka.find_leader("t", partition)), Err(code.into()));
    }
}

#[test]
fn the_leader_of_the_first_response_counts() {
    let kafka = &mut Broker::new().connect(64);
    kafka.io_mut().after_request = Some(|broker| broker.leaders[0] = (broker.leaders[0] + 1) % 3);
    for host in ["broker-2", "broker-1", "broker-0"] {
        assert_eq!(block_on(kafka.find_leader("t", 0)).unwrap().host, host);
    }
}

#[test]
fn a_host_that_is_too_long_matters_only_for_the_leader() {
    let kafka = &mut Broker { leaders: vec![1, 0], ..Broker::new() }.connect(64);
    kafka.io_mut().hosts[0] = "h".repeat(256);
    assert_eq!(block_on(kafka.find_leader("t", 0)).unwrap().host, "broker-1");
    let overflow = ErrorKind::CaptureOverflow { bound: 255, need: 256 };
    assert_eq!(kind(block_on(kafka.find_leader("t", 1))), overflow);
}

#[test]
fn a_time_after_the_last_record_finds_the_end() {
    let kafka = &mut Broker::new().connect(64);
    assert_eq!(block_on(kafka.find_offset("t", 0, 0)), Ok(0));
    let records = [10, 20, 30].map(|timestamp| Record { timestamp, ..Record::default() });
    kafka.io_mut().append(&records, Compression::None);
    let (first, end) = (ListOffsetsTimestamp::EARLIEST, ListOffsetsTimestamp::LATEST);
    for (time, offset) in [(first, 0), (end, 3), (0, 0), (11, 1), (30, 2), (31, 3)] {
        assert_eq!(block_on(kafka.find_offset("t", 0, time)), Ok(offset), "{time}");
    }
}

#[test]
fn the_end_from_an_earlier_call_is_not_returned() {
    let kafka = &mut Broker::new().connect(64);
    kafka.io_mut().throttles = [700].into();
    _ = block_on(kafka.find_offset("t", 0, 40));
    kafka.io_mut().is_muted = false;
    kafka.io_mut().append(&[Record { timestamp: 30, ..Record::default() }], Compression::None);
    assert_eq!(block_on(kafka.find_offset("t", 0, 40)), Ok(1));
}

#[test]
fn a_record_that_arrives_between_the_requests_is_not_skipped() {
    let kafka = &mut Broker::new().connect(64);
    kafka.io_mut().after_request = Some(|broker| {
        broker.append(&[Record { timestamp: 50, ..Record::default() }], Compression::None);
    });
    assert_eq!(block_on(kafka.find_offset("t", 0, 40)), Ok(0));
    assert_eq!(block_on(kafka.find_offset("t", 0, 60)), Ok(2));
}
