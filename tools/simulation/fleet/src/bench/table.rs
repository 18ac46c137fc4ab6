//! Prints results as Markdown, and counts the targets that are missed.

use crate::device::modem::Cost;

#[derive(Default)]
pub(super) struct Table {
    missed: usize,
}

#[derive(Clone, Copy)]
pub(super) enum Target {
    None,
    AtMost(usize),
}

/// The most that a wake may cost.
#[derive(Clone, Copy)]
pub(super) enum Budget {
    None,
    RoundTrips(usize),
    /// Round trips, and bytes in both directions.
    Both(usize, usize),
}

impl Table {
    pub(super) fn begin_wakes(&self, title: &str) {
        println!("\n| {title} | Connections | Round trips | Up | Down | Target |");
        println!("|---|---|---|---|---|---|");
    }

    pub(super) fn wake(&mut self, name: &str, cost: &Cost, budget: Budget) {
        let (target, is_met) = match budget {
            Budget::None => (String::new(), true),
            Budget::RoundTrips(trips) => (trips.to_string(), cost.round_trips <= trips),
            Budget::Both(trips, bytes) => (
                format!("{trips}; {bytes} bytes"),
                cost.round_trips <= trips && cost.bytes() <= bytes,
            ),
        };
        // A further connection would hide the round trip of its handshake.
        let is_met = is_met && (target.is_empty() || cost.connections == 1);
        self.row(name, &cost.to_string(), &target, is_met);
        if !is_met {
            eprintln!("requests: {:?}", cost.requests);
        }
    }

    pub(super) fn begin_figures(&self) {
        println!("\n| Figure | Measured | Target |\n|---|---|---|");
    }

    pub(super) fn figure(&mut self, name: &str, value: usize, target: Target) {
        let (target, is_met) = match target {
            Target::None => (String::new(), true),
            Target::AtMost(limit) => (format!("at most {limit}"), value <= limit),
        };
        self.row(name, &value.to_string(), &target, is_met);
    }

    fn row(&mut self, name: &str, values: &str, target: &str, is_met: bool) {
        self.missed += usize::from(!is_met);
        println!("| {name} | {values} | {target}{} |", if is_met { "" } else { " **MISSED**" });
    }

    /// Returns `true` if all targets are met.
    pub(super) fn finish(self) -> bool {
        println!("\n{} targets missed", self.missed);
        self.missed == 0
    }
}
