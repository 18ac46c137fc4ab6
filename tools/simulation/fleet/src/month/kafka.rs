//! The month of a device with kafka-sensor and PLAIN, on a partition that other devices write to.

use crate::admin::topic::Topic;
use crate::cluster::Cluster;
use crate::device::DAY;
use crate::device::radio::Radio;
use crate::month::tally::Outcome;
use crate::month::{Device, HOURS, Hour};
use crate::sensor::{PASSWORD, Program, Sasl};
use kafka_codec::ApiKey;

pub(super) struct KafkaDevice<'a> {
    program: Program<'a>,
    topics: &'a Topics<'a>,
    others: i64,
    /// The number of batches that each of the other devices has written.
    rounds: usize,
    outcome: Outcome,
}

/// The topics of one device, with one partition each. Their names are as long as "readings" and "commands".
pub(super) struct Topics<'a> {
    readings: Topic<'a>,
    commands: Option<Topic<'a>>,
}

impl<'a> Topics<'a> {
    pub(super) fn create(cluster: &'a Cluster, id: usize, has_commands: bool) -> Self {
        // With the device's own timestamps, which are absent or weeks old, the broker would forget its producer id at once.
        let settings = [("message.timestamp.type", "LogAppendTime")];
        let create = |prefix| Topic::create(cluster, &format!("{prefix}-{id:02}"), 1, &settings);
        Self { readings: create("month"), commands: has_commands.then(|| create("order")) }
    }
}

impl<'a> KafkaDevice<'a> {
    pub(super) fn new(
        bootstrap: &'a str,
        topics: &'a Topics<'a>,
        id: usize,
        has_clock: bool,
        others: i64,
    ) -> Self {
        let program = Program {
            sasl: Sasl::Plain { password: PASSWORD },
            has_clock,
            expiration: has_clock.then_some(DAY),
            commands: topics.commands.as_ref().map(|topic| topic.name.as_str()),
            ..Program::new(bootstrap, &topics.readings.name, id)
        };
        Self { program, topics, others, rounds: 0, outcome: Outcome::default() }
    }
}

impl Device for KafkaDevice<'_> {
    fn wake(&mut self, hour: Hour, reading: String, radio: &Radio) {
        // A search starts at the last acknowledgement, so it reads only the hours around a cut. Leaving out the others saves minutes.
        if hour.cut.is_some() || hour.follows_cut {
            self.topics.readings.add_crowd(self.others, self.rounds);
            self.rounds += 1;
        }
        let lag = DAY / 24 * (HOURS - hour.number) as u32;
        self.program.clock_error_ms = -(lag.as_millis() as i64);
        let wake = self.program.wake_with_radio(&reading, radio);
        assert!(radio.is_off() || wake.flushed == Some(Ok(())), "{reading}: {wake:?}");
        let status = wake.status.expect("the sensor has opened its store");
        self.outcome.uncertain = status.uncertain as usize;
        // A wake with commands always fetches, so its searches are not counted.
        let has_fetched = wake.cost.requests.iter().any(|(api, _)| *api == ApiKey::FETCH);
        self.outcome.searches += usize::from(has_fetched && self.topics.commands.is_none());
        self.outcome.commands.extend(wake.commands);
    }

    fn send_command(&mut self, value: &str) {
        self.topics.commands.as_ref().expect("is created").append(&self.program.key, value);
    }

    fn finish(self) -> Outcome {
        let topic = &self.topics.readings;
        let values = topic.cluster.dump(&[&topic.name]).into_iter().map(|(_, value)| value);
        // The records of the other devices are words.
        let readings = values.filter(|value| value.starts_with(char::is_numeric)).collect();
        Outcome { readings, ..self.outcome }
    }
}
