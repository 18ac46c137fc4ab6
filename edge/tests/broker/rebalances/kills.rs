//! The example `archive`, whose processes are killed.

use super::*;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

const KILLS: usize = 50;
const RECORDS: usize = 100_000;

fn start(group: &Group, output: &Path) -> Process {
    let tests = std::env::current_exe().unwrap();
    let mut command = Command::new(tests.ancestors().nth(2).unwrap().join("examples/archive"));
    command.args(["--bootstrap", &BROKER, "--topic", &group.name, "--group", &group.name]);
    command.args(["--session-timeout-ms", &group.session_timeout().as_millis().to_string()]);
    Process(command.arg("--output").arg(output).stderr(Stdio::null()).spawn().unwrap())
}

/// Returns the lines of all files in a folder.
fn lines(directory: &Path) -> Vec<String> {
    let files = fs::read_dir(directory)
        .unwrap()
        .map(|file| fs::read_to_string(file.unwrap().path()).unwrap());
    files.flat_map(|text| text.lines().map(String::from).collect::<Vec<_>>()).collect()
}

#[test]
#[ignore = "needs a broker: tools/conformance/rebalances"]
fn a_service_that_is_killed_during_rebalances_misses_no_record() {
    with_each_protocol("kills", 6, |group| {
        let (directory, mut random) = (tempfile::tempdir().unwrap(), fastrand::Rng::with_seed(1));
        let mut outputs = (0..).map(|number: u32| directory.path().join(number.to_string()));
        let size = || {
            fs::read_dir(&directory)
                .unwrap()
                .map(|file| file.unwrap().metadata().unwrap().len())
                .sum::<u64>()
        };
        let mut services = Vec::from([0, 1].map(|_| start(&group, &outputs.next().unwrap())));
        let (java, values) =
            (group.java(), Vec::from_iter((0..RECORDS).map(|number| format!("{number:06}"))));
        for round in values.chunks(RECORDS / KILLS) {
            // The new member starts a rebalance, and the kill comes while records are flowing.
            services.push(start(&group, &outputs.next().unwrap()));
            let (kill_at, before) = (random.usize(..20), size());
            for (step, chunk) in round.chunks(round.len() / 20).enumerate() {
                if step == kill_at {
                    let mut victim = services.swap_remove(random.usize(..services.len()));
                    assert_eq!(victim.0.try_wait().unwrap(), None, "it has ended by itself");
                }
                for value in chunk {
                    group
                        .producer
                        .send(&group.name, Record::keyed(value.as_bytes(), value.as_bytes()))
                        .unwrap();
                }
                thread::sleep(SECOND / 25);
            }
            wait_until(|| size() > before);
        }
        let read = || BTreeSet::from_iter(lines(directory.path()).into_iter().chain(java.values()));
        wait_until(|| read().is_superset(&values.iter().cloned().collect()));
        let (archived, by_java) = (lines(directory.path()).len(), java.values().len());
        println!("{}: {archived} lines, and {by_java} read by Java", group.protocol);
        assert!(archived > RECORDS / 10 && by_java > 0);
    });
}
