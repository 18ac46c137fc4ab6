//! The facts that the generator and the tests share. The images depend on them, so they must not change.

use embedded_storage::nor_flash::NorFlash;
use kafka_codec::Message;
use kafka_codec::api::fetch::{FetchPartition, FetchRequest, FetchResponse, FetchTopic};
use kafka_codec::frame::{self, RequestHeader};
use kafka_codec::record::RecordBatch;
use kafka_sensor::{Config, Sensor};
use kafka_sim::{Cluster, Release, Settings};
use std::io::{Read, Write};
use std::ops::Range;
use std::time::Duration;

const BROKER: &str = "localhost:9092";
pub(super) const READINGS: &str = "readings";
pub(super) const COMMANDS: &str = "commands";
/// The bootstrap address is not the leader's, so a wake without Metadata shows that the stored leader was read.
pub(super) const CONFIG: Config<'_> = Config::new(BOOTSTRAP, READINGS, b"boiler-7");
const BOOTSTRAP: &str = "bootstrap:9092";
pub(super) const TIMEOUT: Duration = Duration::from_secs(60);
/// The start of 2026, in milliseconds since 1970.
const WRITTEN_AT: i64 = 1_767_225_600_000;

/// The number of readings that each device has completed. The broker has refused the first, and has the others.
pub(super) const COMPLETED: u32 = 161;
/// The reading that is larger than a page.
const LONG: u32 = COMPLETED + 7;
/// The number of commands in the log.
pub(super) const POSTED: u32 = 5;
/// The number of those that the device has confirmed in [`Scenario::Commands`].
pub(super) const CONFIRMED: u32 = 3;

/// The state of a store. In each, all rings have wrapped.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Scenario {
    /// No reading waits.
    InUse,
    /// Readings with and without their own timestamps wait, and one of them spans pages.
    Backlog,
    /// The log has a batch whose acknowledgement was lost. More readings wait after it.
    DoubtWritten,
    /// A batch was cut off on its way to the broker. More readings wait after it.
    DoubtUnwritten,
    /// Some commands are confirmed, and the next one is received but not confirmed.
    Commands,
}

impl Scenario {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::InUse => "in-use",
            Self::Backlog => "backlog",
            Self::DoubtWritten => "doubt-written",
            Self::DoubtUnwritten => "doubt-unwritten",
            Self::Commands => "commands",
        }
    }

    /// Returns the numbers of the readings that wait.
    pub(super) fn waiting(self) -> Range<u32> {
        let count = match self {
            Self::InUse | Self::Commands => 0,
            Self::Backlog => 12,
            Self::DoubtWritten | Self::DoubtUnwritten => 5,
        };
        COMPLETED..COMPLETED + count
    }
}

/// Returns the value of a reading.
pub(super) fn value(number: u32) -> Vec<u8> {
    let copies = if number == LONG { 180 } else { 1 };
    format!("<{number:04}>").repeat(copies).into()
}

/// Returns the time of a reading's measurement, if it has one. Four readings in a row have one, and the next four do not.
pub(super) fn own_timestamp(number: u32) -> Option<i64> {
    ((number + 7) % 8 < 4).then(|| WRITTEN_AT - 3_600_000 + 1_001 * i64::from(number))
}

/// Stores the readings with these numbers.
pub(super) fn send<F: NorFlash, B: AsMut<[u8]>>(
    sensor: &mut Sensor<'_, F, B>,
    numbers: Range<u32>,
) {
    for number in numbers {
        match own_timestamp(number) {
            Some(time) => sensor.send_at(&value(number), time).unwrap(),
            None => sensor.send(&value(number)).unwrap(),
        }
    }
}

/// Returns the value of the command at `offset`.
pub(super) fn command(offset: u32) -> Vec<u8> {
    format!("command {offset}").into()
}

/// Starts a broker that has the commands, and no readings.
pub(super) fn new_cluster() -> Cluster {
    let (release, begins_at) = (Release::V4_4, WRITTEN_AT);
    let cluster = Cluster::new(Settings { release, begins_at, brokers: 1, ..Settings::default() });
    cluster.add_alias(BOOTSTRAP);
    cluster.create_topic(READINGS, 1);
    cluster.create_topic(COMMANDS, 1);
    (0..POSTED).for_each(|offset| cluster.append(COMMANDS, 0, None, &command(offset)));
    cluster
}

/// Returns the log of the readings, as a Fetch response has it.
pub(super) fn fetch_log(cluster: &Cluster) -> Vec<u8> {
    /// The last version of Fetch that takes the name of a topic.
    const VERSION: i16 = 12;
    let partitions = [FetchPartition::new(0, 0)];
    let topics =
        [FetchTopic { topic: READINGS, partitions: (&partitions).into(), ..Default::default() }];
    let request = FetchRequest { max_wait_ms: 0, ..FetchRequest::new((&topics).into(), 1 << 16) };
    let header = RequestHeader::of(&FetchRequest::SCHEMA, VERSION, 0, None);
    let mut stream = cluster.connect(BROKER).unwrap();
    stream.write_all(frame::encode_request(&header, &request, &mut [0; 256]).unwrap()).unwrap();

    let mut size = [0; 4];
    stream.read_exact(&mut size).unwrap();
    let mut bytes = vec![0; u32::from_be_bytes(size) as usize];
    stream.read_exact(&mut bytes).unwrap();
    let response = frame::decode_response(&FetchResponse::SCHEMA, VERSION, &bytes).unwrap();
    let response: FetchResponse<'_> = response.decode().unwrap();
    response.only().unwrap().records.unwrap_or_default().0.to_vec()
}

/// Returns the batches of a log.
pub(super) fn batches(mut log: &[u8]) -> impl Iterator<Item = RecordBatch<'_>> {
    std::iter::from_fn(move || {
        let (batch, rest) = (!log.is_empty()).then(|| RecordBatch::decode_prefix(log).unwrap())?;
        log = rest;
        Some(batch)
    })
}
