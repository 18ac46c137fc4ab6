//! Checks that NOT_LEADER_OR_FOLLOWER with the base offset -1 means that Produce v13 has appended nothing.
//!
//! Producers write while the leader moves. They send each record once, on a new connection, and note the response.

use crate::admin::log::batch;
use crate::admin::topic::Topic;
use crate::cluster::Cluster;
use kafka_codec::ErrorCode;
use kafka_codec::record::BatchOptions;
use std::collections::{BTreeMap, HashSet};
use std::thread;
use std::time::Duration;

const PRODUCERS: i64 = 8;
const MOVES: usize = 60;

/// The error of a response, and `true` if it has a base offset.
type Response = (i16, bool);

pub(crate) fn run(cluster: &Cluster) {
    assert!(cluster.brokers.len() > 1, "leaders can only move between several brokers");
    let topic = &Topic::create(cluster, "refusals", 1, &[]);
    let attempts: Vec<_> = thread::scope(|scope| {
        let mover = scope.spawn(|| {
            for _ in 0..MOVES {
                thread::sleep(Duration::from_millis(100));
                topic.move_leader(0);
            }
        });
        thread::scope(|scope| {
            let is_over = || mover.is_finished();
            let start = |producer| scope.spawn(move || produce(topic, producer, is_over));
            let threads = Vec::from_iter((0..PRODUCERS).map(start));
            threads
                .into_iter()
                .flat_map(|thread| thread.join().expect("has not panicked"))
                .collect()
        })
    });
    // Once this is acknowledged, consumers see all that is before it.
    let last = [batch(BatchOptions::default(), None, "last")];
    assert_eq!(topic.produce(&mut topic.connect(topic.leader(0)), 0, &last)[0].0, ErrorCode::None);
    let log = HashSet::<String>::from_iter(topic.records(0).into_iter().map(|record| record.value));

    let mut counts = BTreeMap::<Response, (usize, usize)>::new();
    for (value, response) in attempts {
        let (sent, found) = counts.entry(response).or_default();
        (*sent, *found) = (*sent + 1, *found + usize::from(log.contains(&value)));
    }
    println!(
        "{MOVES} leader changes\n\n| Error | Base offset | Batches | In the log |\n|---|---|---|---|"
    );
    for (&(code, has_offset), (sent, found)) in &counts {
        let offset = if has_offset { "0 or more" } else { "-1" };
        println!("| {} | {offset} | {sent} | {found} |", ErrorCode::from_code(code));
    }
    let not_leader = ErrorCode::NotLeaderOrFollower.code();
    assert!(
        matches!(counts.get(&(not_leader, false)), Some((_, 0))),
        "a refused batch is in the log"
    );
    assert!(counts.contains_key(&(not_leader, true)), "no leader has moved while a batch waited");
    let (acknowledged, found) = counts[&(0, true)];
    assert_eq!(acknowledged, found, "acknowledged batches are missing");
}

/// Writes until the trial `is_over`, and turns to the next broker after each error.
fn produce(
    topic: &Topic<'_>,
    producer: i64,
    is_over: impl Fn() -> bool,
) -> Vec<(String, Response)> {
    let (mut broker, mut attempts) = (1, Vec::new());
    while !is_over() {
        // Each batch has its own producer id, so that none depends on an earlier one.
        let id = (1 << 40) + attempts.len() as i64 * PRODUCERS + producer;
        let batch = batch(BatchOptions::idempotent(id, 0), None, &id.to_string());
        let (error, offset) = topic.produce(&mut topic.connect(broker), 0, &[batch])[0];
        attempts.push((id.to_string(), (error.code(), offset >= 0)));
        if error != ErrorCode::None {
            broker = broker % topic.cluster.brokers.len() as i32 + 1;
        }
    }
    attempts
}
