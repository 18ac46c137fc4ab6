//! A site in virtual time: the gateway and each device have a network stack and an address, and kafka-sim is behind a router
//! and a link with a delay, a limited rate and seeded loss. TLS appears only as its round trip, and as the time for
//! which a handshake has the gateway's processor. Nothing else takes time to compute.
//!
//! This is a board like any other, so a process can run only one gateway. Each case therefore gets a process.

mod cases;
mod clock;
mod cloud;
mod device;
mod devices;
mod flash;
mod linux;
mod live;
mod network;
mod peer;
mod processor;
mod random;
mod setup;
mod site;

use setup::{OPTIONS, Setup};
use std::process::{Command, ExitCode};
use std::{env, ops::Range};

const USAGE: &str = "\
Commands:
  test SEEDS [PATTERN]   Runs the cases whose names contain PATTERN, each with this number of seeds.
  case NAME SEED         Runs one case, and shows the gateway's log.
  fleet [OPTION]...      Prints the delays and the traffic of devices. Fails if they do not complete, or if one that loses
                         its power waits for over two minutes while it has some.
  random [OPTION]...     Runs random clients. Fails if their bytes mix, or if a well-behaved one comes to harm.
  upload [OPTION]...     Prints the rate at which a large request passes.
  download [OPTION]...   Prints the rate at which a large fetched batch passes.
  live [OPTION]...       Runs in real time, for stock clients at 127.0.0.1 and the topics plant.up and plant.down. It reads
                         the commands `down`, `up` and `report`, and ends with its input. No connection survives `down`.
The site's gateway also passes CreateTopics. To try other numbers of sockets or connections, let SITE_SETTINGS name a changed
copy of firmware/gateway/tests/site.toml. The script `run` builds this program with it.";

fn main() -> ExitCode {
    let arguments = Vec::from_iter(env::args().skip(1));
    run(&Vec::from_iter(arguments.iter().map(String::as_str))).unwrap_or_else(|| {
        eprintln!("{USAGE}\n{OPTIONS}");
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
        ["fleet", ref options @ ..] => match Setup::parse(options)? {
            setup @ Setup { uptime_s: 1.., .. } => setup.run(devices::require_short_waits),
            setup => setup.run(async move |site| _ = devices::run(site, setup.seconds).await),
        },
        ["random", ref options @ ..] => Setup::parse(options)?.run(random::require_no_harm),
        ["upload", ref options @ ..] => Setup::parse_for_rates(options)?.run(async |site| {
            println!("{} bytes a second", peer::upload_rate(site).await);
        }),
        ["download", ref options @ ..] => Setup::parse_for_rates(options)?.run(async |site| {
            println!("{} bytes a second", peer::download_rate(site).await);
        }),
        ["live", ref options @ ..] => {
            Setup { is_live: true, ..Setup::parse(options)? }.run(live::run)
        }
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
