//! The cost of a wake of kafka-sensor, and the targets for it.

use crate::admin::topic::Topic;
use crate::admin::warm_up;
use crate::bench::table::{Budget, Table};
use crate::cluster::Cluster;
use crate::device::link::Cut;
use crate::device::modem::Cost;
use crate::device::{DAY, reading};
use crate::sensor::{PASSWORD, Program, Sasl};

const CROWD: i64 = 10_000;
const USUAL: Budget = Budget::Both(1, 230);
const WITH_PLAIN: Budget = Budget::Both(1, 400);

/// Prints the table. `cluster` has Kafka 4.4, and `old` 3.9. Returns `true` if all targets are met.
pub(crate) fn run(cluster: &Cluster, old: &Cluster) -> bool {
    warm_up(cluster);
    warm_up(old);
    let topic = &Topic::create(cluster, "readings", 1, &[]);
    let new = |id| Program::new(cluster.address(), &topic.name, id);
    let with_sasl =
        |id, sasl| Program { bootstrap: &cluster.brokers[0].sasl_address, sasl, ..new(id) };
    let mut table = Table::default();
    table.begin_wakes("Wake of kafka-sensor");

    table.wake("usual wake", &usual(topic, &new(1)), USUAL);
    topic.add_crowd(CROWD, 0);
    assert!(topic.producers(0).len() as i64 > CROWD);
    table.wake("with 10,000 other producers, as in the rows below", &usual(topic, &new(2)), USUAL);
    let plain = with_sasl(3, Sasl::Plain { password: PASSWORD });
    table.wake("PLAIN", &usual(topic, &plain), WITH_PLAIN);
    let scram = with_sasl(4, Sasl::ScramSha256 { password: PASSWORD });
    table.wake("SCRAM-SHA-256", &usual(topic, &scram), Budget::None);
    table.wake("first boot", &new(5).deliver(&reading(5, 0)).cost, Budget::None);
    let cost = forgotten(topic, &Program { has_clock: false, ..new(6) });
    table.wake("without a clock, producer forgotten", &cost, Budget::None);
    let cost = in_doubt(topic, &Program { expiration: Some(DAY), ..new(7) });
    table.wake("batch in doubt, expiration stated", &cost, Budget::None);
    table.wake("batch in doubt, expiration not stated", &in_doubt(topic, &new(8)), Budget::None);

    let topic = &Topic::create(old, "readings", 1, &[]);
    let cost = usual(topic, &Program::new(old.address(), &topic.name, 9));
    table.wake("usual wake on Kafka 3.9.2, no other producers", &cost, Budget::None);
    table.finish()
}

/// Prints the table of wakes that also check for commands. `cluster` has two brokers. Returns `true` if all targets are met.
pub(crate) fn run_with_commands(cluster: &Cluster) -> bool {
    warm_up(cluster);
    let [topic, commands] =
        &["readings", "commands"].map(|name| Topic::create(cluster, name, 1, &[]));
    let new = |id| Program {
        commands: Some(&commands.name),
        ..Program::new(cluster.address(), &topic.name, id)
    };
    let with_plain = |id| Program {
        bootstrap: &cluster.brokers[0].sasl_address,
        sasl: Sasl::Plain { password: PASSWORD },
        ..new(id)
    };
    let mut table = Table::default();
    table.begin_wakes("Wake of kafka-sensor with commands");
    let one_trip = Budget::RoundTrips(1);

    if commands.leader(0) != topic.leader(0) {
        commands.move_leader(0);
    }
    let program = new(1);
    table.wake("no command, same leader", &usual(topic, &program), one_trip);
    table.wake("the same with PLAIN", &usual(topic, &with_plain(2)), one_trip);
    let wake = program.wake(None, None);
    assert_eq!(wake.flushed, Some(Ok(())));
    table.wake("no command and no reading", &wake.cost, one_trip);
    let command = reading(1, 0);
    commands.append(&program.key, &command);
    let wake = program.deliver(&reading(1, 2));
    assert_eq!(wake.commands, [command]);
    table.wake("one command of 20 bytes, same leader", &wake.cost, Budget::None);

    commands.move_leader(0);
    table.wake("no command, another leader", &usual(topic, &new(3)), Budget::None);
    table.wake("the same with PLAIN", &usual(topic, &with_plain(4)), Budget::None);
    table.finish()
}

/// Measures the second wake of a new device.
fn usual(topic: &Topic<'_>, program: &Program<'_>) -> Cost {
    let [first, second] = readings(program);
    program.deliver(&first);
    checked(topic, program, program.deliver(&second).cost)
}

fn forgotten(topic: &Topic<'_>, program: &Program<'_>) -> Cost {
    let [first, second] = readings(program);
    program.deliver(&first);
    topic.wait_until_forgotten(&first);
    checked(topic, program, program.deliver(&second).cost)
}

/// Measures the wake after one whose power failed before the acknowledgement was saved.
fn in_doubt(topic: &Topic<'_>, program: &Program<'_>) -> Cost {
    let [first, second] = readings(program);
    program.deliver(&first);
    assert_eq!(program.wake(Some(&second), Some(Cut::BeforeSave)).flushed, None);
    let wake = program.wake(None, None);
    assert_eq!(wake.status.map(|status| (status.delivered, status.uncertain)), Some((2, 0)));
    checked(topic, program, wake.cost)
}

/// Returns two values of 20 bytes that no other device has.
fn readings(program: &Program<'_>) -> [String; 2] {
    [0, 1].map(|number| format!("{}:{number:011}", program.key))
}

/// Returns `cost` if both readings of the device are in the log once.
fn checked(topic: &Topic<'_>, program: &Program<'_>, cost: Cost) -> Cost {
    let values = topic.records(0).into_iter().map(|record| record.value);
    assert_eq!(
        Vec::from_iter(values.filter(|value| value.starts_with(&program.key))),
        readings(program)
    );
    cost
}
