//! A device of the fleet that runs kafka-edge.

use crate::admin::topic::Topic;
use crate::cuts::ledger::{Class, Counts, Entry, Ledger};
use crate::cuts::{Device, choose_cut};
use crate::device::link::Plan;
use crate::device::{DAY, RETENTION, Sensor, plain, reading};
use kafka_edge::Status;
use std::time::Duration;

pub(super) struct EdgeDevice<'a> {
    sensor: Sensor<'a>,
    random: fastrand::Rng,
    ledger: Ledger,
}

impl<'a> Device<'a> for EdgeDevice<'a> {
    fn new(
        id: usize,
        topics: &'a [Topic<'a>; 3],
        expiration: Duration,
        mut random: fastrand::Rng,
    ) -> Self {
        let index = random.usize(..topics.len());
        let (topic, can_read) = (&topics[index], index != 2);
        let broker = &topic.cluster.brokers[random.usize(..topic.cluster.brokers.len())];
        let logs_in = !can_read || random.u8(..4) == 0;
        let mut sensor =
            Sensor::new(if logs_in { &broker.sasl_address } else { &broker.address }, &topic.name);
        if logs_in {
            sensor.options = sensor.options.sasl(plain());
        }
        let (states_expiration, is_keyed) = (random.bool(), random.bool());
        if states_expiration {
            sensor.options = sensor.options.producer_id_expiration(expiration, RETENTION);
        }
        sensor.has_clock = random.u8(..3) > 0;
        sensor.age = (random.u8(..5) == 0).then_some(2 * DAY);
        sensor.key = is_keyed.then(|| format!("sensor-{id}"));
        let is_remembered = sensor.has_clock && sensor.age.is_none() && expiration >= DAY;
        let class = match can_read {
            true => Class::Asks,
            false if states_expiration && is_remembered => Class::Knows,
            false => Class::Risks,
        };
        let name = format!(
            "device {id} on {} (clock: {}, backdated by: {:?}, stated expiration: {states_expiration}, key: {is_keyed})",
            topic.name, sensor.has_clock, sensor.age
        );
        Self { sensor, random, ledger: Ledger::new(id, name, class, is_keyed) }
    }

    fn wake(&mut self, has_reading: bool) {
        let cut = choose_cut(&mut self.random, 24).filter(|_| has_reading);
        let value = has_reading.then(|| reading(self.ledger.id, self.ledger.wakes.len()));
        let wake = self.sensor.wake(value.as_deref(), Plan { cut, ..Plan::default() });
        self.ledger.wakes.push(Entry {
            cut: cut.filter(|_| wake.was_cut),
            resumed: wake.resumed.as_ref().map(counts),
            last: counts(&wake.status),
            is_stored: wake.is_stored || wake.is_delivered,
            may_repeat: wake.may_repeat,
        });
    }

    fn into_ledger(self) -> Ledger {
        self.ledger
    }
}

fn counts(status: &Status) -> Counts {
    let Status { stored, delivered, refused, uncertain, .. } = *status;
    Counts { stored, delivered, refused, uncertain }
}
