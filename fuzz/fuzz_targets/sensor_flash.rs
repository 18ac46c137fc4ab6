//! kafka-sensor opens any flash image, stores records in it and delivers them, without a panic or a loop. It leaves a refused
//! image untouched.
//!
//! The input is a list of steps of four bytes, each of which runs the sensor or changes the image. Some steps take further bytes
//! as the new contents, and give them a valid checksum.
#![no_main]

use fastrand::Rng;
use kafka_codec_fuzz::{Flash, Modem, stored};
use kafka_sensor::{Cause, Config, Sensor};
use kafka_sim::Cluster;
use libfuzzer_sys::fuzz_target;
use std::ops::Range;

const PAGE: usize = 256;
const SIZE: usize = 8 * PAGE;
const MAX_STEPS: usize = 24;
/// The number of steps of the modem within which the sensor has to deliver a full store.
const MAX_DELIVERY: usize = 1_000;
const TOPIC: &str = "a";

/// The integers at which the counts and positions in a saved state could overflow.
const EXTREMES: [&[u8]; 8] = [
    &0_i64.to_le_bytes(),
    &i16::MAX.to_le_bytes(),
    &i32::MAX.to_le_bytes(),
    &u32::MAX.to_le_bytes(),
    &(u32::MAX - 1).to_le_bytes(),
    &i64::MIN.to_le_bytes(),
    &i64::MAX.to_le_bytes(),
    &u64::MAX.to_le_bytes(),
];

// The layout of a frame, as docs/spec/sensor-format.md specifies it.
const UNIT: usize = 8;
const MAGIC: u8 = 0xb1;
const HEADER_LEN: usize = 8;
const CRC_LEN: usize = 4;

type Image = [u8; SIZE];
/// A forged frame can claim that the chip erases to zero, and then the sensor writes over zeros.
type Store<'a> = Sensor<'a, Flash<'a, PAGE, false>>;

fuzz_target!(init: check_seal(), |input: &[u8]| run(input));

fn run(mut input: &[u8]) {
    let mut rng = Rng::with_seed(input.split_off_first().copied().unwrap_or(0).into());
    let config = Config::new("localhost:9092", TOPIC, b"key").drop_oldest(rng.bool());
    let cluster = Cluster::default();
    cluster.create_topic(TOPIC, 1);
    let (mut modem, mut image, mut is_forged) =
        (Modem::new(&cluster, &mut rng), [0xff; SIZE], false);

    for _ in 0..MAX_STEPS {
        let &[step, page, offset, byte] = take(&mut input, 4) else { break };
        let page_start = usize::from(page) * PAGE % SIZE;
        let (at, page_end, len) =
            (page_start + usize::from(offset), page_start + PAGE, byte.into());
        match step % 12 {
            // A wake whose power fails after some steps.
            0..4 => boot(&config, &mut image, |sensor| {
                let timestamp = if page % 2 == 0 { -1 } else { cluster.timestamp() };
                _ = send(sensor, &[byte; 255][..len], timestamp);
                _ = (0..offset % 32).any(|_| modem.step(sensor));
                modem.close();
            }),
            4 => image[at] ^= byte,
            5 => image[at..SIZE.min(at + len)].fill(0xff),
            6 => image[at..page_end].fill(byte),
            7 => overwrite(&mut image[at..], take(&mut input, len)),
            8 => forge(&mut image, at - at % UNIT, take(&mut input, len)),
            9 => edit(&mut image, page, offset, take(&mut input, len % 9)),
            _ => edit(&mut image, page, offset, EXTREMES[len % EXTREMES.len()]),
        }
        is_forged |= step % 12 >= 8;
    }

    boot(&config, &mut image, |sensor| {
        let is_stored = send(sensor, b"last", -1).is_ok();
        let count = stored(&sensor.status());
        let is_done = (0..MAX_DELIVERY).any(|_| {
            // A forged frame can claim that the chip erases to zero, or have a newer version in a place that `open` does not read.
            let is_refused =
                matches!(sensor.status().cause, Some(Cause::Flash | Cause::NewerFormat));
            is_forged && is_refused || modem.step(sensor)
        });
        let status = sensor.status();
        assert_eq!(stored(&status), count, "{status:?}");
        assert!(is_done, "the sensor is stuck: {status:?}");
        // Frames with a valid checksum are trusted.
        let is_delivered = cluster.values(TOPIC, 0).iter().any(|value| value == b"last");
        assert!(is_forged || is_delivered == is_stored, "{status:?}");
    });
}

/// Removes up to `len` bytes from the start of `input`.
fn take<'i>(input: &mut &'i [u8], len: usize) -> &'i [u8] {
    input.split_off(..len.min(input.len())).expect("is within the input")
}

/// Opens the image, and runs `program` unless the sensor refuses it.
fn boot(config: &Config<'_>, image: &mut Image, program: impl FnOnce(&mut Store<'_>)) {
    let before = *image;
    match Sensor::open(config, Flash(image), 0..SIZE as u32) {
        Ok(mut sensor) => program(&mut sensor),
        Err(cause) => assert!(*image == before, "the image has changed despite {cause:?}"),
    }
}

fn send(sensor: &mut Store<'_>, value: &[u8], timestamp: i64) -> Result<(), Cause> {
    let (before, sent) = (stored(&sensor.status()), sensor.send_at(value, timestamp));
    assert_eq!(stored(&sensor.status()), before.wrapping_add(sent.is_ok().into()), "{sent:?}");
    sent
}

fn overwrite(place: &mut [u8], bytes: &[u8]) {
    place.iter_mut().zip(bytes).for_each(|(old, new)| *old = *new);
}

/// Writes a valid frame at `at`, if it fits the page. `bytes` has its flags, its number and its payload.
fn forge(image: &mut Image, at: usize, bytes: &[u8]) {
    let Some((&[flags, n0, n1, n2, n3], payload)) = bytes.split_first_chunk() else { return };
    let header = [MAGIC, flags, payload.len() as u8, 0, n0, n1, n2, n3];
    overwrite(&mut image[at..], &[&header, payload].concat());
    seal(image, at);
}

/// Overwrites a part of the frame number `index` in the image, and keeps its checksum valid.
fn edit(image: &mut Image, index: u8, offset: u8, bytes: &[u8]) {
    let frames = (0..SIZE).step_by(UNIT).filter(|at| image[*at] == MAGIC);
    let frames = Vec::from_iter(frames.filter_map(|at| checked_range(image, at)));
    if let Some(frame) = frames.iter().cycle().nth(index.into()) {
        overwrite(&mut image[frame.start + usize::from(offset) % frame.len()..frame.end], bytes);
        seal(image, frame.start);
    }
}

/// Returns the bytes before the checksum of the frame at `at`, unless the frame reaches beyond its page.
fn checked_range(image: &Image, at: usize) -> Option<Range<usize>> {
    let len = usize::from(u16::from_le_bytes([image[at + 2], image[at + 3]]));
    let size = (HEADER_LEN + len + CRC_LEN).next_multiple_of(UNIT);
    (at % PAGE + size <= PAGE).then_some(at..at + size - CRC_LEN)
}

/// Writes the checksum of the frame at `at`.
fn seal(image: &mut Image, at: usize) {
    const CRC: crc::Crc<u32> = crc::Crc::<u32>::new(&crc::CRC_32_ISCSI);
    let Some(range) = checked_range(image, at) else { return };
    let place = [at, SIZE, PAGE, UNIT].map(|word| (word as u32).to_le_bytes());
    let crc = CRC.checksum(&[place.as_flattened(), &image[range.clone()]].concat());
    overwrite(&mut image[range.end..], &crc.to_le_bytes());
}

/// Checks that [`seal`] computes the sensor's checksum. After a change of the format, forged frames would be ignored unnoticed.
fn check_seal() {
    let (config, mut image) = (Config::new("localhost:9092", TOPIC, b"key"), [0xff; SIZE]);
    boot(&config, &mut image, |sensor| sensor.send(b"value").expect("has room"));
    let written = image;
    seal(&mut image, 0);
    assert!(image[0] == MAGIC && image == written, "the format of frames has changed");
}
