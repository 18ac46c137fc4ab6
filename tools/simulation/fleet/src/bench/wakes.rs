//! The wakes of a sensor that only sends.
//!
//! Earlier wakes run with a clock that is behind. Brokers go by the timestamps of records, so they forget the producer of a wake
//! "a week ago" at their next check.

use crate::admin::topic::Topic;
use crate::bench::table::{Budget, Table};
use crate::cluster::Cluster;
use crate::device::link::{Cut, Plan};
use crate::device::modem::Cost;
use crate::device::{DAY, MINUTE, RETENTION, Sensor, plain, reading};
use kafka_edge::Login;
use std::time::Duration;

const CROWD: i64 = 10_000;
const USUAL: Budget = Budget::Both(1, 300);
const WITH_LOGIN: Budget = Budget::Both(1, 450);
const NOW: Duration = Duration::ZERO;

pub(super) fn measure(table: &mut Table, cluster: &Cluster, old: &Cluster) {
    // Retention would delete the records of a week ago.
    let topic = Topic::create(cluster, "readings", 1, &[("retention.ms", "-1")]);
    let mut trial = Trial::new(&topic);
    let new = || Sensor::new(cluster.address(), "readings");
    let logging_in = |topic, login| {
        let sensor = Sensor::new(&cluster.brokers[0].sasl_address, topic);
        Sensor { options: sensor.options.sasl(login), ..sensor }
    };
    let stating =
        || Sensor { options: new().options.producer_id_expiration(DAY, RETENTION), ..new() };

    table.wake("usual wake", &trial.usual(&new()), USUAL);
    topic.add_crowd(CROWD, 0);
    assert!(topic.producers(0).len() as i64 > CROWD);
    table.wake("with 10,000 other producers, as in the rows below", &trial.usual(&new()), USUAL);
    let first = new().deliver(&reading(trial.next_device(), 0), NOW);
    table.wake("first boot", &first.cost, Budget::None);
    table.wake("PLAIN", &trial.usual(&logging_in("readings", plain())), WITH_LOGIN);
    let scram = Login::scram_sha256("alice", "alice-secret", [7; 16]);
    table.wake("SCRAM-SHA-256", &trial.usual(&logging_in("readings", scram)), Budget::None);
    table.wake("after a week off, producer forgotten", &trial.forgotten(&new(), 7 * DAY), USUAL);
    let clockless = Sensor { has_clock: false, ..new() };
    table.wake("without a clock, producer forgotten", &trial.forgotten(&clockless, NOW), USUAL);
    let keyed = Sensor { key: Some("sensor-7".into()), ..new() };
    table.wake("with a key and stale metadata", &trial.usual(&keyed), Budget::RoundTrips(1));

    let cost = trial.in_doubt(&stating(), 10 * MINUTE);
    table.wake("batch in doubt, expiration stated", &cost, Budget::Both(2, 1_000));
    let cost = trial.in_doubt(&new(), 10 * MINUTE);
    table.wake("batch in doubt, expiration not stated", &cost, Budget::None);
    let cost = trial.in_doubt(&stating(), 2 * DAY);
    table.wake("batch in doubt, producer forgotten", &cost, Budget::None);

    topic.allow_only_write();
    let write_only = || logging_in("readings", plain());
    table.wake("PLAIN and WRITE only", &trial.usual(&write_only()), WITH_LOGIN);
    let options = write_only().options.producer_id_expiration(DAY, RETENTION);
    let cost = trial.in_doubt(&Sensor { options, ..write_only() }, 10 * MINUTE);
    table.wake("the same, batch in doubt, expiration stated", &cost, Budget::Both(2, 1_000));

    let topic = Topic::create(old, "readings", 1, &[]);
    let cost = Trial::new(&topic).usual(&Sensor::new(old.address(), "readings"));
    table.wake("usual wake on Kafka 3.9.2, no other producers", &cost, Budget::RoundTrips(2));
}

/// Measures the last wake of new sensors, and checks that their readings are in the log once.
pub(super) struct Trial<'t> {
    topic: &'t Topic<'t>,
    devices: usize,
}

impl<'t> Trial<'t> {
    pub(super) fn new(topic: &'t Topic<'t>) -> Self {
        Self { topic, devices: 0 }
    }

    fn next_device(&mut self) -> usize {
        self.devices += 1;
        self.devices
    }

    /// A sensor wakes every ten minutes.
    pub(super) fn usual(&mut self, sensor: &Sensor<'_>) -> Cost {
        let device = self.next_device();
        sensor.deliver(&reading(device, 0), 10 * MINUTE);
        self.checked(sensor.deliver(&reading(device, 1), NOW).cost)
    }

    fn forgotten(&mut self, sensor: &Sensor<'_>, ago: Duration) -> Cost {
        let device = self.next_device();
        sensor.deliver(&reading(device, 0), ago);
        self.topic.wait_until_forgotten(&reading(device, 0));
        self.checked(sensor.deliver(&reading(device, 1), NOW).cost)
    }

    /// The power failed `ago`, before the acknowledgement was saved. Each other producer wrote once since the wake before that.
    fn in_doubt(&mut self, sensor: &Sensor<'_>, ago: Duration) -> Cost {
        let device = self.next_device();
        sensor.deliver(&reading(device, 0), ago + 10 * MINUTE);
        if ago > DAY {
            self.topic.add_crowd(CROWD, 1);
        }
        sensor.interrupt(&reading(device, 1), ago, Cut::BeforeSave);
        if ago > DAY {
            self.topic.wait_until_forgotten(&reading(device, 0));
        }
        let wake = sensor.wake(None, Plan::default());
        assert_eq!((wake.status.delivered, wake.status.uncertain), (2, 0), "{}", wake.status);
        self.checked(wake.cost)
    }

    fn checked(&self, cost: Cost) -> Cost {
        let expected = [0, 1].map(|number| reading(self.devices, number));
        let values = self.topic.records(0).into_iter().map(|record| record.value);
        assert_eq!(Vec::from_iter(values.filter(|value| expected.contains(value))), expected);
        cost
    }
}
