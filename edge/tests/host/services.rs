//! What `docs/clients/connecting.md#managed-clusters` says about hosts.

use crate::broker::{Broker, wait_until};
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Record};
use kafka_sim::Service;

#[test]
fn a_backlog_stays_below_the_request_limit_of_event_hubs() {
    let directory = tempfile::tempdir().unwrap();
    for (len, has_store) in [(1_000, false), (100, false), (1_000, true)] {
        let broker = Broker::start();
        broker.cluster(|it| it.imitate(Service::EventHubs));
        broker.cluster(|it| it.create_topic("readings", 1));
        broker.set_offline(true);
        let builder = Client::builder(Options::new(&broker.address));
        let kafka = match has_store {
            true => builder.store(FileStore::open(directory.path().join("queue")).unwrap()).start(),
            false => builder.start(),
        };
        let count = 2_500_000 / len;
        for _ in 0..count {
            kafka.send("readings", Record::new(&vec![7; len])).unwrap();
        }
        broker.set_offline(false);
        wait_until(|| kafka.status().delivered == count as u64);
        assert_eq!(broker.cluster(|it| it.end_offset("readings", 0)), count as i64);
    }
}
