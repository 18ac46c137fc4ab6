//! Batches that a broker rejects for some of their records.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::stores::cut_at_every_call;
use super::{OPTIONS, assert_values, numbered};
use kafka_edge::{
    ApiKey, Compression, Line, Memory, Options, Outcome, Promise, Reason, Record, Ticket,
};
use kafka_sim::{Effect, Fault};
use std::io::{Read, Write};
use std::time::Duration;
use test_support::disk::Disk;
use test_support::seeds::stride;

const COUNT: usize = 1_000;
const DAY_MS: i64 = 86_400_000;

/// The records that the topic rejects, by their indexes.
type Pattern = fn(usize) -> bool;

const NONE: Pattern = |_| false;
const ALL: Pattern = |_| true;
const ALTERNATING: Pattern = |index| index % 2 == 1;
const RARE: [Pattern; 3] = [|index| index == 0, |index| index == 617, |index| index == COUNT - 1];
const FREQUENT: [Pattern; 4] = [ALL, ALTERNATING, |index| index % 37 < 3, |index| index >= 300];

fn compacted_site() -> Site {
    let site = Site::new("a", &[("t", 1)]);
    site.cluster.configure_topic("t", "cleanup.policy", "compact");
    site
}

fn record(value: &str, is_keyless: bool) -> Record<'_> {
    Record { key: (!is_keyless).then_some(b"key"), ..Record::new(value.as_bytes()) }
}

/// Returns the values of the first `count` records, without the invalid ones.
fn valid_values(count: usize, is_invalid: impl Fn(usize) -> bool) -> Vec<String> {
    let values = numbered("a", 0..count).into_iter().enumerate();
    values.filter(|(index, _)| !is_invalid(*index)).map(|(_, value)| value).collect()
}

#[track_caller]
fn assert_outcomes(outcomes: impl Iterator<Item = Outcome>, is_invalid: impl Fn(usize) -> bool) {
    for (index, outcome) in outcomes.enumerate() {
        let expected =
            if is_invalid(index) { Outcome::Refused(Reason::Invalid) } else { Outcome::Delivered };
        // A device remembers only a few ranges of refused records.
        assert!(outcome == expected || outcome == Outcome::Unknown, "{index}: {outcome:?}");
    }
}

#[derive(Clone, Copy)]
struct Case {
    has_store: bool,
    /// `false` if the brokers support only Produce 7, which has no `record_errors`.
    names_records: bool,
    /// `true` if the brokers support only Produce 6, and answer a missing key with CORRUPT_MESSAGE.
    is_old: bool,
    options: Options<'static>,
    is_keyless: Pattern,
    /// The records whose own timestamp is too far ahead.
    is_early: Pattern,
    /// The error of the device's clock.
    skew: i64,
    /// A fault, and the number of Produce requests before it.
    fault: Option<(Effect, u32)>,
}

const CASE: Case = Case {
    has_store: false,
    names_records: true,
    is_old: false,
    options: OPTIONS,
    is_keyless: NONE,
    is_early: NONE,
    skew: 0,
    fault: None,
};

impl Case {
    /// Sends the records, and checks the log and the reports. Returns the number of Produce requests, and of the records in them.
    #[track_caller]
    fn run(self) -> (u64, usize) {
        let site = compacted_site();
        if self.is_old || !self.names_records {
            site.cluster.limit_api(ApiKey::PRODUCE, 3..=if self.is_old { 6 } else { 7 });
        }
        if self.is_old && self.fault.is_none() {
            // Without it, a needless recovery makes records uncertain.
            site.cluster.disable_api(ApiKey::DESCRIBE_PRODUCERS);
        }
        site.cluster.plan(
            self.fault.map(|(effect, skip)| Fault { skip, ..Fault::at(ApiKey::PRODUCE, effect) }),
        );
        let disk = Disk::with_room(2 * COUNT);
        let mut rig = Rig::unloaded::<262_144, 8, 8>(&site, disk, self.options);
        rig.device.chunk = 4_096;
        let now = site.cluster.timestamp();
        rig.device.steps.set_time(rig.device.uptime, now + self.skew);
        let send = |(index, value): (usize, &String)| {
            let record = record(value, (self.is_keyless)(index));
            let timestamp = if (self.is_early)(index) { now + DAY_MS } else { -1 };
            rig.kafka.try_send_at("t", record, timestamp).unwrap()
        };
        let tickets: Vec<Ticket> = numbered("a", 0..COUNT).iter().enumerate().map(send).collect();
        while !rig.is_flushed() {
            if self.has_store {
                rig.keep();
            }
            rig.poll();
            assert!(site.cluster.now() < Duration::from_secs(300), "{:?}", rig.status());
        }

        let is_invalid = |index| (self.is_keyless)(index) || (self.is_early)(index);
        let (status, valid) = (rig.status(), valid_values(COUNT, is_invalid));
        assert_values(&site.partition("t", 0), &valid);
        assert_eq!(status.delivered, valid.len() as u64);
        assert_eq!(status.refused, (COUNT - valid.len()) as u64);
        assert_ne!(status.promise, Promise::AtLeastOnce);
        assert_outcomes(tickets.iter().map(|it| rig.kafka.try_outcome(*it).unwrap()), is_invalid);
        assert_eq!(site.cluster.complaints(), []);
        let cost = (site.cluster.requests(ApiKey::PRODUCE), site.sent().len());
        println!("store: {}, valid: {}, cost: {cost:?}", self.has_store, valid.len());
        cost
    }
}

#[test]
fn named_records_are_left_out_of_the_next_batch() {
    for pattern in RARE.into_iter().chain(FREQUENT) {
        assert!(Case { is_keyless: pattern, ..CASE }.run().0 <= 2);
        assert!(Case { is_early: pattern, ..CASE }.run().0 <= 2);
    }
    let options = OPTIONS.compression(Compression::LZ4);
    assert_eq!(Case { options, is_keyless: ALTERNATING, ..CASE }.run().0, 2);
}

#[test]
fn with_a_store_each_run_of_valid_records_takes_a_request() {
    for pattern in RARE.into_iter().chain(FREQUENT) {
        let runs =
            Vec::from_iter(0..COUNT).split(|at| pattern(*at)).filter(|it| !it.is_empty()).count();
        let (requests, records) = Case { has_store: true, is_keyless: pattern, ..CASE }.run();
        assert!(requests <= runs as u64 + 2 && records <= 2 * COUNT);
    }
}

#[test]
fn without_names_a_rare_record_takes_few_requests_and_any_take_linear_bytes() {
    for has_store in [false, true] {
        let case = Case { has_store, names_records: false, ..CASE };
        for is_keyless in RARE {
            let (requests, records) = Case { is_keyless, ..case }.run();
            assert!(requests <= 25 && records <= 4 * COUNT);
        }
        for is_keyless in FREQUENT {
            assert!(Case { is_keyless, ..case }.run().1 <= 6 * COUNT);
        }
    }
}

#[test]
fn an_old_broker_that_calls_a_missing_key_corrupt_stalls_no_partition() {
    for has_store in [false, true] {
        let case = Case { has_store, is_old: true, ..CASE };
        for is_keyless in RARE {
            assert!(Case { is_keyless, ..case }.run().0 <= 35);
        }
        for is_keyless in FREQUENT {
            assert!(Case { is_keyless, ..case }.run().1 <= 14 * COUNT);
        }
        for effect in [Effect::Corrupt, REQUEST_LOST, RESPONSE_LOST] {
            for skip in (0..20).step_by(stride(3)) {
                Case { fault: Some((effect, skip)), is_keyless: RARE[1], ..case }.run();
            }
        }
    }
}

/// Sends `count` records of 100 bytes through little memory, and waits for their outcomes. The first `corruptions` requests are
/// damaged. Returns the number of records that were refused so far.
fn send_damaged(
    (site, rig): (&Site, &mut Rig<Disk>),
    has_store: bool,
    count: usize,
    is_keyless: bool,
    corruptions: u32,
) -> u64 {
    site.cluster
        .plan([Fault { count: corruptions, ..Fault::at(ApiKey::PRODUCE, Effect::Corrupt) }]);
    let (value, end) = ("v".repeat(100), site.cluster.now() + Duration::from_secs(300));
    let mut left = count;
    while left > 0 || !rig.is_flushed() {
        while left > 0 && rig.kafka.try_send("t", record(&value, is_keyless)).is_ok() {
            left -= 1;
        }
        if has_store {
            rig.keep();
        }
        rig.poll();
        assert!(site.cluster.now() < end, "{:?}", rig.status());
    }
    rig.status().refused
}

#[test]
fn corruption_is_not_taken_for_a_missing_key() {
    for (has_store, last_version) in [(false, 6), (true, 6), (false, 8), (true, 13)] {
        let site = Site::new("a", &[("t", 1)]);
        site.cluster.limit_api(ApiKey::PRODUCE, 3..=last_version);
        let mut rig = Rig::unloaded::<4_096, 8, 8>(&site, Disk::default(), OPTIONS);
        rig.device.steps.set_time(rig.device.uptime, site.cluster.timestamp());
        let mut send = |is_keyless, corruptions| {
            send_damaged((&site, &mut rig), has_store, 1, is_keyless, corruptions)
        };
        let tolerated = if last_version < 8 { 7 } else { 12 };
        assert_eq!([send(true, tolerated), send(true, tolerated), send(false, 12)], [0; 3]);

        site.cluster.configure_topic("t", "cleanup.policy", "compact");
        assert_eq!([send(true, 0), send(false, 12)], [1; 2]);
        site.cluster.configure_topic("t", "cleanup.policy", "delete");
        assert_eq!([send(true, 1), send(true, tolerated)], [1; 2]);
        assert_eq!(site.partition("t", 0).len(), 6);
    }
}

#[test]
fn an_old_broker_refuses_a_stream_of_keyless_records_for_several_partitions() {
    for has_store in [false, true] {
        let site = Site::new("a", &[("t", 3)]);
        site.cluster.configure_topic("t", "cleanup.policy", "compact");
        site.cluster.limit_api(ApiKey::PRODUCE, 3..=6);
        let mut rig = Rig::unloaded::<4_096, 8, 8>(&site, Disk::with_room(2 * COUNT), OPTIONS);
        rig.device.steps.set_time(rig.device.uptime, site.cluster.timestamp());
        rig.device.chunk = 4_096;
        assert_eq!(send_damaged((&site, &mut rig), has_store, COUNT, true, 0), COUNT as u64);
        let requests = site.cluster.requests(ApiKey::PRODUCE);
        println!("store: {has_store}, {requests} requests in {:?}", site.cluster.now());
        assert!(requests <= 2 * COUNT as u64);
    }
}

#[test]
fn invalid_records_in_pipelined_batches_take_linear_bytes() {
    let options = OPTIONS.batch_size(1_000);
    for names_records in [false, true] {
        let case = Case { options, names_records, is_keyless: |index| index % 90 == 80, ..CASE };
        assert!(case.run().1 <= 5 * COUNT);
    }
}

#[test]
fn missing_keys_and_invalid_timestamps_can_share_a_batch() {
    let case = Case { is_keyless: ALTERNATING, is_early: |index| index % 100 == 50, ..CASE };
    assert_eq!(case.run().0, 3);
    Case { has_store: true, ..case }.run();
}

#[test]
fn records_that_are_named_for_a_wrong_clock_are_delivered() {
    for has_store in [false, true] {
        assert!(Case { has_store, skew: DAY_MS, is_early: RARE[1], ..CASE }.run().0 <= 25);
    }
}

#[test]
fn a_lost_request_or_response_causes_no_duplicate() {
    // The last one ends within `record_errors`.
    for effect in [REQUEST_LOST, RESPONSE_LOST, Effect::CutResponse(200)] {
        for (has_store, names_records) in
            [(false, false), (false, true), (true, false), (true, true)]
        {
            for skip in 0..3 {
                let fault = Some((effect, skip));
                let is_keyless: Pattern = |index| (700..710).contains(&index) || index == 900;
                Case { has_store, names_records, fault, is_keyless, ..CASE }.run();
            }
        }
    }
}

/// New records arrive, and the buffer is compacted, while a response names records.
#[test]
fn a_device_with_little_memory_delivers_the_valid_records_of_several_partitions() {
    for seed in 0..16 {
        let (site, mut random) = (Site::new("a", &[("t", 3)]), fastrand::Rng::with_seed(seed));
        site.cluster.configure_topic("t", "cleanup.policy", "compact");
        site.cluster.limit_api(ApiKey::PRODUCE, 3..=if seed % 4 == 3 { 7 } else { 13 });
        let effect = Effect::CutResponse(random.usize(..300));
        site.cluster.plan([Fault { skip: random.u32(..20), ..Fault::at(ApiKey::PRODUCE, effect) }]);
        let mut rig = Rig::unloaded::<4_096, 8, 8>(&site, Disk::default(), OPTIONS);
        rig.device.steps.set_time(rig.device.uptime, site.cluster.timestamp());
        rig.device.chunk = 50;
        let step = |rig: &mut Rig<Disk>| {
            if seed >= 8 {
                rig.keep();
            }
            rig.poll();
            assert!(site.cluster.now() < Duration::from_secs(300), "seed {seed}");
        };
        let (mut valid, odds) = ([const { Vec::new() }; 3], random.u8(2..20));
        for value in numbered("a", 0..600) {
            let (partition, is_keyless) =
                (random.usize(..9).saturating_sub(6), random.u8(..odds) == 0);
            let record = Record { partition: Some(partition as i32), ..record(&value, is_keyless) };
            while rig.kafka.try_send("t", record).is_err() {
                step(&mut rig);
            }
            valid[partition].extend((!is_keyless).then_some(value));
        }
        while !rig.is_flushed() {
            step(&mut rig);
        }
        (0..).zip(&valid).for_each(|(index, own)| assert_values(&site.partition("t", index), own));
        let (status, count) = (rig.status(), valid.concat().len() as u64);
        assert_eq!((status.delivered, status.refused), (count, 600 - count), "seed {seed}");
        assert_ne!(status.promise, Promise::AtLeastOnce, "seed {seed}");
    }
}

#[test]
fn a_power_cut_at_any_call_neither_loses_nor_repeats_a_valid_record() {
    let is_keyless = |index| [0, 3, 4, 6, 11].contains(&index);
    let mut rig = Rig::start(&compacted_site(), Disk::default());
    for (index, value) in numbered("a", 0..12).iter().enumerate() {
        rig.send_record("t", record(value, is_keyless(index)));
    }
    rig.keep();
    for last_version in [7, 13] {
        cut_at_every_call(&rig.store, |disk| {
            let site = compacted_site();
            site.cluster.limit_api(ApiKey::PRODUCE, 3..=last_version);
            let mut rig = Rig::start(&site, disk);
            rig.until(|rig| rig.store.power.get() == 0 || rig.is_flushed());
            let status = Rig::start(&site, rig.store.image()).flush();
            assert_values(&site.partition("t", 0), &valid_values(12, is_keyless));
            assert_eq!((status.delivered, status.refused, status.promise), (7, 5, Promise::Once));
        });
    }
}

/// Sends the records through a link that changes each index in `record_errors`. Returns the bytes that were sent.
fn run_with_indexes(is_keyless: Pattern, change: fn(i32) -> i32) -> usize {
    const MESSAGE: &[u8] = b"A record in a compacted topic";
    let (site, mut memory) = (compacted_site(), Box::new(Memory::<65_536>::new()));
    let (kafka, runner) = kafka_edge::with_options(&mut memory, OPTIONS);
    let send =
        |(index, value): (usize, &String)| kafka.try_send("t", record(value, is_keyless(index)));
    let tickets: Vec<_> = numbered("a", 0..COUNT).iter().enumerate().flat_map(send).collect();
    let (mut steps, mut stream) = (runner.into_steps(), None);
    let (mut buffer, mut unread, mut sent) = (vec![0; 1 << 17], Vec::new(), 0);
    while kafka.status().waiting() > 0 {
        let now = site.cluster.now();
        assert!(now < Duration::from_secs(300));
        let step = steps.poll(now, &unread, &mut buffer);
        unread.drain(..step.read);
        if let Line::Open { host, port } = step.line {
            stream = site.cluster.connect(&format!("{host}:{port}")).ok();
            steps.connected(now, true);
        } else if let Some(stream) = &mut stream {
            sent += step.write;
            stream.write_all(&buffer[..step.write]).unwrap();
            stream.set_read_timeout(Duration::from_millis(5));
            let len = stream.read(&mut buffer).unwrap_or(0);
            for at in 6..len {
                if buffer[at..len].starts_with(MESSAGE) {
                    // The index precedes the length of the message.
                    let index = buffer[at - 6..].first_chunk_mut().unwrap();
                    *index = change(i32::from_be_bytes(*index)).to_be_bytes();
                }
            }
            unread.extend(&buffer[..len]);
        } else {
            site.cluster.advance(Duration::from_millis(5));
        }
    }
    assert_values(&site.partition("t", 0), &valid_values(COUNT, is_keyless));
    assert_outcomes(tickets.iter().map(|ticket| kafka.try_outcome(*ticket).unwrap()), is_keyless);
    sent
}

#[test]
fn wrong_indexes_refuse_no_valid_record() {
    let changes: [fn(i32) -> i32; 7] =
        [|_| -1, |_| i32::MIN, |_| i32::MAX, |_| 0, |at| at + 1, |at| at - 1, |at| 700 - at];
    for pattern in [RARE[1], ALTERNATING, ALL] {
        let honest = run_with_indexes(pattern, |index| index);
        for change in changes {
            let sent = run_with_indexes(pattern, change);
            assert!((honest + 1..400 * COUNT).contains(&sent), "{sent} bytes, {honest} without");
        }
    }
}
