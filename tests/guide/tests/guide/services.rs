//! The calls and the codec's examples work on the simulated Kafka 4.4, and on each imitated service.

#[path = "../../../codec/server/batches.rs"]
mod batches;

use crate::broker::Broker;
use kafka_codec::ErrorCode;
use kafka_sim::{Cluster, Mechanism, Service, Settings};
use std::fs::{self, File};
use std::path::Path;
use std::process::{Command, Stdio};

const GUIDE: &str = env!("CARGO_BIN_EXE_kafka-codec-guide");

const SERVICES: [fn(&Cluster); 5] = [
    |_| {},
    |cluster| cluster.imitate(Service::EventHubs),
    |cluster| cluster.imitate(Service::Redpanda),
    |cluster| cluster.imitate(Service::WarpStream),
    |cluster| cluster.imitate(Service::Kafka2_1),
];

fn start(service: fn(&Cluster), users: Vec<(String, String)>) -> Broker {
    let broker = Broker::with(Settings { users, ..Settings::default() });
    broker.cluster(service);
    broker.cluster(|cluster| {
        cluster.create_topic("t", 1);
        for mechanism in [Mechanism::ScramSha256, Mechanism::ScramSha512, Mechanism::OauthBearer] {
            cluster.enable_sasl_mechanism(mechanism);
        }
    });
    broker
}

/// Runs a program for a limited time, and returns what it prints.
fn run(program: &Path, arguments: &[&str], input: Stdio) -> String {
    assert!(program.exists(), "run `cargo build --examples --all-features`");
    let mut command = Command::new("timeout");
    command.arg("60").arg(program).args(arguments).stdin(input);
    let output = command.output().unwrap();
    assert!(output.status.success(), "{command:?}: {output:?}");
    String::from_utf8(output.stdout).unwrap()
}

fn has_timestamps(cluster: &Cluster) -> bool {
    cluster.records("t", 0, 0).iter().all(|record| record.timestamp > 0)
}

#[test]
fn the_calls_work_on_each_service_with_each_mechanism() {
    // A connection string of Event Hubs is about this long.
    let (user, password) = ("$ConnectionString", &"s".repeat(220));
    for service in SERVICES {
        for mechanism in ["", "PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512", "OAUTHBEARER"] {
            let (users, arguments) = match mechanism {
                "" => (vec![], vec!["t"]),
                _ => (vec![(user.into(), password.into())], vec!["t", mechanism, user, password]),
            };
            let broker = start(service, users);
            let printed =
                run(GUIDE.as_ref(), &[&[&*broker.address], &arguments[..]].concat(), Stdio::null());
            assert!(broker.cluster(has_timestamps));
            assert_eq!(printed, "reading\nonce\npicture\n".repeat(2));
        }
    }
}

#[test]
fn the_examples_work_on_each_service() {
    let [file, copy] =
        ["value", "copy"].map(|name| format!("{}/guide-{name}", env!("CARGO_TARGET_TMPDIR")));
    fs::write(&file, "21.5").unwrap();
    for service in SERVICES {
        let broker = start(service, vec![]);
        let example = |name, arguments: &[&str]| {
            let program = Path::new(GUIDE).with_file_name("examples").join(name);
            run(
                &program,
                &[&[&*broker.address], arguments].concat(),
                File::open(&file).unwrap().into(),
            )
        };
        example("write_records", &["t"]);
        example("upload", &["t", &file]);
        example("async_produce", &["t", "1"]);
        assert_eq!(broker.cluster(|cluster| cluster.end_offset("t", 0)), 3);

        assert!(example("metadata", &[]).contains("topic t\n"));
        for consumer in ["read_records", "consume_in_pieces"] {
            assert_eq!(example(consumer, &["t", "0", "2"]), "0 21.5\n1 21.5\n");
        }
        example("upload", &["t", &copy, "--download", "1"]);
        assert_eq!(fs::read(&copy).unwrap(), b"21.5");
        assert_eq!(
            example("firmware_update", &["t", "2", &copy]),
            "marked for boot, next offset 3\n"
        );
        assert!(fs::read(&copy).unwrap().starts_with(b"async 0\xff"));
        fs::remove_file(&copy).unwrap();
        assert!(broker.cluster(has_timestamps));
    }
}

#[test]
fn each_service_checks_the_records_of_a_batch() {
    for service in SERVICES {
        let broker = start(service, vec![]);
        batches::assert_records_are_checked(
            &broker.address,
            "t",
            broker.cluster(Cluster::timestamp),
            Ok(()),
        );
    }
}

#[test]
fn the_simulator_refuses_what_kafka_refuses() {
    let broker = start(SERVICES[0], vec![]);
    let (now, unreadable) = (broker.cluster(Cluster::timestamp), ErrorCode::UnknownServerError);
    batches::assert_refusals_are_those_of_kafka(&broker.address, "t", now, unreadable);
}

#[test]
fn the_simulator_finds_offsets_by_time() {
    let broker = start(SERVICES[0], vec![]);
    batches::assert_offsets_are_found_by_time(
        &broker.address,
        "t",
        broker.cluster(Cluster::timestamp),
    );
}
