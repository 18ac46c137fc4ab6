//! Timestamps, and clocks that are wrong.

use crate::rig::*;
use kafka_codec::ApiKey;
use kafka_sensor::Sensor;
use kafka_sim::{Cluster, Effect, Fault};

const HOUR_MS: i64 = 3_600_000;

#[test]
fn records_have_their_own_time_or_that_of_sending() {
    let (cluster, flash) = (cluster(), chip());
    let (mut sensor, measured) = (boot(&CONFIG, &flash), cluster.timestamp());
    sensor.send(b"1").unwrap();
    sensor.send_at(b"2", measured).unwrap();
    sensor.send_at(b"3", -5).unwrap();
    cluster.advance(DAY);
    flush(&mut sensor, &cluster).unwrap();
    let days = cluster
        .records(TOPIC, 0, 0)
        .into_iter()
        .map(|record| (record.timestamp - measured) / 86_400_000);
    assert!(days.eq([1, 0, 1]));
}

#[test]
fn a_wrong_clock_costs_no_record() {
    for years in [-50, 1] {
        let (cluster, flash) = (cluster(), chip());
        let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
        link.skew = Some(years * 365 * 86_400_000);
        sensor.send(b"1").unwrap();
        sensor.flush(&mut link, MINUTE).unwrap();
        assert_eq!(cluster.records(TOPIC, 0, 0)[0].timestamp, -1);
    }
}

/// Returns the timestamps in the log as whole hours after now, or `None` for a record without one.
fn hours(cluster: &Cluster) -> Vec<Option<i64>> {
    let hours = |time: i64| (time - cluster.timestamp() + HOUR_MS / 2).div_euclid(HOUR_MS);
    let records = cluster.records(TOPIC, 0, 0).into_iter();
    records.map(|record| (record.timestamp != -1).then(|| hours(record.timestamp))).collect()
}

/// Stores a record for each time, and returns their values.
fn store(sensor: &mut Sensor<'_, Chip, impl AsMut<[u8]>>, times: &[i64]) -> Vec<String> {
    let values = Vec::from_iter((0..times.len()).map(|index| index.to_string()));
    for (value, time) in values.iter().zip(times) {
        sensor.send_at(value.as_bytes(), *time).unwrap();
    }
    values
}

#[test]
fn a_backlog_from_a_clock_on_local_time_takes_a_few_requests() {
    for (skew, expected) in [(Some(2 * HOUR_MS), None), (Some(0), Some(0)), (None, None)] {
        let (cluster, flash) = (cluster(), chip());
        let values = store(&mut boot(&CONFIG, &flash), &[cluster.timestamp() + 2 * HOUR_MS; 24]);
        let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
        link.skew = skew;
        sensor.flush(&mut link, MINUTE).unwrap();
        assert_eq!((log(&cluster), hours(&cluster)), (values, vec![expected; 24]));
        assert_eq!((sensor.status().refused, sensor.status().uncertain), (0, 0));
        assert!(cluster.requests(ApiKey::PRODUCE) <= 5);
        assert_eq!(cluster.complaints(), []);
    }
}

#[test]
fn only_the_times_at_fault_are_replaced() {
    let mut random = fastrand::Rng::with_seed(1);
    for buffer_len in [300, 512, 4_096] {
        let (cluster, flash) = (cluster(), Chip::blank(16, 0xff));
        cluster.configure_topic(TOPIC, "message.timestamp.before.max.ms", "86400000");
        let now = cluster.timestamp();
        // The first two are acceptable.
        let times = [
            now - 5 * HOUR_MS,
            now - HOUR_MS,
            now + 2 * HOUR_MS,
            now - 30 * HOUR_MS,
            0,
            946_684_800_000,
            i64::MAX,
        ];
        let choices = Vec::from_iter((0..300).map(|_| random.usize(..times.len())));
        let mut sensor =
            Sensor::open_with(&CONFIG, flash, 0..0x10000, vec![0; buffer_len]).unwrap();
        let values = store(&mut sensor, &Vec::from_iter(choices.iter().map(|index| times[*index])));
        flush(&mut sensor, &cluster).unwrap();
        let expected = choices.iter().map(|index| Some(*[-5, -1].get(*index).unwrap_or(&0)));
        assert_eq!((log(&cluster), hours(&cluster)), (values, expected.collect()));
        assert_eq!((sensor.status().uncertain, cluster.complaints()), (0, vec![]));
    }
}

#[test]
fn a_full_batch_still_fits_with_other_times() {
    for wrong in [0, 1] {
        let (cluster, flash) = (cluster(), chip());
        let (mut sensor, mut link) = (boot(&CONFIG, &flash), Link::new(&cluster));
        // The differences grow from two bytes to six once the refused records have no time.
        let edge = cluster.timestamp() + HOUR_MS;
        let time = |index| if index % 2 == wrong { edge + 4_000 } else { edge - 4_000 };
        let values = store(&mut sensor, &Vec::from_iter((0..100).map(time)));
        link.skew = None;
        sensor.flush(&mut link, MINUTE).unwrap();
        assert_eq!((log(&cluster), sensor.status().uncertain), (values, 0));
        assert_eq!(hours(&cluster).iter().flatten().count(), 50);
    }
}

#[test]
fn a_broker_that_names_no_records_costs_the_batch_its_times() {
    let (cluster, flash) = (cluster(), chip());
    cluster.limit_api(ApiKey::PRODUCE, 3..=7);
    let (mut sensor, now) = (boot(&CONFIG, &flash), cluster.timestamp());
    let values = store(&mut sensor, &[now - HOUR_MS, now + 2 * HOUR_MS]);
    flush(&mut sensor, &cluster).unwrap();
    assert_eq!((log(&cluster), hours(&cluster)), (values, vec![Some(0); 2]));
}

#[test]
fn a_restart_does_not_repeat_a_batch_whose_times_were_replaced() {
    for config in [CONFIG, CONFIG.producer_id_expiration(DAY)] {
        for effect in [Effect::CutResponse(0), Effect::CutRequest, Effect::Delay] {
            let (cluster, flash) = (cluster(), chip());
            let (mut sensor, now) = (boot(&config, &flash), cluster.timestamp());
            let values = store(&mut sensor, &[now - HOUR_MS, now + 2 * HOUR_MS, 0]);
            cluster.plan([Fault { skip: 1, ..Fault::at(ApiKey::PRODUCE, effect) }]);
            assert!(sensor.flush(&mut Link::new(&cluster), MINUTE / 600).is_err());
            assert_eq!(wake(&config, &flash, &cluster, &[]).uncertain, 0);
            cluster.advance(MINUTE);
            assert_eq!(
                (log(&cluster), hours(&cluster)),
                (values, vec![Some(-1), Some(0), Some(0)])
            );
        }
    }
}
