//! Prints the comparisons with the peers as `docs/performance.md` shows them. Rows whose cases were not measured are
//! left out.

mod compression;

use crate::case::{BUILD, ENCODE, REWRITE, VISIT};
use crate::comparison::Comparison;
use crate::table::time;
use crate::{Measured, headline};

/// The rows of the table of messages: their text, message and work.
const MESSAGES: [(&str, &str, &str); 11] = [
    ("Read a Metadata response of 2,654 bytes", "metadata", VISIT),
    ("Write it", "metadata", ENCODE),
    ("Read it, and write it with other hosts", "metadata", REWRITE),
    ("Read a Produce request with one record", "produce", VISIT),
    ("Write it", "produce", ENCODE),
    ("Write one around an encoded batch of 111 KB", "produce-1000", ENCODE),
    ("Read a Produce request with batches for 12 partitions", "produce-many", VISIT),
    ("Read a ConsumerGroupDescribe response for 4 members", "consumer-describe", VISIT),
    ("Write an OffsetCommit request for 12 partitions", "offset-commit", ENCODE),
    ("Read a Fetch response of 1 MB, with its records and checksums", "fetch-1000", VISIT),
    ("Write a batch of 100 records with values of 100 bytes", "key-0h-near-100b-x100", BUILD),
];

/// Prints the headline, the table of messages, and that of compression.
pub(crate) fn print(results: &[Measured]) {
    headline::print(results);
    let comparisons = Comparison::all(results);
    messages(&comparisons);
    compression::print(&comparisons);
}

fn messages(comparisons: &[Comparison<'_>]) {
    let rows = MESSAGES.iter().filter_map(|(text, message, work)| {
        let found = find(comparisons, message, work)?;
        let ours = time(found.ours.nanoseconds);
        Some(format!("| {text} | {ours} | {:.2} | {:.2} |", found.time()?, found.instructions()?))
    });
    print_table(&["Case", "Time", "Ratio of time", "Ratio of instructions"], rows.collect());
}

fn print_table(head: &[&str], rows: Vec<String>) {
    if !rows.is_empty() {
        println!("| {} |\n|{}\n{}\n", head.join(" | "), "---|".repeat(head.len()), rows.join("\n"));
    }
}

fn find<'c, 'm>(
    comparisons: &'c [Comparison<'m>],
    message: &str,
    work: &str,
) -> Option<&'c Comparison<'m>> {
    comparisons.iter().find(|one| one.ours.case.message == message && one.ours.case.work == work)
}
