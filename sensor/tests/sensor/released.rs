//! Stores that earlier releases have written, which today's code has to take over without a loss or a duplicate.
//!
//! `tools/released/stores` writes `released/images/COMMIT`. `flash-WORD-PAGE-ERASED/SCENARIO.bin` is the image of a chip, and
//! `SCENARIO.log` has the batches that the cluster had at that moment. If a test fails, fix the sensor, and not the image.

mod device;
// The script builds this against a release. It is a module here so that it is formatted and linted.
#[allow(dead_code)]
mod generator;
mod story;

use device::{Chip, ErasesToZero, LargePages, Link, SmallPages};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sensor::{Commands, Status};
use kafka_sim::Cluster;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;
use story::{COMMANDS, COMPLETED, CONFIG, CONFIRMED, POSTED, READINGS, Scenario, TIMEOUT};

/// The times for which the device is off before the upgrade. After the second, the broker has forgotten the producer.
const PAUSES: [Duration; 2] = [Duration::from_secs(60), Duration::from_secs(3 * 86_400)];

#[test]
fn a_store_in_use_continues() {
    check(Scenario::InUse);
}

#[test]
fn a_backlog_is_delivered() {
    check(Scenario::Backlog);
}

#[test]
fn a_batch_in_doubt_that_the_log_has_is_not_written_again() {
    check(Scenario::DoubtWritten);
}

#[test]
fn a_batch_in_doubt_that_the_log_lacks_is_resent() {
    check(Scenario::DoubtUnwritten);
}

#[test]
fn commands_continue_after_the_confirmed_one() {
    check(Scenario::Commands);
}

/// Checks the images of a scenario from every release.
fn check(scenario: Scenario) {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/sensor/released/images");
    let sets: Vec<PathBuf> = root.read_dir().unwrap().map(|set| set.unwrap().path()).collect();
    let newest = root.join(&include_str!("../../../tools/released/commit")[..7]);
    assert!(sets.contains(&newest), "the last release has no images: run tools/released/stores");
    for set in sets {
        for pause in PAUSES {
            check_image::<SmallPages>(&set, scenario, pause);
            check_image::<LargePages>(&set, scenario, pause);
            check_image::<ErasesToZero>(&set, scenario, pause);
        }
    }
}

fn check_image<C: Chip>(set: &Path, scenario: Scenario, pause: Duration) {
    let path = set.join(C::name()).join(scenario.name()).with_extension("bin");
    println!("{} after {pause:?}", path.display());
    let mut chip = C::blank();
    chip.bytes().copy_from_slice(&fs::read(path).unwrap());
    let cluster = story::new_cluster();
    let log = fs::read(set.join(scenario.name()).with_extension("log")).unwrap();
    story::batches(&log).for_each(|batch| _ = cluster.append_batch(READINGS, 0, &batch));
    cluster.advance(pause);
    let (logged, upgraded_at) = (cluster.end_offset(READINGS, 0), cluster.timestamp());

    let stored = scenario.waiting().end;
    expect_status(&mut chip, COMPLETED, stored);
    wake(&cluster, &mut chip, stored..stored + 1);
    let is_in_doubt = matches!(scenario, Scenario::DoubtWritten | Scenario::DoubtUnwritten);
    assert_eq!(cluster.requests(ApiKey::FETCH) > 0, is_in_doubt, "only a doubt needs a search");
    assert!(is_in_doubt || cluster.requests(ApiKey::METADATA) == 0, "the leader is forgotten");

    // These wakes reuse every page that the release has written.
    let end = stored + 1 + 160;
    (stored + 1..end).step_by(16).for_each(|first| wake(&cluster, &mut chip, first..first + 16));
    expect_status(&mut chip, end, end);
    expect_log(&cluster, end, logged, upgraded_at);

    // The wakes so far had no commands, so they must have kept the offset as it was.
    let first = if scenario == Scenario::Commands { CONFIRMED } else { 0 };
    assert_eq!(receive(&cluster, &mut chip), Vec::from_iter((first..POSTED).map(story::command)));
    cluster.append(COMMANDS, 0, None, &story::command(POSTED));
    assert_eq!(receive(&cluster, &mut chip), [story::command(POSTED)]);
}

/// Boots, stores the readings with these numbers, and delivers all that wait.
fn wake(cluster: &Cluster, chip: &mut impl Chip, numbers: std::ops::Range<u32>) {
    let mut sensor = chip.boot(&CONFIG);
    story::send(&mut sensor, numbers);
    sensor.flush(&mut Link::new(cluster), TIMEOUT).unwrap();
}

/// Boots, and returns the values of the commands, each of which it confirms.
fn receive(cluster: &Cluster, chip: &mut impl Chip) -> Vec<Vec<u8>> {
    let (mut sensor, mut link, mut buffer) = (chip.boot(&CONFIG), Link::new(cluster), [0; 256]);
    let (mut commands, mut values) = (Commands::new(COMMANDS, 0, &mut buffer).unwrap(), Vec::new());
    while let Some(command) = commands.receive(&mut sensor, &mut link, TIMEOUT).unwrap() {
        values.push(command.value.unwrap().to_vec());
        commands.confirm(&mut sensor).unwrap();
    }
    values
}

/// Boots, and checks the counts of a store that has taken `stored` readings and has completed `completed` of them.
fn expect_status(chip: &mut impl Chip, completed: u32, stored: u32) {
    let Status { waiting, delivered, refused, dropped, lost, uncertain, refusal, doubt, .. } =
        chip.boot(&CONFIG).status();
    assert_eq!((waiting, delivered), (stored - completed, completed - 1));
    assert_eq!((refused, refusal), (1, Some(ErrorCode::InvalidRecord)));
    assert_eq!((dropped, lost, uncertain, doubt), (0, 0, 0, None));
}

/// Checks that the log has the readings before `end` once and in order, from one producer without a gap in its sequence.
///
/// Today's code has written those from the offset `logged` on, after the time `upgraded_at`.
fn expect_log(cluster: &Cluster, end: u32, logged: i64, upgraded_at: i64) {
    let records = cluster.records(READINGS, 0, 0);
    assert_eq!(records.len(), end as usize - 1);
    for (number, record) in (1..).zip(records) {
        assert_eq!(record.value, story::value(number));
        match story::own_timestamp(number) {
            Some(time) => assert_eq!(record.timestamp, time, "reading {number}"),
            None if record.offset < logged => {}
            None => assert!((upgraded_at..=cluster.timestamp()).contains(&record.timestamp)),
        }
    }

    assert_eq!(cluster.requests(ApiKey::INIT_PRODUCER_ID), 0);
    let log = story::fetch_log(cluster);
    let first = story::batches(&log).next().unwrap().header();
    for header in story::batches(&log).map(|batch| batch.header()) {
        assert_eq!(header.producer_id, first.producer_id);
        assert_eq!(header.producer_epoch, first.producer_epoch);
        assert_eq!(i64::from(header.base_sequence), header.base_offset);
    }
}
