//! kafka-sensor across restarts and lost responses.

use super::cluster::{CLUSTER, Topic, unix_ms};
use super::device::{self, Flash};
use super::{PATIENCE, retry};
use embedded_storage::nor_flash::ReadNorFlash;
use kafka_sensor::{Action, ApiKey, Cause, Config, Sensor, Status, Time};
use std::io::{Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};
use test_support::blocking::Blocking;

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_sensor_with_a_clock_delivers_once_across_power_cuts() {
    deliver_across_cuts("sensor-with-clock", true);
}

#[test]
#[ignore = "needs a broker: tools/conformance/other-brokers/test"]
fn a_sensor_without_a_clock_delivers_once_across_power_cuts() {
    deliver_across_cuts("sensor-without-clock", false);
}

fn deliver_across_cuts(name: &str, has_clock: bool) {
    let (mut topic, flash) = (Topic::create(name, [2, 1]), device::erased());
    let config = Config::new(CLUSTER.address(0), name, b"key").partition(1);
    let wake = |value: Option<&str>, cut| wake(&config, &flash, has_clock, value, cut);
    let (mut expected, mut count) = (Vec::new(), 0);
    for leader in [1, 0, 2] {
        topic.move_leaders([2, leader]);
        for cut in [None, Some(Cut::BeforeRequest), Some(Cut::BeforeResponse), None] {
            // A search has to pass the batch of another producer.
            topic.append(1, "other");
            count += 1;
            expected.extend(["other".into(), count.to_string()]);
            let (mut status, mut requests) = wake(Some(&count.to_string()), cut);
            if let Some(cut) = cut {
                (status, requests) = wake(None, None);
                // A broker that drops the second copy must not hide a search that has missed the first.
                let [has_searched, has_resent] =
                    [ApiKey::FETCH, ApiKey::PRODUCE].map(|api| requests.contains(&api));
                assert!(has_searched, "{cut:?}: {requests:?}");
                assert_eq!(has_resent, cut == Cut::BeforeRequest, "{cut:?}: {requests:?}");
            }
            let counts = (status.waiting, status.delivered, status.uncertain);
            assert_eq!(counts, (0, count, 0), "{cut:?}: {status:?}, {requests:?}");
        }
    }
    assert_eq!(topic.values(1), expected);
}

/// The moment of the first Produce request at which the power fails.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Cut {
    BeforeRequest,
    /// The broker has responded, and the sensor does not get it.
    BeforeResponse,
}

/// Boots, stores `value`, and runs until it is delivered or the power fails. Returns the status and the requests.
fn wake(
    config: &Config<'_>,
    flash: &Flash,
    has_clock: bool,
    value: Option<&str>,
    cut: Option<Cut>,
) -> (Status, Vec<ApiKey>) {
    let flash = Blocking { model: flash.clone(), erased: 0xff };
    let region = 0..flash.capacity() as u32;
    let mut sensor = Sensor::open(config, flash, region).unwrap();
    if let Some(value) = value {
        sensor.send(value.as_bytes()).unwrap();
    }
    let (boot, mut stream, mut requests) = (Instant::now(), None, Vec::new());
    let (mut chunk, mut len) = ([0; 128], 0);
    retry(|| {
        let millis = boot.elapsed().as_millis() as u32;
        let now = Time { millis, unix_millis: has_clock.then(unix_ms) };
        match sensor.poll(now, &chunk[..std::mem::take(&mut len)], None) {
            Action::Connect { host, port, .. } => {
                let opened = stream.insert(TcpStream::connect((host, port)).unwrap());
                opened.set_read_timeout(Some(PATIENCE)).unwrap();
            }
            Action::Write { bytes, .. } => {
                // Without SASL, a write has one request. Its API key follows its size.
                let api = ApiKey(i16::from_be_bytes([bytes[4], bytes[5]]));
                if api == ApiKey::PRODUCE && cut == Some(Cut::BeforeRequest) {
                    return Ok(());
                }
                requests.push(api);
                stream.as_ref().unwrap().write_all(bytes).unwrap();
            }
            Action::Read { .. } => {
                len = stream.as_ref().unwrap().read(&mut chunk).unwrap();
                assert!(len > 0, "the broker has closed the connection after {requests:?}");
                if requests.last() == Some(&ApiKey::PRODUCE) && cut.is_some() {
                    return Ok(());
                }
            }
            Action::Close => stream = None,
            Action::Sleep { millis } => std::thread::sleep(Duration::from_millis(millis.into())),
            Action::Done => return Ok(()),
        }
        let status = sensor.status();
        assert!(
            matches!(status.cause, None | Some(Cause::Pending | Cause::Broker(_))),
            "{status:?}"
        );
        Err(format!("{status:?}"))
    });
    (sensor.status(), requests)
}
