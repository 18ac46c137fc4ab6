//! A device of the fleet that runs kafka-sensor.

use crate::admin::topic::Topic;
use crate::cuts::ledger::{Class, Counts, Entry, Ledger};
use crate::cuts::{Device, choose_cut};
use crate::device::link::Cut;
use crate::device::{DAY, reading};
use crate::sensor::{PASSWORD, Program, Sasl};
use kafka_sensor::Status;
use std::time::Duration;

/// About the number of writes and erases in a wake.
const FLASH_OPERATIONS: u32 = 80;

pub(super) struct SensorDevice<'a> {
    program: Program<'a>,
    /// `true` if the brokers remember the device's producer for the whole run.
    is_remembered: bool,
    random: fastrand::Rng,
    ledger: Ledger,
}

impl<'a> Device<'a> for SensorDevice<'a> {
    fn new(
        id: usize,
        topics: &'a [Topic<'a>; 3],
        expiration: Duration,
        mut random: fastrand::Rng,
    ) -> Self {
        let index = random.usize(..topics.len());
        let (topic, can_read) = (&topics[index], index != 2);
        let broker = &topic.cluster.brokers[random.usize(..topic.cluster.brokers.len())];
        let (bootstrap, sasl) = match !can_read || random.u8(..4) == 0 {
            true => (&broker.sasl_address, Sasl::Plain { password: PASSWORD }),
            false => (&broker.address, Sasl::None),
        };
        let program = Program {
            sasl,
            expiration: random.bool().then_some(expiration),
            has_clock: random.u8(..3) > 0,
            age: (random.u8(..5) == 0).then_some(2 * DAY),
            ..Program::new(bootstrap, &topic.name, id)
        };
        let Program { has_clock, age, expiration: stated, .. } = program;
        let is_remembered = has_clock && age.is_none() && expiration >= DAY;
        let class = match can_read {
            true => Class::Asks,
            false if is_remembered && stated.is_some() => Class::Knows,
            false => Class::Risks,
        };
        let name = format!(
            "device {id} on {} (clock: {has_clock}, backdated by: {age:?}, stated expiration: {stated:?})",
            topic.name
        );
        Self { program, is_remembered, random, ledger: Ledger::new(id, name, class, true) }
    }

    fn wake(&mut self, has_reading: bool) {
        let value = has_reading.then(|| reading(self.ledger.id, self.ledger.wakes.len()));
        let cut = choose_cut(&mut self.random, FLASH_OPERATIONS).filter(|_| has_reading);
        // If the power returns at once, the sensor may search for a batch that the brokers are still replicating.
        // But a search can also overtake a request that the broker has yet to read. If the broker then forgets the producer
        // between the two copies, which these brokers do every 200 ms, no client can prevent or notice the duplicate.
        let may_return = self.is_remembered || cut != Some(Cut::AfterSend);
        if self.boot(value.as_deref(), cut) && may_return && self.random.u8(..3) == 0 {
            let cut = choose_cut(&mut self.random, FLASH_OPERATIONS);
            self.boot(None, cut);
        }
    }

    fn into_ledger(self) -> Ledger {
        self.ledger
    }
}

impl SensorDevice<'_> {
    /// Runs the program once, and notes its reports. Returns `true` if the power has failed.
    fn boot(&mut self, value: Option<&str>, cut: Option<Cut>) -> bool {
        let wake = self.program.wake(value, cut);
        assert!(!matches!(wake.flushed, Some(Err(_))), "{} is stuck: {wake:?}", self.ledger.name);
        let last = wake.status.map(counts).unwrap_or_default();
        self.ledger.wakes.push(Entry {
            cut: cut.filter(|_| wake.flushed.is_none()),
            resumed: wake.resumed.map(counts),
            last,
            is_stored: wake.is_stored,
            may_repeat: last.uncertain > 0,
        });
        wake.flushed.is_none()
    }
}

fn counts(status: Status) -> Counts {
    let given_up = status.refused + status.dropped + status.lost;
    Counts {
        stored: (status.waiting + status.delivered + given_up).into(),
        delivered: status.delivered.into(),
        refused: given_up.into(),
        uncertain: status.uncertain.into(),
    }
}
