//! The traffic of a device's month, and its comparison with what a consumer has read.

use crate::device::radio::Radio;
use crate::device::reading;
use crate::month::{CUTS, Client, HOURS, Row};
use std::collections::BTreeSet;
use std::fmt;

#[derive(Default)]
pub(super) struct Tally {
    up: usize,
    down: usize,
    cuts: usize,
    pub(super) sent_commands: Vec<String>,
    pub(super) outcome: Outcome,
}

#[derive(Default)]
pub(super) struct Outcome {
    /// The readings in the order in which the consumer has read them.
    pub(super) readings: Vec<String>,
    /// The number of readings that the device reports as uncertain.
    pub(super) uncertain: usize,
    /// The number of wakes that have searched the log.
    pub(super) searches: usize,
    /// The commands in the order in which the device has received them.
    pub(super) commands: Vec<String>,
}

impl Tally {
    pub(super) fn add_wake(&mut self, radio: &Radio) {
        let cost = radio.meter.cost();
        self.up += cost.up;
        self.down += cost.down;
        self.cuts += usize::from(radio.is_off());
    }

    /// Returns the descriptions of the checks that have failed. Lost and doubled readings of MQTT are results, and no faults.
    pub(super) fn faults(&self, row: Row) -> Vec<&'static str> {
        let Outcome { readings, uncertain, searches, commands } = &self.outcome;
        let mut commands = commands.clone();
        // Both clients may receive a command again after a cut.
        commands.dedup();
        let mut faults = vec![
            // The signature of a handshake varies in length, so a wake can end just before a cut at its last bytes.
            (self.cuts + 1 < CUTS, "has missed power cuts"),
            (commands != self.sent_commands, "has missed or reordered commands"),
        ];
        if let Client::Kafka { has_clock, .. } = row.client {
            faults.extend([
                (self.lost() > 0, "has lost readings"),
                (self.doubled() > *uncertain, "has doubled readings without counting them"),
                (self.doubled() == 0 && !readings.is_sorted(), "has reordered readings"),
                (has_clock && *searches > 0, "has searched within the stated expiration"),
                (!has_clock && *searches == 0, "has never searched; choose another seed"),
            ]);
        }
        faults.into_iter().filter_map(|(is_true, fault)| is_true.then_some(fault)).collect()
    }

    fn lost(&self) -> usize {
        (0..HOURS).filter(|hour| !self.outcome.readings.contains(&reading(0, *hour))).count()
    }

    fn doubled(&self) -> usize {
        self.outcome.readings.len() - BTreeSet::from_iter(&self.outcome.readings).len()
    }

    pub(super) fn print_header() {
        println!(
            "\n| A month | Bytes | Up | Down | Lost | Doubled | Uncertain | Searches | Commands |"
        );
        println!("|---|---|---|---|---|---|---|---|---|");
    }
}

impl fmt::Display for Tally {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { up, down, outcome: Outcome { uncertain, searches, commands, .. }, .. } = self;
        write!(f, "{} | {up} | {down} | {} | {} | ", up + down, self.lost(), self.doubled())?;
        write!(f, "{uncertain} | {searches} | {}", commands.len())
    }
}
