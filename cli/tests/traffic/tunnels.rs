//! Connections in tunnels. They give the same messages as without one.

use super::damaged::Random;
use super::wire::{self, Connection, Link, Segment};
use super::{Found, Read, expected, read, session, talk};
use kafka_codec_cli::paste;

/// Puts an Ethernet frame into another one.
type Wrap = fn(&[u8]) -> Vec<u8>;

const TUNNELS: &[(&str, Wrap)] = &[
    ("VXLAN", |frame| vxlan(4_789, 1, frame)),
    ("VXLAN of Linux", |frame| vxlan(8_472, 1, frame)),
    ("VXLAN on another port", |frame| vxlan(9_999, 1, frame)),
    ("VXLAN over IPv6", |frame| ipv6(17, &datagram(4_789, &[8, 0, 0, 0, 0, 0, 1, 0], frame))),
    ("VXLAN with a policy", |frame| udp(9_999, &[0x88, 0, 8, 0, 0, 0, 1, 0], frame)),
    ("VXLAN-GPE", |frame| udp(4_790, &[0x0c, 0, 0, version(frame, 1, 2), 0, 0, 1, 0], ip(frame))),
    ("Geneve", |frame| geneve(0, frame)),
    ("Geneve of OVN", |frame| geneve(2, frame)),
    ("Geneve of a gateway load balancer", |frame| {
        udp(6_081, &[&[8, 0], kind(frame), &[0; 36]].concat(), ip(frame))
    }),
    ("IP in IPv4", |frame| ipv4(version(frame, 4, 41), ip(frame))),
    ("IP in IPv6", |frame| ipv6(version(frame, 4, 41), ip(frame))),
    ("IP in IPv6 with options", |frame| {
        ipv6(60, &[&[version(frame, 4, 41), 0, 4, 1, 4, 1, 1, 0], ip(frame)].concat())
    }),
    ("IP with an authentication header", |frame| {
        ipv4(51, &[&[version(frame, 4, 41), 4][..], &[0; 22], ip(frame)].concat())
    }),
    ("IP in UDP", |frame| udp(5_555, &[], ip(frame))),
    ("GRE", |frame| gre(0, kind(frame), &[], ip(frame))),
    ("GRE with all fields", |frame| gre(0xb0, kind(frame), &[7; 12], ip(frame))),
    ("GRE in UDP", |frame| udp(4_754, &[&[0, 0], kind(frame)].concat(), ip(frame))),
    ("NVGRE", |frame| gre(0x20, &[0x65, 0x58], &[0, 0, 1, 0], frame)),
    ("EtherIP", |frame| ipv4(97, &[&[0x30, 0], frame].concat())),
    ("ERSPAN I", |frame| gre(0, &[0x88, 0xbe], &[], frame)),
    ("ERSPAN II", |frame| gre(0x10, &[0x88, 0xbe], &[0x10; 12], frame)),
    ("ERSPAN III", |frame| gre(0x10, &[0x22, 0xeb], &erspan_3(0, 0), frame)),
    ("ERSPAN III with a subheader", |frame| gre(0x10, &[0x22, 0xeb], &erspan_3(1, 8), frame)),
    ("ERSPAN III with IP", |frame| gre(0x10, &[0x22, 0xeb], &erspan_3(2 << 10, 0), ip(frame))),
    ("MPLS", |frame| ethernet(0x8847, &[&LABELS, ip(frame)].concat())),
    ("MPLS in UDP", |frame| udp(6_635, &LABELS, ip(frame))),
    ("MPLS in GRE", |frame| gre(0, &[0x88, 0x47], &LABELS, ip(frame))),
    ("MPLS in IP", |frame| ipv4(137, &[&LABELS, ip(frame)].concat())),
    ("pseudowire", |frame| ethernet(0x8847, &[&LABELS, frame].concat())),
    ("pseudowire with a control word", |frame| {
        ethernet(0x8847, &[&LABELS[..], &[0; 4], frame].concat())
    }),
    ("GTP-U", |frame| udp(2_152, &[0x30, 0xff, 0, 0, 0, 0, 0, 1], ip(frame))),
    ("GTP-U with an extension", |frame| {
        udp(2_152, &[0x34, 0xff, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0x85, 1, 0, 9, 0], ip(frame))
    }),
    ("PPPoE", |frame| {
        ethernet(
            0x8864,
            &[&[0x11, 0, 0, 1, 0, 0, 0, version(frame, 0x21, 0x57)], ip(frame)].concat(),
        )
    }),
    ("TZSP", |frame| udp(37_008, &[1, 0, 0, 1, 0, 40, 2, 1, 1, 1], frame)),
    ("MACsec without encryption", |frame| {
        ethernet(0x88e5, &[&[0, 0, 0, 0, 0, 1], &frame[12..]].concat())
    }),
    ("QinQ inside and outside", |frame| tagged(&vxlan(4_789, 1, &tagged(frame)))),
    ("mirror of an overlay", |frame| vxlan(4_789, 7, &geneve(2, &vxlan(8_472, 1, frame)))),
];

/// Two labels of MPLS.
const LABELS: [u8; 8] = [0, 1, 0, 64, 0, 2, 1, 64];

fn ip(frame: &[u8]) -> &[u8] {
    &frame[14..]
}

fn kind(frame: &[u8]) -> &[u8] {
    &frame[12..14]
}

/// Returns one of two numbers, by the version of IP in a frame.
fn version(frame: &[u8], v4: u8, v6: u8) -> u8 {
    if kind(frame) == [8, 0] { v4 } else { v6 }
}

fn ethernet(kind: u16, payload: &[u8]) -> Vec<u8> {
    [&[2; 12][..], &kind.to_be_bytes(), payload].concat()
}

fn tagged(frame: &[u8]) -> Vec<u8> {
    ethernet(0x88a8, &[&[0, 5, 0x81, 0, 0, 6], &frame[12..]].concat())
}

fn ipv4(protocol: u8, payload: &[u8]) -> Vec<u8> {
    let [a, b] = (payload.len() as u16 + 20).to_be_bytes();
    let header = [0x45, 0, a, b, 0, 0, 0, 0, 64, protocol, 0, 0, 192, 0, 2, 1, 192, 0, 2, 2];
    ethernet(0x0800, &[&header, payload].concat())
}

fn ipv6(next: u8, payload: &[u8]) -> Vec<u8> {
    let [a, b] = (payload.len() as u16).to_be_bytes();
    ethernet(0x86dd, &[&[0x60, 0, 0, 0, a, b, next, 64][..], &[0xfd; 32], payload].concat())
}

fn datagram(port: u16, header: &[u8], payload: &[u8]) -> Vec<u8> {
    let len = (8 + header.len() + payload.len()) as u16;
    [&[50_000, port, len, 0].map(u16::to_be_bytes).concat(), header, payload].concat()
}

fn udp(port: u16, header: &[u8], payload: &[u8]) -> Vec<u8> {
    ipv4(17, &datagram(port, header, payload))
}

fn vxlan(port: u16, network: u8, frame: &[u8]) -> Vec<u8> {
    udp(port, &[8, 0, 0, 0, 0, 0, network, 0], frame)
}

fn geneve(words: u8, frame: &[u8]) -> Vec<u8> {
    let options = vec![0; usize::from(words) * 4];
    udp(6_081, &[&[words, 0x40, 0x65, 0x58, 0, 0, 1, 0], &options[..]].concat(), frame)
}

fn gre(flags: u8, kind: &[u8], fields: &[u8], payload: &[u8]) -> Vec<u8> {
    ipv4(47, &[&[flags, 0], kind, fields, payload].concat())
}

/// Returns the sequence number of GRE, and the headers of ERSPAN III.
fn erspan_3(flags: u16, subheader: usize) -> Vec<u8> {
    [&[0x20; 14][..], &flags.to_be_bytes(), &vec![0; subheader]].concat()
}

/// Splits the IP packet in a frame into fragments with `size` bytes of its payload.
fn fragments(frame: &[u8], id: u16, size: usize) -> Vec<Vec<u8>> {
    let is_v4 = kind(frame) == [8, 0];
    let payload = &ip(frame)[if is_v4 { 20 } else { 40 }..];
    let fragment = |(index, part): (usize, &[u8])| {
        let (offset, has_more) = ((index * size) as u16, (index + 1) * size < payload.len());
        if is_v4 {
            let mut fragment = ipv4(ip(frame)[9], part);
            let fields = [id, (offset / 8) | u16::from(has_more) << 13];
            fragment[18..22].copy_from_slice(&fields.map(u16::to_be_bytes).concat());
            return fragment;
        }
        let fields = [offset | u16::from(has_more), 0, id].map(u16::to_be_bytes).concat();
        ipv6(44, &[&[ip(frame)[6], 0], &fields[..], part].concat())
    };
    payload.chunks(size).enumerate().map(fragment).collect()
}

/// Returns the segments of a session, whose sides begin with these sequence numbers.
fn segments(client: &str, broker: &str, first: [u32; 2]) -> Vec<Segment> {
    let mut connection = Connection::open(client, broker, first);
    talk(&mut connection, &session(), 1_400);
    connection.close();
    connection.segments
}

fn usual() -> Vec<Segment> {
    segments("10.0.0.1:50000", "10.0.0.2:9092", [1_000, 2_000])
}

/// Reads the frames that `frames` returns for the index and the frame of each segment.
fn read_as(
    segments: &[Segment],
    snap_len: usize,
    mut frames: impl FnMut(usize, &[u8]) -> Vec<Vec<u8>>,
) -> Read {
    let mut packets = Vec::new();
    for (index, segment) in segments.iter().enumerate() {
        let frames = frames(index, &wire::packet(segment, Link::Ethernet));
        packets.extend(frames.into_iter().map(|frame| (segment.time, frame)));
    }
    read(&wire::capture_of(&packets, wire::Format { snap_len, ..Default::default() }), &[], 1 << 20)
}

const WHOLE: usize = 1 << 18;

fn plain(segments: &[Segment], snap_len: usize) -> Read {
    read_as(segments, snap_len, |_, frame| vec![frame.to_vec()])
}

#[track_caller]
fn assert_same(read: &Read, plain: &Read, name: &str) {
    assert!(!plain.messages.is_empty());
    assert_eq!((&read.lines, &read.summary), (&plain.lines, &plain.summary), "{name}");
    assert_eq!((&read.messages, read.totals), (&plain.messages, plain.totals), "{name}");
}

#[test]
fn tunnels_change_nothing() {
    for segments in [usual(), segments("[fd00::1]:50000", "[fd00::2]:9092", [0; 2])] {
        let plain = plain(&segments, WHOLE);
        for (name, wrap) in TUNNELS {
            assert_same(&read_as(&segments, WHOLE, |_, frame| vec![wrap(frame)]), &plain, name);
        }
    }
}

#[test]
fn a_segment_inside_and_outside_of_a_tunnel_counts_once() {
    for segments in [&usual()[..], &usual()[3..]] {
        let read = read_as(segments, WHOLE, |index, frame| {
            let mut copies = vec![frame.to_vec(), vxlan(8_472, 1, frame), vxlan(4_789, 9, frame)];
            copies.rotate_left(index % 3);
            copies
        });
        assert_same(&read, &plain(segments, WHOLE), "copies");
    }
}

#[test]
fn the_directions_can_take_different_ways() {
    let ways: [Wrap; 2] = [|frame| vxlan(4_789, 2, frame), <[u8]>::to_vec];
    for segments in [&usual()[..], &usual()[3..]] {
        for back in ways {
            let read = read_as(segments, WHOLE, |index, frame| {
                let is_request = segments[index].to.port() == 9_092;
                vec![if is_request { vxlan(4_789, 1, frame) } else { back(frame) }]
            });
            assert_same(&read, &plain(segments, WHOLE), "ways");
        }
    }
}

#[test]
fn virtual_networks_can_use_the_same_addresses() {
    for (first, start) in [([5_000, 9_000], 0), ([1 << 30, 1 << 31], 0), ([1 << 30, 1 << 31], 3)] {
        let other = segments("10.0.0.1:50000", "10.0.0.2:9092", first);
        let pairs = usual().into_iter().zip(other).skip(start);
        let both: Vec<_> = pairs.flat_map(<[Segment; 2]>::from).collect();
        let read = read_as(&both, WHOLE, |index, frame| vec![vxlan(4_789, index as u8 % 2, frame)]);
        assert!(read.summary.starts_with("Requests: 24, responses: 24, connections: 2,"));
        assert_eq!((read.notices.len(), read.totals.lost), (0, 0), "{}", read.lines);
    }
}

#[test]
fn truncated_packets_leave_the_start_of_messages() {
    let (segments, headers) = (usual(), vxlan(4_789, 1, &[]).len());
    let plain = plain(&segments, 128);
    assert!(plain.totals.cut > 0);
    let snapped = read_as(&segments, headers + 128, |_, frame| vec![vxlan(4_789, 1, frame)]);
    assert_same(&snapped, &plain, "snap length");
    let mirror = |_, frame: &[u8]| vec![vxlan(4_789, 1, &frame[..frame.len().min(128)])];
    assert_same(&read_as(&segments, WHOLE, mirror), &plain, "mirror");
}

#[test]
fn segmentation_offload_leaves_lengths_at_zero() {
    let segments = usual();
    let without_len = |frame: &[u8]| [&frame[..16], &[0, 0], &frame[18..]].concat();
    let offloaded = |_, frame: &[u8]| vec![without_len(&vxlan(4_789, 1, &without_len(frame)))];
    for snap_len in [WHOLE, 128] {
        let read = read_as(&segments, snap_len + 50, offloaded);
        assert_same(&read, &plain(&segments, snap_len), "offload");
    }
}

#[test]
fn fragments_are_put_together() {
    let (segments, plain) = (usual(), plain(&usual(), WHOLE));
    let names = ["VXLAN", "VXLAN over IPv6", "IP in IPv6 with options", "ERSPAN II"];
    for name in names {
        let (_, wrap) = TUNNELS.iter().find(|(other, _)| *other == name).unwrap();
        for size in [16, 512] {
            let read = read_as(&segments, WHOLE, |index, frame| {
                let mut parts = fragments(&wrap(frame), index as u16, size);
                match index % 3 {
                    0 => parts.reverse(),
                    1 => parts = parts.iter().flat_map(|part| vec![part.clone(); 2]).collect(),
                    _ => {}
                }
                parts
            });
            assert_same(&read, &plain, name);
        }
    }
    let twice = read_as(&segments, WHOLE, |index, frame| {
        let inner = fragments(&vxlan(8_472, 1, frame), index as u16, 800);
        let outer = |(at, part): (usize, &Vec<u8>)| {
            fragments(&vxlan(4_789, 2, part), (index * 2 + at) as u16, 400)
        };
        inner.iter().enumerate().flat_map(outer).collect()
    });
    assert_same(&twice, &plain, "fragments in fragments");
}

#[test]
fn the_start_of_a_fragmented_packet_is_enough() {
    let sent = expected(&session());
    for (kept, snap_len) in [(1, WHOLE), (9, 200)] {
        let read = read_as(&usual(), snap_len, |index, frame| {
            let parts = fragments(&vxlan(4_789, 1, frame), index as u16, 512);
            parts.into_iter().take(kept).collect()
        });
        assert_eq!(read.messages.len(), sent.len(), "{}", read.lines);
        let is_sent = |found: &Found| sent.iter().any(|sent| found.is(sent));
        assert!(read.messages.iter().all(is_sent) && read.totals.lost > 0);
    }
}

#[test]
fn packets_that_cannot_be_read_are_counted() {
    let cases: [(Wrap, &str); 5] = [
        (|frame| ipv4(50, frame), "encrypted"),
        (|frame| udp(4_500, &[0, 0, 1, 0], frame), "encrypted"),
        (|frame| udp(51_871, &[4, 0, 0, 0], frame), "encrypted"),
        (|frame| gre(0, &[0x12, 0x34], &[], frame), "unknown kind"),
        (|frame| (0..50).fold(frame.to_vec(), |frame, _| ipv4(4, ip(&frame))), "unknown kind"),
    ];
    let segments = usual();
    for (wrap, cause) in cases {
        let Read { messages, unread, .. } = read_as(&segments, WHOLE, |_, frame| vec![wrap(frame)]);
        let count = format!(": {}.\n", segments.len());
        assert!(
            messages.is_empty() && unread.contains(cause) && unread.ends_with(&count),
            "{unread}"
        );
    }
    let read = read(&wire::capture(&segments, Default::default()), &[4_789], 1 << 20);
    assert_eq!(read.unread, format!("Packets of TCP on other ports: {}.\n", segments.len()));
}

#[test]
fn damaged_headers_leave_other_packets_readable() {
    let (mut random, plain) = (Random(0x9e37_79b9_7f4a_7c15), plain(&usual(), WHOLE));
    let ack = &segments("10.9.9.1:1", "10.9.9.2:2", [0; 2])[2];
    let mut frames: Vec<_> =
        TUNNELS.iter().map(|(_, wrap)| wrap(&wire::packet(ack, Link::Ethernet))).collect();
    frames.extend(
        [0, 3].into_iter().flat_map(|at| fragments(&frames[at], 1, 64)).collect::<Vec<_>>(),
    );
    let read = read_as(&usual(), WHOLE, |_, frame| {
        let mut packets = vec![frame.to_vec()];
        for mut damaged in frames.iter().cycle().take(frames.len() * 4).cloned() {
            let at = random.below(damaged.len());
            damaged[at] = random.below(256) as u8;
            damaged.truncate(random.below(damaged.len() * 2));
            packets.push(damaged);
        }
        packets
    });
    assert_eq!(read.messages, plain.messages);
}

#[test]
fn pasted_packets_can_be_in_tunnels() {
    let segments = usual();
    let segment = segments.iter().find(|segment| segment.data.len() > 200).unwrap();
    let dump = |packet: &[u8]| -> String {
        let row = |(index, row): (usize, &[u8])| {
            let groups =
                row.chunks(2).map(|pair| pair.iter().map(|byte| format!("{byte:02x}")).collect());
            format!("\t0x{:04x}:  {}\n", index * 16, groups.collect::<Vec<String>>().join(" "))
        };
        packet.chunks(16).enumerate().map(row).collect()
    };
    let (frame, message) =
        (wire::packet(segment, Link::Ethernet), Some(vec![segment.data.clone()]));
    for (name, wrap) in TUNNELS {
        assert_eq!(paste::packets(&dump(&wrap(&frame))), message, "{name}");
    }
    let parts = fragments(&vxlan(4_789, 1, &frame), 1, 160);
    assert_eq!(
        paste::packets(&parts.iter().map(|part| dump(ip(part))).collect::<String>()),
        message
    );
}
