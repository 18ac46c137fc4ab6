//! Prints the results. Ratios are this codec divided by the other: 0.50 means half the cost of the
//! other.

use crate::Measured;
use crate::case::{COMPRESS, WALK, WALK_VISIT, WRITE};
use crate::ours::CODEC;

/// Prints each case in a line. Returns `false` if codecs that do the same work have different
/// results.
pub(crate) fn full(results: &[Measured]) -> bool {
    println!(
        "{:34} {:24} {:>13} {:>13} {:>6} {:>7} {:>10} {:>6}",
        "message/work", "codec", "instructions", "for each", "ratio", "allocs", "time", "ratio"
    );
    for job in jobs(results) {
        let ours = job.iter().find(|one| one.case.codec == CODEC);
        for (index, one) in job.iter().enumerate() {
            let name = if index == 0 { one.case.job() } else { String::new() };
            let ratio = |take: fn(&Measured) -> Option<f64>| match (ours, take(one)) {
                (Some(ours), Some(theirs)) if one.case.codec != CODEC => {
                    take(ours).map_or(String::new(), |ours| format!("{:.2}", ours / theirs))
                }
                _ => String::new(),
            };
            println!(
                "{name:34} {:24} {:>13} {:>13} {:>6} {:>7} {:>10} {:>6}",
                one.case.codec,
                one.instructions.map_or(String::new(), thousands),
                for_each(one),
                ratio(|one| Some(one.instructions? as f64)),
                thousands(one.allocations),
                time(one.nanoseconds),
                ratio(|one| one.nanoseconds),
            );
        }
    }
    results_agree(results)
}

/// Returns `true` if all cases work, and codecs that do the same work have the same result. Prints the other cases.
pub(crate) fn results_agree(results: &[Measured]) -> bool {
    let mut passed = true;
    for job in jobs(results) {
        let ours = job
            .iter()
            .find(|one| one.case.codec == CODEC && ![COMPRESS, WRITE].contains(&one.case.work));
        for one in &job {
            if one.result == 0 || ours.is_some_and(|ours| ours.result != one.result) {
                eprintln!("{}: its result is {:x}", one.case.name(), one.result);
                passed = false;
            }
        }
    }
    passed
}

/// Returns the instructions for each event if the case counts events, and otherwise for each byte.
fn for_each(one: &Measured) -> String {
    let Some(instructions) = one.instructions else { return String::new() };
    if one.case.work.starts_with(WALK) && one.case.work != WALK_VISIT {
        format!("{:.0} event", instructions as f64 / one.result as f64)
    } else {
        format!("{:.2} byte ", instructions as f64 / one.case.size as f64)
    }
}

/// Prints the cost of a byte as messages grow. Returns `false` if the instructions for each byte of
/// the largest message are more than a tenth above those of a message of 10 KB.
pub(crate) fn growth(results: &[Measured]) -> bool {
    let mut passed = true;
    println!(
        "{:24} {:11} {:>12} {:>14} {:>17} {:>10}",
        "work", "message", "bytes", "instructions", "instructions/byte", "ns/byte"
    );
    let counted = |one: &Measured| one.instructions.expect("growth is counted");
    let mut works: Vec<_> = results.iter().map(|one| one.case.work).collect();
    works.dedup();
    works.sort_unstable();
    works.dedup();
    for work in works {
        let points: Vec<_> = results.iter().filter(|one| one.case.work == work).collect();
        for one in &points {
            let size = one.case.size as f64;
            println!(
                "{work:24} {:11} {:>12} {:>14} {:>17.2} {:>10}",
                one.case.message,
                thousands(one.case.size as u64),
                thousands(counted(one)),
                counted(one) as f64 / size,
                one.nanoseconds.map_or(String::new(), |ns| format!("{:.3}", ns / size)),
            );
        }
        let each = |one: &Measured| counted(one) as f64 / one.case.size as f64;
        if let [_, small, .., large] = points[..]
            && each(large) > each(small) * 1.1
        {
            eprintln!(
                "{work}: {} takes more for each byte than {}",
                large.case.message, small.case.message
            );
            passed = false;
        }
    }
    passed
}

/// Groups the results by job, in the order of their first cases.
///
/// Peers always take the version at run time, so a job with a pinned version gets those of the job without one.
pub(crate) fn jobs(results: &[Measured]) -> Vec<Vec<&Measured>> {
    let mut jobs: Vec<Vec<&Measured>> = Vec::new();
    for one in results {
        let name = one.case.job();
        let same =
            |job: &&mut Vec<&Measured>| job.first().is_some_and(|first| first.case.job() == name);
        if let Some(job) = jobs.iter_mut().find(same) {
            job.push(one);
            continue;
        }
        let peers = results.iter().filter(|peer| {
            peer.case.codec != CODEC && name.strip_suffix("-pinned") == Some(&peer.case.job())
        });
        jobs.push([one].into_iter().chain(peers).collect());
    }
    jobs
}

fn thousands(value: u64) -> String {
    let digits = value.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

pub(crate) fn time(nanoseconds: Option<f64>) -> String {
    match nanoseconds {
        None => String::new(),
        Some(ns) if ns < 1e3 => format!("{ns:.0} ns"),
        Some(ns) if ns < 1e6 => format!("{:.2} µs", ns / 1e3),
        Some(ns) => format!("{:.2} ms", ns / 1e6),
    }
}
