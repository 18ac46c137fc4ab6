//! Sends almost 500 requests to a Kafka cluster, most of them wrong, and compares the answers with those that
//! real brokers have given.
//!
//! The recorded answers are in `kafka-VERSION.txt`. Each line has the label of a request and its answer. If the
//! answers differ between versions of the API, a line for each of them follows. For example,
//! `(t1 (0 NONE base_offset=5))` is an answer about partition 0 of the topic t1, without an error. Other answers
//! are:
//!
//! - `closed`: the broker closes the connection.
//! - `no answer`: the broker answers the next requests, but not this one.
//! - `silence`: the broker does not answer any more, and leaves the connection open.
//!
//! Left out are fields that are null, -1 or empty, texts for people, and what depends on the time or on the
//! settings of the brokers.
//!
//! To record the answers of a release, run `KAFKA_CODEC_RECORD=1 tools/conformance/broker answer_as_recorded`.
//!
//! `./check.sh sim` compares the simulator with these files, and `./check.sh broker` compares real brokers with them.

mod answer;
mod consumers;
mod frames;
mod groups;
mod logins;
mod logs;
mod offsets;
mod probe;
mod produce;
mod topic;
mod topics;

use probe::{Cluster, Probe};
use similar::TextDiff;
use std::time::Duration;
use std::{env, fs, thread};

/// Compares the answers of a cluster with those of Kafka in version `kafka`, such as `4.4.0`. Returns the
/// differences, or an empty text.
///
/// `addresses` are those of the brokers 1 and 2, and one at which clients have to log in as "alice" with the
/// password "alice-secret". `patience` is the time after which a broker without an answer is silent.
///
/// If the environment variable `KAFKA_CODEC_PROBES` is set, only the scenarios whose names contain its value
/// are compared. If `KAFKA_CODEC_RECORD` is set, the answers are written to the file instead.
///
/// # Panics
/// If a broker cannot be reached or sends a malformed response.
pub fn compare(addresses: [String; 3], patience: Duration, kafka: &str) -> String {
    let filter = env::var("KAFKA_CODEC_PROBES").unwrap_or_default();
    let is_chosen = |name: &str| name.contains(&filter);
    let cluster = &Cluster::new(addresses, patience);
    Probe::new(cluster, "warming up", 0).warm_up();
    let scenarios = SCENARIOS.concat().into_iter().filter(|(name, ..)| is_chosen(name));
    // All at the same time, as some of them wait.
    let answers = thread::scope(|scope| {
        let running: Vec<_> =
            scenarios.map(|scenario| scope.spawn(move || run(cluster, scenario))).collect();
        let answers = running.into_iter().map(|answers| answers.join().expect("does not panic"));
        answers.collect::<Vec<_>>().join("\n")
    });
    let file = format!("{}/kafka-{kafka}.txt", env!("CARGO_MANIFEST_DIR"));
    if env::var_os("KAFKA_CODEC_RECORD").is_some() {
        fs::write(file, answers).expect("can be written");
        return String::new();
    }
    let recorded = fs::read_to_string(&file).expect("has been recorded");
    let recorded: Vec<_> = recorded
        .split("\n\n")
        .map(|scenario| scenario.trim_end().to_string() + "\n")
        .filter(|scenario| scenario.lines().next().is_some_and(is_chosen))
        .collect();
    let recorded = recorded.join("\n");
    let difference = TextDiff::from_lines(&recorded, &answers);
    difference.unified_diff().header(&file, "this cluster").to_string()
}

/// Some probes of one API: their name, the versions in which they are sent, and what sends them.
type Scenario = (&'static str, &'static [i16], fn(&mut Probe<'_>));

const SCENARIOS: [&[Scenario]; 8] = [
    frames::SCENARIOS,
    topics::SCENARIOS,
    produce::SCENARIOS,
    logs::SCENARIOS,
    groups::SCENARIOS,
    offsets::SCENARIOS,
    consumers::SCENARIOS,
    logins::SCENARIOS,
];

/// Runs a scenario in all versions, and returns the answers as text.
fn run(cluster: &Cluster, (name, versions, scenario): Scenario) -> String {
    // For each probe its answers, each with the versions that have it.
    let mut probes: Vec<(String, Vec<(Vec<i16>, String)>)> = vec![];
    let (mut answered, mut closed) = (vec![], vec![]);
    for &version in versions {
        let mut probe = Probe::new(cluster, name, version);
        scenario(&mut probe);
        if probe.lines.iter().all(|(_, answer)| answer == "closed") {
            closed.push(version);
            continue;
        }
        answered.push(version);
        for (label, answer) in probe.lines {
            let at = probes.iter().position(|(other, _)| *other == label).unwrap_or_else(|| {
                probes.push((label, vec![]));
                probes.len() - 1
            });
            let answers = &mut probes[at].1;
            match answers.iter_mut().find(|(_, other)| *other == answer) {
                Some((versions, _)) => versions.push(version),
                None => answers.push((vec![version], answer)),
            }
        }
    }
    let mut text = format!("## {name}, {}", numbers(&answered));
    if !closed.is_empty() {
        text += &format!(", closed: {}", numbers(&closed));
    }
    for (label, answers) in probes {
        text += &format!("\n{label}:");
        match &answers[..] {
            [(_, answer)] => text += &format!(" {answer}"),
            _ => {
                for (versions, answer) in &answers {
                    text += &format!("\n    {}: {answer}", numbers(versions));
                }
            }
        }
    }
    text + "\n"
}

fn numbers(versions: &[i16]) -> String {
    versions.iter().map(|version| format!("v{version}")).collect::<Vec<_>>().join(" ")
}
