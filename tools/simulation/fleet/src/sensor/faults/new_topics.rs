//! A topic that the broker creates on demand works in the first wake, although it looks like a deleted one until then.

use super::asleep;
use crate::admin::warm_up;
use crate::cluster::Cluster;
use crate::sensor::{Program, Wake};
use kafka_sensor::{Cause, ErrorCode};
use std::thread;
use std::time::Duration;

const ROUNDS: usize = 6;
/// The number of devices that wake together, so that the broker has several topics to create.
const DEVICES: usize = 8;

/// Wakes new devices whose topics do not exist. The broker needs `auto.create.topics.enable=true`.
pub(crate) fn run(cluster: &Cluster) {
    warm_up(cluster);
    let mut wakes = Vec::new();
    for round in 0..ROUNDS {
        thread::scope(|scope| {
            let ids = round * DEVICES..(round + 1) * DEVICES;
            let threads =
                Vec::from_iter(ids.map(|id| scope.spawn(move || first_wake(cluster, id))));
            wakes.extend(threads.into_iter().map(|thread| thread.join().expect("the wake works")));
        });
    }
    let connections = wakes.iter().map(|wake| wake.cost.connections).max().unwrap_or_default();
    let asleep = wakes.iter().map(asleep).max().unwrap_or_default();
    println!(
        "{} devices with new topics needed at most {connections} connections, and slept for at most {asleep:.1?}.",
        wakes.len()
    );

    let topics = Vec::from_iter((0..wakes.len()).map(readings_topic));
    let logged = cluster.dump(&Vec::from_iter(topics.iter().map(String::as_str)));
    let mut ids = Vec::from_iter(logged.iter().map(|(_, id)| id.parse().unwrap_or(usize::MAX)));
    ids.sort_unstable();
    assert_eq!(ids, Vec::from_iter(0..wakes.len()));
}

/// Delivers the id of the device as its reading. Every second device also asks for commands, and must not create their topic.
fn first_wake(cluster: &Cluster, id: usize) -> Wake {
    let (readings, commands) = (readings_topic(id), format!("new-commands-{id}"));
    let program = Program {
        commands: id.is_multiple_of(2).then_some(&commands),
        timeout: Duration::from_secs(60),
        ..Program::new(cluster.address(), &readings, id)
    };
    let wake = program.wake(Some(&id.to_string()), None);
    let missing = Cause::Broker(ErrorCode::UnknownTopicOrPartition);
    assert_eq!(
        wake.flushed,
        Some(program.commands.map_or(Ok(()), |_| Err(missing))),
        "{id}: {wake:?}"
    );
    wake
}

fn readings_topic(id: usize) -> String {
    format!("new-readings-{id}")
}
