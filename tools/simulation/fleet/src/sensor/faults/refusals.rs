//! After a refusal that only a person can end, a wake finishes its other work, and returns the cause long before its timeout.

use super::{Trial, asleep, print_row};
use crate::admin::topic::Topic;
use crate::cluster::Cluster;
use crate::sensor::{PASSWORD, Program, Sasl};
use kafka_codec::ErrorCode;
use kafka_sensor::Cause;
use std::time::{Duration, Instant};

pub(super) const TRIALS: &[Trial] = &[
    ("password-flush", |cluster, name| run(cluster, name, Call::Flush, Refusal::Password)),
    ("password-receive", |cluster, name| run(cluster, name, Call::Receive, Refusal::Password)),
    ("no-write-flush", |cluster, name| run(cluster, name, Call::Flush, Refusal::NoWrite)),
    ("no-write-receive", |cluster, name| run(cluster, name, Call::Receive, Refusal::NoWrite)),
    ("no-read-receive", |cluster, name| run(cluster, name, Call::Receive, Refusal::NoRead)),
    ("no-readings-flush", |cluster, name| run(cluster, name, Call::Flush, Refusal::NoReadings)),
    ("no-readings-receive", |cluster, name| run(cluster, name, Call::Receive, Refusal::NoReadings)),
    ("no-commands-receive", |cluster, name| run(cluster, name, Call::Receive, Refusal::NoCommands)),
];

const TIMEOUT: Duration = Duration::from_secs(60);
const MAX_CONNECTIONS: usize = 4;
const MAX_ASLEEP: Duration = Duration::from_secs(15);

#[derive(Clone, Copy, PartialEq)]
enum Call {
    Flush,
    Receive,
}

#[derive(Clone, Copy)]
enum Refusal {
    /// The password is wrong.
    Password,
    /// No ACL allows WRITE on the topic of the readings.
    NoWrite,
    /// No ACL allows READ on the topic of the commands.
    NoRead,
    /// The topic of the readings is deleted.
    NoReadings,
    /// The topic of the commands is deleted.
    NoCommands,
}

impl Refusal {
    fn code(self) -> ErrorCode {
        match self {
            Self::Password => ErrorCode::SaslAuthenticationFailed,
            Self::NoWrite | Self::NoRead => ErrorCode::TopicAuthorizationFailed,
            Self::NoReadings | Self::NoCommands => ErrorCode::UnknownTopicOrPartition,
        }
    }

    fn spares_readings(self) -> bool {
        matches!(self, Self::NoRead | Self::NoCommands)
    }

    fn spares_commands(self) -> bool {
        matches!(self, Self::NoWrite | Self::NoReadings)
    }
}

/// Runs a wake that works, and two that are refused. The first of those still has the stored leader, and the second does not.
fn run(cluster: &Cluster, name: &str, call: Call, refusal: Refusal) {
    let readings = Topic::create(cluster, name, 1, &[]);
    let commands = Topic::create(cluster, &format!("{name}-commands"), 1, &[]);
    let mut program = Program {
        sasl: Sasl::Plain { password: PASSWORD },
        commands: (call == Call::Receive).then_some(&commands.name),
        ..Program::new(&cluster.brokers[0].sasl_address, name, 0)
    };
    program.deliver("1");

    match refusal {
        Refusal::Password => program.sasl = Sasl::Plain { password: "wrong" },
        Refusal::NoWrite => readings.allow_only_read(),
        Refusal::NoRead => commands.allow_only_write(),
        Refusal::NoReadings => readings.delete(),
        Refusal::NoCommands => commands.delete(),
    }
    program.timeout = TIMEOUT;
    let gets_commands = call == Call::Receive && refusal.spares_commands();
    for (value, stored) in [("2", 1), ("3", 2)] {
        if gets_commands {
            commands.append("", value);
        }
        let start = Instant::now();
        let wake = program.wake(Some(value), None);
        print_row(name, &wake);
        assert_eq!(wake.flushed, Some(Err(Cause::Broker(refusal.code()))), "{name}");
        let waiting = wake.status.expect("has power").waiting;
        assert_eq!(waiting, if refusal.spares_readings() { 0 } else { stored }, "{name}");
        assert_eq!(wake.commands, Vec::from_iter(gets_commands.then_some(value)), "{name}");

        assert!(start.elapsed() < TIMEOUT, "{name}: the call has lasted until its timeout");
        assert!(asleep(&wake) <= MAX_ASLEEP, "{name}: {:?}", wake.sleeps);
        assert!(wake.cost.connections <= MAX_CONNECTIONS, "{name}: {:?}", wake.cost);
    }
    if refusal.spares_readings() {
        assert_eq!(readings.values(), ["1", "2", "3"]);
    }
}
