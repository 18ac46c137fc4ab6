//! The cost that `kafka-sensor` may have.

use crate::oracle::Work;
use crate::oracle::cost::{Meter, Period};
use crate::world::sensor::Setup;

impl Meter<'_> {
    /// Notes that a sensor wakes with records, so that it has to connect.
    pub fn wake(&mut self) {
        self.wakes += 1;
    }

    pub(super) fn sensor_limits(&self, setup: &Setup, seconds: f64, work: Work) -> [f64; 4] {
        if self.period == Period::Idleness {
            return [0.0; 4];
        }
        let world = self.world;
        let (records, wakes) = (work.records as f64, self.wakes as f64);
        let retries =
            self.retries(seconds) + if self.period == Period::Health { 0.0 } else { 5.0 * wakes };
        // An attempt goes to the stored leader, to a bootstrap address, and to the new leader.
        let attempts = 3.0 * self.disturbances as f64 + wakes + 2.0 * retries;

        // Each connection earns a handshake and a search. One can be open when the period begins.
        let (opened, sent) = (self.used[0] as f64 + 1.0, self.used[1] as f64);
        let requests = 10.0 * opened + 4.0 * records + retries;

        let name = world.topics.iter().map(|topic| topic.name.len()).max().unwrap_or(0);
        let connections =
            opened * (1_000 + world.firmware.secret.len() + 2 * world.metadata_size) as f64;
        let envelopes = sent * (250 + 2 * name) as f64;
        let repeated = if self.period == Period::Health {
            0.0
        } else {
            opened * setup.max_transfer(world) as f64
        };
        let bytes = connections + envelopes + repeated + 6.0 * work.bytes as f64 + 200.0 * records;
        // The program decides when a sensor wakes.
        [attempts, requests, bytes, 0.0]
    }
}
