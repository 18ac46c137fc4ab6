//! Checks that kafka-sensor copes with a real broker's checks of timestamps, its lasting refusals and its quotas.

mod clocks;
pub(crate) mod new_topics;
mod quotas;
mod refusals;

use crate::admin::warm_up;
use crate::cluster::Cluster;
use crate::sensor::Wake;
use kafka_codec::ApiKey;
use std::thread;
use std::time::Duration;

/// A name, which is also that of the trial's topic, and a function that panics if the sensor fails the trial.
type Trial = (&'static str, fn(&Cluster, &str));

/// Runs all trials, and returns `true` if the sensor has passed each. The broker must not create topics on demand.
pub(crate) fn run(cluster: &Cluster) -> bool {
    warm_up(cluster);
    println!(
        "| Trial | Result | Connections | Produce | Fetch | Asleep |\n|---|---|---|---|---|---|"
    );
    let mut failed = run_together(cluster, clocks::TRIALS);
    failed.extend(run_together(cluster, refusals::TRIALS));
    // All sensors have the same client id, so a quota would also apply to the other trials.
    failed.extend(quotas::TRIALS.chunks(1).flat_map(|trial| run_together(cluster, trial)));
    failed.iter().for_each(|name| eprintln!("failed: {name}"));
    failed.is_empty()
}

/// Runs each trial in a thread, since most of their time is spent asleep. Returns the names of those that have failed.
fn run_together(cluster: &Cluster, trials: &[Trial]) -> Vec<&'static str> {
    thread::scope(|scope| {
        let threads = Vec::from_iter(
            trials.iter().map(|&(name, trial)| (name, scope.spawn(move || trial(cluster, name)))),
        );
        threads.into_iter().filter_map(|(name, thread)| thread.join().err().map(|_| name)).collect()
    })
}

/// Prints a wake as a row of the table.
fn print_row(name: &str, wake: &Wake) {
    let result = wake.flushed.expect("has power");
    let (produces, fetches) = (requests(wake, ApiKey::PRODUCE), requests(wake, ApiKey::FETCH));
    let (connections, asleep) = (wake.cost.connections, asleep(wake));
    println!("| {name} | {result:?} | {connections} | {produces} | {fetches} | {asleep:.1?} |");
}

fn requests(wake: &Wake, api: ApiKey) -> usize {
    wake.cost.requests.iter().filter(|(key, _)| *key == api).count()
}

/// Returns the time for which the sensor has asked to sleep. Unlike the duration of a wake, it does not grow with the load.
fn asleep(wake: &Wake) -> Duration {
    wake.sleeps.iter().sum()
}
