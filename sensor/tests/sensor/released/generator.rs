//! Writes the images of a release, each with the log that its cluster has at that moment.

use super::device::{Chip, ErasesToZero, LargePages, Link, SmallPages};
use super::story::{self, COMMANDS, COMPLETED, CONFIG, CONFIRMED, Scenario, TIMEOUT};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sensor::Commands;
use kafka_sim::{Cluster, Effect, Fault};
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The number of readings in each wake that wraps the rings.
const READINGS_PER_WAKE: u32 = 16;
/// The number of readings in the batch in doubt.
const IN_DOUBT: u32 = 3;

pub(super) fn main() {
    let set = PathBuf::from(std::env::args_os().nth(1).expect("usage: generator DIRECTORY"));
    for scenario in [
        Scenario::InUse,
        Scenario::Backlog,
        Scenario::DoubtWritten,
        Scenario::DoubtUnwritten,
        Scenario::Commands,
    ] {
        let logs = [
            write_image::<SmallPages>(&set, scenario),
            write_image::<LargePages>(&set, scenario),
            write_image::<ErasesToZero>(&set, scenario),
        ];
        assert!(logs.iter().all(|log| *log == logs[0]), "the log depends on the flash");
        fs::write(set.join(scenario.name()).with_extension("log"), &logs[0]).unwrap();
    }
}

/// Plays a scenario on a blank chip, and writes its image. Returns the log of the readings.
fn write_image<C: Chip>(set: &Path, scenario: Scenario) -> Vec<u8> {
    let (cluster, mut chip) = (story::new_cluster(), C::blank());
    wrap_rings(&cluster, &mut chip);
    match scenario {
        Scenario::InUse => {}
        Scenario::Backlog => story::send(&mut chip.boot(&CONFIG), scenario.waiting()),
        Scenario::DoubtWritten => {
            leave_in_doubt(&cluster, &mut chip, scenario, Effect::CutResponse(0))
        }
        Scenario::DoubtUnwritten => {
            leave_in_doubt(&cluster, &mut chip, scenario, Effect::CutRequest)
        }
        Scenario::Commands => confirm_commands(&cluster, &mut chip),
    }
    let directory = set.join(C::name());
    fs::create_dir_all(&directory).unwrap();
    fs::write(directory.join(scenario.name()).with_extension("bin"), chip.bytes()).unwrap();
    story::fetch_log(&cluster)
}

/// Completes the first readings.
fn wrap_rings(cluster: &Cluster, chip: &mut impl Chip) {
    // With other producers and a refusal, the producer id, the epoch and the code of the refusal are not zero.
    cluster.create_topic("others", 1);
    cluster.add_producers("others", 0, 300);
    cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Refuse(ErrorCode::InvalidRecord))]);
    let wakes = (1..COMPLETED).step_by(READINGS_PER_WAKE as usize);
    for numbers in std::iter::once(0..1).chain(wakes.map(|first| first..first + READINGS_PER_WAKE))
    {
        let mut sensor = chip.boot(&CONFIG);
        // The broker refuses the first reading, which releases since 0.2.0 report as an error.
        let is_refused = numbers.contains(&0);
        story::send(&mut sensor, numbers);
        let result = sensor.flush(&mut Link::new(cluster), TIMEOUT);
        assert!(is_refused || result.is_ok(), "{result:?}");
    }
    let first = story::value(0);
    let has_first = chip.bytes().windows(first.len()).any(|bytes| bytes == first);
    assert!(!has_first, "the ring of the records has not wrapped");
}

/// Ends a wake before the sensor retries a batch that has met `effect`, and stores the other readings of the scenario.
fn leave_in_doubt(cluster: &Cluster, chip: &mut impl Chip, scenario: Scenario, effect: Effect) {
    let mut sensor = chip.boot(&CONFIG);
    story::send(&mut sensor, COMPLETED..COMPLETED + IN_DOUBT);
    cluster.plan([Fault::at(ApiKey::PRODUCE, effect)]);
    sensor.flush(&mut Link::new(cluster), Duration::from_millis(100)).unwrap_err();
    story::send(&mut sensor, COMPLETED + IN_DOUBT..scenario.waiting().end);

    let written = if scenario == Scenario::DoubtWritten { IN_DOUBT } else { 0 };
    assert_eq!(cluster.end_offset(story::READINGS, 0), i64::from(COMPLETED - 1 + written));
}

/// Confirms the first commands, and loses the power while the program has the next one.
fn confirm_commands(cluster: &Cluster, chip: &mut impl Chip) {
    let (mut sensor, mut link, mut buffer) = (chip.boot(&CONFIG), Link::new(cluster), [0; 256]);
    let mut commands = Commands::new(COMMANDS, 0, &mut buffer).unwrap();
    for offset in 0..=CONFIRMED {
        let command = commands.receive(&mut sensor, &mut link, TIMEOUT).unwrap().unwrap();
        assert_eq!(command.offset, i64::from(offset));
        if offset < CONFIRMED {
            commands.confirm(&mut sensor).unwrap();
        }
    }
}
