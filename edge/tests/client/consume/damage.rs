//! Batches that are larger than the fetch buffer, and arrive damaged.

use super::*;

const PAUSE: Duration = Duration::from_millis(100);

/// Returns a cluster with one batch of values of these sizes.
fn with_batch(sizes: impl Iterator<Item = usize>) -> (Cluster, Vec<Vec<u8>>) {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    cluster.create_topic("commands", 1);
    let values = Vec::from_iter(
        sizes
            .zip(0..)
            .map(|(len, first): (_, usize)| (first..first + len).map(|byte| byte as u8).collect()),
    );
    produce(&cluster, "commands", 0, &values, Compression::None);
    (cluster, values)
}

/// Returns the first `count` values, as the manual's `Memory` reads them.
fn read(cluster: &Cluster, count: usize) -> Reader {
    let mut device = device::<4096>(cluster, Options::new("localhost:9092"));
    let mut reader = Reader::new(&device, 256, Start::Oldest);
    while reader.count() < count {
        if !reader.read() {
            device.step(PAUSE);
        }
        assert!(cluster.now() < Duration::from_secs(600), "{}", device.kafka.status());
    }
    reader
}

#[test]
fn no_damaged_record_is_returned_whichever_copy_is_damaged() {
    let mut cut = 0;
    for seed in 0..400 {
        let mut random = fastrand::Rng::with_seed(seed);
        let longest = *random.choice(&[30, 200, 700, 6_000]).unwrap();
        let count = 2 + random.usize(6_000..60_000) / longest;
        let (cluster, values) = with_batch((0..count).map(|_| random.usize(..longest)));
        let corrupt = Fault::at(ApiKey::FETCH, Effect::Corrupt);
        let broken = Fault::at(ApiKey::FETCH, Effect::CutResponse(random.usize(..9_000)));
        let faults = [&corrupt, &corrupt, &broken];
        cluster.plan(faults.map(|fault| Fault { skip: random.u32(..4), ..fault.clone() }));
        let reader = read(&cluster, count);
        assert!(reader.values[&0] == values && reader.missed == 0, "seed {seed}");
        cut += reader.cut;
    }
    assert!(cut > 0, "no long value was damaged");
}

#[test]
fn a_batch_of_16_kb_is_downloaded_twice_and_a_long_value_once() {
    for (count, len, percent) in [(160, 93, 220), (900, 10, 220), (1, 16_000, 110)] {
        let (cluster, values) = with_batch(std::iter::repeat_n(len, count));
        let before = cluster.traffic();
        assert_eq!(read(&cluster, count).values[&0], values);
        let after = cluster.traffic();
        let bytes =
            after.bytes_sent + after.bytes_received - before.bytes_sent - before.bytes_received;
        assert!(bytes <= 16_384 * percent / 100, "{count} records take {bytes} bytes");
    }
}

#[test]
fn damage_after_a_skipped_record_repeats_nothing() {
    let mut damaged = 0;
    for seed in 0..300 {
        let mut random = fastrand::Rng::with_seed(seed);
        // The second long record often follows the first.
        let first = random.usize(..220);
        let long = [first, first + [1, random.usize(..100)][random.usize(..2)]];
        let (cluster, _) =
            with_batch((0..221).map(|at| if long.contains(&at) { 3_000 } else { 20 }));
        cluster
            .plan([Fault { skip: random.u32(..4), ..Fault::at(ApiKey::FETCH, Effect::Corrupt) }]);
        let mut device = device::<4096>(&cluster, Options::new("localhost:9092"));
        let mut consumer = device.kafka.subscribe("commands", Start::Oldest).unwrap();
        let mut events = Vec::new();
        while cluster.now() < Duration::from_secs(30) {
            match consumer.try_item_in(&mut [0; 256]) {
                Some(Item::Record(record)) => events.push((record.offset as usize, false)),
                Some(Item::Long { begin, .. }) => {
                    events.push((begin.offset as usize, true));
                    consumer.skip_rest();
                }
                Some(other) => panic!("seed {seed}: {other:?}"),
                None => device.step(PAUSE),
            }
        }
        assert_eq!(
            events,
            Vec::from_iter((0..221).map(|at| (at, long.contains(&at)))),
            "seed {seed}"
        );
        damaged += u32::from(cluster.faults()[0].count == 0);
    }
    assert!(damaged > 200, "{damaged}");
}
