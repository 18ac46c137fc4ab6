//! Measures and tests a fleet of sleeping sensors on real brokers. `tools/simulation/fleet/run` starts the brokers and this program.

mod admin;
mod bench;
mod changes;
mod cluster;
mod cuts;
mod device;
mod memory;
mod refusals;
mod sensor;

use crate::cluster::Cluster;
use crate::cuts::Client;
use std::process::ExitCode;

const USAGE: &str = "\
usage: kafka-codec-fleet COMMAND, where DIR is the directory of a cluster from tools/scripts/cluster

  bench DIR OLD_DIR MQTT_PORT MQTT_LOGIN_PORT   the cost of a wake, on Kafka 4.4, on 3.9 and on mosquitto
  tls DIR CERTIFICATES MQTT_PORT                the cost of a wake over TLS, on Kafka and on mosquitto
  cuts DIR DEVICES EXPIRATION_MS SEED           random power cuts, while leaders move if there are several brokers
  changes DIR                                   moved leaders, forgotten producers, a recreated topic and a replaced cluster
  refusals DIR                                  whether a batch that a former leader refuses is in the log
  memory DIR                                    the heap and disk space that a broker needs for a producer
  sensors DIR DEVICES EXPIRATION_MS SEED        the same as `cuts`, with kafka-sensor
  sensor-wakes DIR OLD_DIR                      the cost of a wake of kafka-sensor, on Kafka 4.4 and on 3.9
  sensor-commands DIR                           the cost of a wake of kafka-sensor with commands, on two brokers
  sensor-denials DIR                            the status of kafka-sensor with a wrong password and without ACLs
  sensor-faults DIR                             kafka-sensor with wrong clocks, lasting refusals and fetch quotas
  sensor-new-topics DIR                         the first wake of kafka-sensor, on a broker that creates topics on demand";

fn main() -> ExitCode {
    let arguments = Vec::from_iter(std::env::args().skip(1));
    match run(&Vec::from_iter(arguments.iter().map(String::as_str))) {
        Some(true) => ExitCode::SUCCESS,
        Some(false) => ExitCode::FAILURE,
        None => {
            eprintln!("{USAGE}");
            ExitCode::from(2)
        }
    }
}

/// Returns `false` if a target is missed or a record is lost or doubled, and `None` for wrong arguments. Other failures panic.
fn run(arguments: &[&str]) -> Option<bool> {
    match *arguments {
        ["bench", dir, old_dir, port, login_port] => {
            let ports = [port.parse().ok()?, login_port.parse().ok()?];
            return Some(bench::run(&Cluster::open(dir), &Cluster::open(old_dir), ports));
        }
        ["tls", dir, certificates, port] => {
            return Some(bench::tls::run(&Cluster::open(dir), certificates, port.parse().ok()?));
        }
        [command @ ("cuts" | "sensors"), dir, devices, expiration_ms, seed] => {
            let client = if command == "cuts" { Client::Edge } else { Client::Sensor };
            let expiration = std::time::Duration::from_millis(expiration_ms.parse().ok()?);
            let (devices, seed) = (devices.parse().ok()?, seed.parse().ok()?);
            return Some(cuts::run(&Cluster::open(dir), client, devices, expiration, seed));
        }
        ["sensor-wakes", dir, old_dir] => {
            return Some(bench::sensor::run(&Cluster::open(dir), &Cluster::open(old_dir)));
        }
        ["sensor-commands", dir] => {
            return Some(bench::sensor::run_with_commands(&Cluster::open(dir)));
        }
        ["sensor-faults", dir] => return Some(sensor::faults::run(&Cluster::open(dir))),
        ["sensor-new-topics", dir] => sensor::faults::new_topics::run(&Cluster::open(dir)),
        ["sensor-denials", dir] => sensor::denials::run(&Cluster::open(dir)),
        ["changes", dir] => changes::run(&Cluster::open(dir)),
        ["refusals", dir] => refusals::run(&Cluster::open(dir)),
        ["memory", dir] => memory::run(&Cluster::open(dir)),
        _ => return None,
    }
    Some(true)
}
