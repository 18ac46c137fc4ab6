//! A site in virtual time: the gateway and each device have a network stack and an address, and kafka-sim is behind a link
//! with a delay, a limited rate and seeded loss. Computing takes no time, and TLS appears only as its round trip.
//!
//! This is a board like any other, so a process can run only one gateway. Each case therefore gets a process.

mod cases;
mod cloud;
mod devices;
mod live;
mod network;
mod peer;
mod site;

use site::Setup;
use std::process::{Command, ExitCode};
use std::{env, ops::Range};

const USAGE: &str = "\
Commands:
  test SEEDS [PATTERN]   Runs the cases whose names contain PATTERN, each with this number of seeds.
  case NAME SEED         Runs one case, and shows the gateway's log.
  fleet [OPTION]...      Prints the delays and the traffic of devices for five minutes. Fails if they do not complete.
  upload [OPTION]...     Prints the rate at which a large request passes.
  live [OPTION]...       Runs in real time, for stock clients at 127.0.0.1 and the topics plant.up and plant.down. It reads
                         the commands `down`, `up` and `report`, and ends with its input. No connection survives `down`.
Options, with their defaults:
  rtt=200       The link's round trip in ms         rate=0      Its bytes a second each way, or no limit
  loss=0        The packets of 1,000 that it loses  seed=0      The seed of the losses and the timing
  brokers=3     Each leads a partition of plant.up  direct=0    With 1, clients do without the gateway
  sensors=0     Up to 120 with kafka-sensor         edges=0     Up to 120 devices with kafka-edge
  every=5000    The ms between their readings       together=0  With 1, they all wake at the same time
  commands=0    With 1, the edges also consume      backlog=0   The records of 1,000 bytes in plant.down
  port=19000    It has to equal `first_port` in the settings
To try other numbers of sockets or connections, let SITE_SETTINGS name a changed copy of firmware/gateway/tests/site.toml.";

fn main() -> ExitCode {
    let arguments = Vec::from_iter(env::args().skip(1));
    run(&Vec::from_iter(arguments.iter().map(String::as_str))).unwrap_or_else(|| {
        eprintln!("{USAGE}");
        ExitCode::from(2)
    })
}

fn run(arguments: &[&str]) -> Option<ExitCode> {
    match *arguments {
        ["test", seeds] => return test(0..seeds.parse().ok()?, ""),
        ["test", seeds, pattern] => return test(0..seeds.parse().ok()?, pattern),
        ["case", name, seed] => {
            let (_, case) = cases::all().find(|(other, _)| *other == name)?;
            case(Setup { seed: seed.parse().ok()?, ..Setup::default() });
        }
        ["fleet", ref options @ ..] => {
            parse(options)?.run(async |site| _ = devices::run(site, 300).await)
        }
        ["upload", ref options @ ..] => parse(options)?.run(async |site| {
            println!("{} bytes a second", peer::upload_rate(site).await);
        }),
        ["live", ref options @ ..] => Setup { is_live: true, ..parse(options)? }.run(live::run),
        _ => return None,
    }
    Some(ExitCode::SUCCESS)
}

/// Returns `None` if there is nothing to run.
fn test(seeds: Range<u64>, pattern: &str) -> Option<ExitCode> {
    let (mut runs, mut failures) = (0, 0);
    for (name, _) in cases::all().filter(|(name, _)| name.contains(pattern)) {
        for seed in seeds.clone().map(|seed| seed.to_string()) {
            let output = Command::new(env::current_exe().unwrap())
                .args(["case", name, &seed])
                .output()
                .unwrap();
            let verdict = if output.status.success() { "ok" } else { "FAILED" };
            println!(
                "{name} {seed}: {verdict} {}",
                String::from_utf8_lossy(&output.stdout).trim_end()
            );
            runs += 1;
            if !output.status.success() {
                println!("{}", String::from_utf8_lossy(&output.stderr));
                failures += 1;
            }
        }
    }
    println!("{failures} of {runs} runs have failed.");
    (runs > 0).then(|| u8::from(failures > 0).into())
}

fn parse(options: &[&str]) -> Option<Setup> {
    let mut setup = Setup::default();
    for option in options {
        let (name, value) = option.split_once('=')?;
        match (name, value.parse().ok()?) {
            ("rtt", value) => setup.round_trip_ms = value,
            ("rate", value) => setup.rate = value,
            ("loss", value @ ..=1_000) => setup.loss_per_mille = value,
            ("seed", value) => setup.seed = value,
            ("brokers", value @ 1..=100) => setup.brokers = value as u16,
            ("direct", value) => setup.is_direct = value > 0,
            ("sensors", value @ ..=120) => setup.sensors = value,
            ("edges", value @ ..=120) => setup.edges = value,
            ("every", value @ 1..) => setup.interval_ms = value,
            ("together", value) => setup.wake_together = value > 0,
            ("commands", value) => setup.has_commands = value > 0,
            ("backlog", value) => setup.backlog = value,
            ("port", value @ 1..65_000) => setup.port = value as u16,
            _ => return None,
        }
    }
    Some(setup)
}
