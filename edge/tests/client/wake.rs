//! What a wake of a sleeping sensor costs, and what it may never do to save that. `tools/simulation/fleet` measures real brokers.

mod brokers;
mod doubt;
mod idle;
mod sensor;
mod spread;
mod surprises;
mod usual;

use kafka_edge::Options;
use kafka_sim::{Cluster, Link, Settings};
use std::time::Duration;

const SECOND: Duration = Duration::from_secs(1);
const MINUTE: Duration = Duration::from_secs(60);
const DAY: Duration = Duration::from_secs(86_400);
/// Without an id, each wake would begin with a request for a producer id.
const DEVICE: &[u8] = b"sensor-7";
const OPTIONS: Options<'_> = Options::new("localhost:9092").device_id(DEVICE);
const TOPIC: &str = "readings";

/// Returns a cluster with one partition of readings, behind a link with a round trip of 200 ms.
fn cluster(settings: Settings) -> Cluster {
    let cluster = Cluster::new(Settings { creates_topics: false, ..settings });
    cluster.set_link(Link::default().round_trip(SECOND / 5));
    cluster.create_topic(TOPIC, 1);
    cluster
}

fn one_broker() -> Cluster {
    cluster(Settings { brokers: 1, ..Settings::default() })
}

/// Returns the numbers of the readings in a partition, without the records of others.
fn log(cluster: &Cluster, partition: i32) -> Vec<u32> {
    let values = cluster.values(TOPIC, partition).into_iter().filter(|value| value.len() == 20);
    values.filter_map(|value| String::from_utf8(value).ok()?.parse().ok()).collect()
}
