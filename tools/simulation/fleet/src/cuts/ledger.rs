//! What a device has reported, and its comparison with the log.

use crate::device::link::Cut;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

const CUTS: [&str; 5] =
    ["in flash", "before the send", "during it", "after it", "before the acknowledgement is saved"];

/// The means that a device has to settle a batch in doubt.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Class {
    /// It may read.
    Asks,
    /// It may only write, and knows that the broker remembers its batch.
    Knows,
    /// It may only write, and has to resend without knowing.
    Risks,
}

const CLASSES: [&str; 3] = ["READ and WRITE", "WRITE, within a stated expiration", "WRITE, others"];

pub(super) struct Ledger {
    pub(super) id: usize,
    pub(super) name: String,
    class: Class,
    is_keyed: bool,
    /// The index of a wake is the number of its reading.
    pub(super) wakes: Vec<Entry>,
}

#[derive(Debug)]
pub(super) struct Entry {
    /// The cut that has ended the wake.
    pub(super) cut: Option<Cut>,
    /// The counts after the store was loaded, unless the power failed before.
    pub(super) resumed: Option<Counts>,
    pub(super) last: Counts,
    pub(super) is_stored: bool,
    /// `true` if the device has reported that it may double readings.
    pub(super) may_repeat: bool,
}

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Counts {
    pub(super) stored: u64,
    pub(super) delivered: u64,
    /// The readings that the device has given up.
    pub(super) refused: u64,
    pub(super) uncertain: u64,
}

/// The results of a class.
#[derive(Default)]
struct Group {
    devices: usize,
    stored: usize,
    lost: usize,
    doubled: usize,
    uncertain: u64,
}

#[derive(Default)]
pub(super) struct Totals {
    groups: [Group; CLASSES.len()],
    cuts: [usize; CUTS.len()],
    failures: usize,
}

impl Ledger {
    pub(super) fn new(id: usize, name: String, class: Class, is_keyed: bool) -> Self {
        Self { id, name, class, is_keyed, wakes: Vec::new() }
    }

    /// Compares the reports with the partitions and numbers of the device's readings in the log, and prints what is wrong.
    pub(super) fn audit(&self, log: &[(i32, usize)], totals: &mut Totals) {
        let (mut found, mut partitions) = (BTreeSet::new(), BTreeMap::<_, Vec<_>>::new());
        for &(partition, number) in log.iter().filter(|(_, number)| found.insert(*number)) {
            partitions.entry(partition).or_default().push(number);
        }
        let stored = (0..).zip(&self.wakes).filter(|(_, wake)| wake.is_stored);
        let lost = stored.filter(|(number, _)| !found.contains(number)).count();
        let copies = |number| log.iter().filter(|(_, other)| *other == number).count();
        let doubled = found.iter().filter(|number| copies(**number) > 1).count();
        let last = self.wakes.last().map_or(Counts::default(), |wake| wake.last);
        let is_admitted =
            doubled as u64 <= last.uncertain && self.wakes.iter().any(|wake| wake.may_repeat);
        let faults = [
            (lost > 0, "has lost stored readings"),
            (doubled > 0 && self.class != Class::Risks, "has doubled readings needlessly"),
            (doubled > 0 && !is_admitted, "has doubled readings without reporting it"),
            (!partitions.values().all(|numbers| numbers.is_sorted()), "has reordered readings"),
            (self.is_keyed && partitions.len() > 1, "has sent its key to several partitions"),
            (last.refused > 0, "reports refused readings"),
            ([last.stored, last.delivered] != [found.len() as u64; 2], "has miscounted"),
            (self.has_retracted(), "has retracted a report after a restart"),
        ];
        for (_, fault) in faults.iter().filter(|(is_true, _)| *is_true) {
            totals.failures += 1;
            if totals.failures <= 10 {
                println!("FAILED: {} {fault}. Partitions and readings: {log:?}", self.name);
                self.wakes.iter().for_each(|wake| println!("  {wake:?}"));
            }
        }

        let group = &mut totals.groups[self.class as usize];
        group.devices += 1;
        group.stored += found.len() + lost;
        group.lost += lost;
        group.doubled += doubled;
        group.uncertain += last.uncertain;
        for cut in self.wakes.iter().filter_map(|wake| wake.cut) {
            totals.cuts[match cut {
                Cut::Flash { .. } => 0,
                Cut::BeforeSend => 1,
                Cut::DuringSend => 2,
                Cut::AfterSend => 3,
                Cut::BeforeSave => 4,
            }] += 1;
        }
    }

    /// Returns `true` if a wake begins with fewer stored or delivered readings than an earlier one has reported.
    fn has_retracted(&self) -> bool {
        self.wakes.iter().enumerate().any(|(index, wake)| {
            let mut later = self.wakes[index + 1..].iter().filter_map(|later| later.resumed);
            later.any(|later| {
                later.stored < wake.last.stored || later.delivered < wake.last.delivered
            })
        })
    }
}

impl Totals {
    /// Returns `true` if nothing was wrong, and each kind of cut has happened.
    pub(super) fn has_passed(&self) -> bool {
        self.failures == 0 && !self.cuts.contains(&0)
    }
}

impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let cuts = CUTS.iter().zip(self.cuts).map(|(name, count)| format!("{count} {name}"));
        let sum: usize = self.cuts.iter().sum();
        writeln!(f, "{sum} power cuts: {}\n", Vec::from_iter(cuts).join(", "))?;
        writeln!(
            f,
            "| ACL | Devices | Stored readings | Lost | Doubled | Reported as uncertain |"
        )?;
        writeln!(f, "|---|---|---|---|---|---|")?;
        for (name, group) in CLASSES.iter().zip(&self.groups) {
            let Group { devices, stored, lost, doubled, uncertain } = group;
            writeln!(f, "| {name} | {devices} | {stored} | {lost} | {doubled} | {uncertain} |")?;
        }
        writeln!(f, "\n{} failed checks", self.failures)
    }
}
