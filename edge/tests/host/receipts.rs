//! The partitions and offsets of delivered records.

use crate::broker::{Broker, wait_until};
use kafka_codec::ApiKey;
use kafka_edge::host::Client;
use kafka_edge::{FileStore, Options, Outcome, Reason, Record, RefusalCause};
use kafka_sim::{Cluster, Effect, Fault, Settings};

fn logs(cluster: &Cluster) -> Vec<Vec<Vec<u8>>> {
    (0..5).map(|partition| cluster.values("readings", partition)).collect()
}

#[test]
fn each_receipt_names_the_place_of_its_record_also_after_a_lost_response() {
    for has_store in [false, true] {
        let (broker, directory) = (
            Broker::with(Settings { partitions: 5, ..Settings::default() }),
            tempfile::tempdir().unwrap(),
        );
        broker.cluster(|it| {
            it.plan([Fault { skip: 3, ..Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0)) }])
        });
        let builder = Client::builder(Options::new(&broker.address)).max_request_size(16 << 10);
        let kafka = match has_store {
            true => builder.store(FileStore::open(directory.path().join("store")).unwrap()).start(),
            false => builder.start(),
        };
        // With the metadata, the others get their partitions at once.
        kafka.outcome(kafka.send("readings", Record::keyed(b"first", b"0")).unwrap());
        let values = Vec::from_iter((1..20_000).map(|number: u32| number.to_string().into_bytes()));
        let tickets = Vec::from_iter(
            values.iter().map(|value| kafka.send("readings", Record::keyed(value, value)).unwrap()),
        );
        kafka.flush();

        let (logs, mut unknown) = (broker.cluster(logs), 0);
        for (ticket, value) in tickets.iter().zip(&values) {
            let receipt = kafka.receipt(*ticket).unwrap();
            let log = &logs[receipt.partition as usize];
            assert!(
                receipt
                    .offset
                    .map_or_else(|| log.contains(value), |offset| log[offset as usize] == *value)
            );
            unknown += usize::from(receipt.offset.is_none());
        }
        // Only a recovery finds records without their offsets.
        assert!(if has_store { (1..10_000).contains(&unknown) } else { unknown == 0 }, "{unknown}");
        assert_eq!(logs.concat().len(), 20_000);
        assert!(logs.iter().all(|log| log.is_sorted_by_key(|value| (value.len(), value.clone()))));
    }
}

#[test]
fn invalid_records_take_no_offsets() {
    let broker = Broker::start();
    broker.cluster(|it| {
        it.create_topic("readings", 1);
        it.configure_topic("readings", "cleanup.policy", "compact");
    });
    let kafka = Client::new(&broker.address);
    let records = [Record::keyed(b"key", b"20.5"), Record::new(b"20.5")].repeat(1_000);
    let tickets = Vec::from_iter(records.iter().map(|it| kafka.send("readings", *it).unwrap()));
    kafka.flush();
    for (offset, pair) in (0..).zip(tickets.chunks(2)) {
        assert_eq!(kafka.receipt(pair[0]).unwrap().offset, Some(offset));
        assert_eq!(kafka.refusal_cause(pair[1]), Some(RefusalCause::Invalid));
    }
}

#[test]
fn a_record_that_waits_is_refused_or_is_too_old_has_no_receipt() {
    let broker = Broker::start();
    broker.cluster(|it| {
        it.create_topic("readings", 1);
        it.configure_topic("readings", "max.message.bytes", "200");
    });
    let kafka = Client::builder(Options::new(&broker.address)).max_receipts(3).start();
    let send = |len| kafka.send("readings", Record::new(&vec![0; len])).unwrap();
    let [old, kept, refused, last] = [1, 1, 300, 1].map(send);
    assert_eq!(
        (kafka.outcome(refused), kafka.outcome(last)),
        (Outcome::Refused(Reason::TooLarge), Outcome::Delivered)
    );
    let causes = [refused, last].map(|ticket| kafka.refusal_cause(ticket));
    assert_eq!(causes, [Some(RefusalCause::TooLarge), None]);

    broker.hold_responses(true);
    let waiting = send(1);
    wait_until(|| broker.cluster(|it| it.end_offset("readings", 0)) == 4);
    let offsets =
        [old, kept, refused, last, waiting].map(|ticket| kafka.receipt(ticket).map(|it| it.offset));
    assert_eq!(offsets, [None, Some(Some(1)), None, Some(Some(2)), None]);
    assert_eq!(kafka.outcome(old), Outcome::Delivered);
    broker.hold_responses(false);
}
