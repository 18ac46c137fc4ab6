//! The bytes of `docs/spec/sensor-format.md`, and data that is not the sensor's.

use crate::rig::*;
use kafka_edge::Store;
use kafka_sensor::{Cause, Sensor, erase};
use std::ops::Range;
use test_support::blocking::Blocking;
use test_support::chip::{Fault, Flash, Tear};

fn crc(bytes: &[u8]) -> [u8; 4] {
    crc::Crc::<u32>::new(&crc::CRC_32_ISCSI).checksum(bytes).to_le_bytes()
}

/// Returns a frame as the specification describes it, for the geometry of [`chip`].
fn frame(at: u32, version: u8, flags: u8, number: u32, payload: &[u8]) -> Vec<u8> {
    let mut bytes = [
        &[0xb0 | version, flags],
        &(payload.len() as u16).to_le_bytes()[..],
        &number.to_le_bytes(),
        payload,
    ]
    .concat();
    bytes.resize((bytes.len() + 4).next_multiple_of(8) - 4, 0);
    let salted = [[at, 0x4000, 4096, 8].map(u32::to_le_bytes).as_flattened(), &bytes].concat();
    [bytes, crc(&salted).to_vec()].concat()
}

#[test]
fn records_and_the_state_have_the_specified_bytes() {
    let flash = chip();
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"20.5").unwrap();
    sensor.send_at(b"!", 0x0102).unwrap();

    let mut state = [0; 116];
    state[0..4].copy_from_slice(&crc(b"boiler-7"));
    state[4..8].copy_from_slice(&crc(b"readings\xff\xff\xff\xffboiler-7"));

    let mut expected = vec![0xff; 0x4000];
    for (at, flags, number, payload) in [
        (0, 3, 0, &state[..]),
        (0x1000, 3, 0, &state),
        (0x2000, 3, 0, b"20.5"),
        (0x2010, 0, 0, b""),
        (0x2020, 0x13, 1, b"\x02\x01\0\0\0\0\0\0!"),
        (0x2038, 0, 1, b""),
    ] {
        let frame = frame(at, 1, flags, number, payload);
        expected[at as usize..][..frame.len()].copy_from_slice(&frame);
    }
    assert!(flash.model.chip().bytes == expected, "{:02x?}", &flash.model.chip().bytes[..136]);
}

#[test]
fn a_value_of_any_length_has_the_specified_bytes() {
    for len in 0..=33 {
        let (flash, value) = (chip(), Vec::from_iter(1..=len));
        boot(&CONFIG, &flash).send(&value).unwrap();
        let expected = frame(0x2000, 1, 3, 0, &value);
        assert_eq!(flash.model.chip().bytes[0x2000..][..expected.len()], expected);
    }
}

#[test]
fn the_fields_of_the_state_are_where_the_specification_says() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_cluster_id("west");
    cluster.add_producers(TOPIC, 0, 5);
    wake(&CONFIG, &flash, &cluster, &["1", "2", "3"]);
    let (mut sensor, ticks) = (boot(&CONFIG, &flash), (cluster.timestamp() + 500) >> 10);
    sensor.send_at(b"4", (ticks - 9) << 10).unwrap();
    leave_in_doubt(&mut sensor, &cluster, kafka_sim::Effect::Silence);

    let host = flash.model.find(b"localhost");
    let state = flash.model.chip().bytes[host - 116..host].to_vec();
    let field = |at: usize, len: usize| {
        state[at..at + len].iter().rfold(0, |sum, byte| sum << 8 | i64::from(*byte))
    };
    let leader = i64::from(cluster.leader(TOPIC, 0).unwrap());
    assert_eq!(
        [field(8, 4), field(98, 4)],
        [crc(b"west"), crc(b"localhost:9092")].map(|crc| i64::from(u32::from_le_bytes(crc)))
    );
    assert!(state[12..28] != [0; 16] && field(32, 8) > 0);
    for (at, len, value) in [
        (28, 4, 1),
        (40, 2, 0),
        (42, 4, 3),
        (46, 4, 3),
        (50, 4, 4),
        (54, 4, ticks - 9),
        (58, 8, 8),
        (75, 4, 3),
        (109, 4, leader),
        (113, 2, 9091 + leader),
        (115, 1, 9),
    ] {
        assert_eq!(field(at, len), value, "at {at}");
    }
}

#[test]
fn the_fields_of_the_commands_follow_the_host() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_cluster_id("west");
    cluster.create_topic(COMMANDS, 2);
    cluster.elect_unclean(COMMANDS, 1, 0);
    (0..3).for_each(|_| cluster.append(COMMANDS, 1, None, b"a"));
    let (commands, result) =
        receive(&mut boot(&CONFIG, &flash), &mut Link::new(&cluster), 1, 64, MINUTE);
    assert_eq!((commands.len(), result), (3, Ok(())));

    let bytes = flash.model.chip().bytes[..0x1000].to_vec();
    let host = bytes.windows(9).rposition(|window| window == b"localhost").unwrap();
    // The readings have no leader yet, so their state ends with the length of an empty host.
    assert_eq!(bytes[host - 59 - 116..][..4], crc(b"boiler-7"));
    let state = &bytes[host - 59..host];
    let leader = cluster.leader(COMMANDS, 1).unwrap();
    assert!(state[12..28] != [0; 16]);
    let expected = [
        &crc(b"commands\x01\0\0\0")[..],
        &state[..4],
        &crc(b"west"),
        &state[12..28],
        &3i64.to_le_bytes(),
        &[0],
        &1i32.to_le_bytes(),
        &crc(b"localhost:9092"),
        &state[45..46],
        &[1, 13, 13, 5, 12, 4],
        &leader.to_le_bytes(),
        &(9091 + leader as u16).to_le_bytes(),
        &[9],
    ];
    assert_eq!(state, expected.concat());
}

fn assert_untouched(flash: &Chip, region: Range<u32>, cause: Cause) {
    let before = flash.model.chip().changes;
    assert_eq!(Sensor::open(&CONFIG, flash.clone(), region).err(), Some(cause));
    assert_eq!(flash.model.chip().changes, before);
}

#[test]
fn foreign_data_is_left_until_it_is_erased() {
    let edge = chip();
    futures_lite::future::block_on(async {
        let mut store = edge.model.boot();
        store.push_numbered(1, |_| 20).await.unwrap();
        store.sync().await.unwrap();
    });
    let with_byte = |at: usize| {
        let mut bytes = vec![0xff; 0x4000];
        bytes[at] = 1;
        Flash::with(bytes)
    };
    for model in [edge.model, Flash::foreign(4), with_byte(200), with_byte(0x3fff)] {
        let (cluster, flash) = (cluster(), Chip { model, erased: 0xff });
        assert_untouched(&flash, 0..0x4000, Cause::ForeignData);
        erase(flash.clone(), 0..0x4000).unwrap();
        assert_eq!(wake(&CONFIG, &flash, &cluster, &["1"]).delivered, 1);
    }
}

#[test]
fn one_foreign_byte_is_found_anywhere_in_a_read() {
    for at in 0x2000..0x2040 {
        let flash = chip();
        flash.model.chip().bytes[at] = 0xfe;
        assert_untouched(&flash, 0..0x4000, Cause::ForeignData);
    }
}

#[test]
fn a_region_of_zeros_is_blank_on_any_chip() {
    let flash = Chip { model: Flash::with(vec![0; 0x4000]), erased: 0xff };
    let cluster = cluster();
    (1..200).for_each(|count| assert_eq!(wake(&CONFIG, &flash, &cluster, &["1"]).delivered, count));
}

#[test]
fn a_newer_format_is_left() {
    for at in [0, 0x3000] {
        let flash = chip();
        boot(&CONFIG, &flash).send(b"1").unwrap();
        flash.model.chip().bytes[at..][..16].copy_from_slice(&frame(at as u32, 2, 3, 0, b"new!"));
        assert_untouched(&flash, 0..0x4000, Cause::NewerFormat);
    }
}

#[test]
fn a_store_opens_only_in_its_region() {
    let flash = Chip::blank(8, 0xff);
    Sensor::open(&CONFIG, flash.clone(), 0x1000..0x6000).unwrap().send(b"1").unwrap();
    for region in [0..0x5000, 0x2000..0x7000, 0x1000..0x5000, 0x1000..0x8000] {
        assert_untouched(&flash, region, Cause::ForeignData);
    }
    for region in [0..0, 0..0x3000, 1..0x4001, 0x5000..0x9000] {
        assert_untouched(&flash, region, Cause::InvalidRegion);
    }
    let open =
        |pages: u32| Sensor::open(&CONFIG, Blocking::<32, 128>::blank(20, 0), 0..pages * 128).err();
    assert_eq!((open(19), open(20)), (Some(Cause::InvalidRegion), None));
}

#[test]
fn an_interrupted_erase_never_leads_to_old_sequence_numbers() {
    for cut in 0..20 {
        let (cluster, flash) = (cluster(), Blocking::<4, 128>::blank(20, 0xff));
        let deliver = |value: &[u8]| {
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(value).unwrap();
            flush(&mut sensor, &cluster).unwrap();
        };
        (0..5).for_each(|_| deliver(b"old"));
        flash.model.chip().fault = Some((Fault::Cut(Tear::Partial), cut));
        assert_eq!(erase(flash.clone(), 0..20 * 128), Err(Cause::Flash));
        flash.model.chip().failing = 0;
        if Sensor::open(&CONFIG, flash.clone(), 0..20 * 128).is_err() {
            erase(flash.clone(), 0..20 * 128).unwrap();
        }
        deliver(b"new");
        assert_eq!(log(&cluster).concat(), "old".repeat(5) + "new", "cut at {cut}");
    }
}
