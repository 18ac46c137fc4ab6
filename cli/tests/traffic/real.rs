//! Captures of real clients. The messages are compared with those that tshark finds.

use super::damaged::Random;
use super::{Found, read};
use kafka_codec_cli::traffic::Direction;
use std::path::Path;

/// Compares the messages in a capture with those in a file of tshark's.
fn compare(name: &str, port: u16) {
    let data = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/data");
    let capture = std::fs::read(data.join(format!("{name}.pcap"))).unwrap();
    let expected = std::fs::read_to_string(data.join(format!("{name}.tsv"))).unwrap();
    for ports in [&[][..], &[port]] {
        let read = read(&capture, ports, 10_000);
        let mut found = read.messages.iter();
        for line in expected.lines() {
            let Found { direction, ids, .. } = found.next().expect(line);
            let is_request = *direction == Direction::Request;
            let (key, version, id) = ids.expect(line);
            let fields: Vec<_> = line.split('\t').collect();
            assert_eq!(is_request, fields[0] != port.to_string(), "{line}");
            assert_eq!(id.to_string(), fields[3], "{line}");
            // tshark does not know the API of all responses.
            let is_known = |field: &str| is_request || !field.is_empty();
            assert!(!is_known(fields[1]) || key.to_string() == fields[1], "{line}");
            assert!(!is_known(fields[2]) || version.to_string() == fields[2], "{line}");
        }
        assert_eq!(found.next(), None);
        assert!(!read.lines.contains("malformed"));
    }
}

#[test]
fn tshark_finds_the_same_messages() {
    compare("librdkafka", 29_092);
    compare("franz-go-2.3", 29_292);
}

#[test]
fn consumers_of_java_tell_why_they_leave() {
    let capture = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/data/rebalance.pcap");
    let read = read(&std::fs::read(capture).unwrap(), &[], 10_000);
    for line in [
        "18:38:12.151 web-3#3 at 127.0.0.1 joins\n",
        "18:38:14.071 web-3#3 closes its connection without leaving the group\n",
        "18:38:19.922 web-3#3 has not come back: its session has ended\n",
        "18:38:19.922 web-1#1 has to join again (REBALANCE_IN_PROGRESS)\n",
        "18:38:19.942 generation 4 begins, since the session of web-3#3 has ended\n",
        "18:38:36.435 slow-4#4 leaves: no poll within max.poll.interval.ms=6000\n",
    ] {
        assert!(read.groups.contains(line), "{}", read.groups);
    }
}

#[test]
fn lost_packets_invent_no_causes() {
    let capture = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/data/rebalance.pcap");
    let capture = std::fs::read(capture).unwrap();
    let (header, mut rest) = capture.split_at(24);
    let mut packets = Vec::new();
    while !rest.is_empty() {
        let len = u32::from_le_bytes(rest[8..12].try_into().unwrap()) as usize;
        let (packet, after) = rest.split_at(16 + len);
        (packets, rest) = ([packets, vec![packet]].concat(), after);
    }
    let mut causes = 0;
    for seed in 1..100 {
        let mut random = Random(seed << 32 | seed);
        let kept = packets.iter().filter(|_| random.below(8) > 0).copied();
        let damaged: Vec<u8> = std::iter::once(header).chain(kept).flatten().copied().collect();
        let groups = read(&damaged, &[], 10_000).groups;
        let times: Vec<_> = groups.lines().skip(1).map(|line| &line[..12]).collect();
        assert!(times.is_sorted(), "{groups}");
        for cause in groups.lines().filter_map(|line| line.split_once(" begins, since ")?.1.into())
        {
            // The number of a connection changes if the first messages of another one are lost.
            let is_digit = |c: char| c.is_ascii_digit();
            let cause: String =
                cause.split('#').map(|part: &str| part.trim_start_matches(is_digit)).collect();
            for cause in cause.split(" and ").filter(|cause| !cause.ends_with(" other changes")) {
                causes += 1;
                let is_true = matches!(
                    cause.trim_end_matches(','),
                    "web-1 has joined"
                        | "web-2 has joined"
                        | "web-3 has joined"
                        | "slow-4 has joined"
                        | "the session of web-3 has ended"
                        | "slow-4 has left"
                );
                assert!(is_true, "{seed}: {cause}\n{groups}");
            }
        }
    }
    assert!(causes > 200, "{causes}");
}
