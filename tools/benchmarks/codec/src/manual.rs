//! Prints the comparisons with the peers as `docs/performance.md` shows them. Rows whose cases were not measured are
//! left out.

use crate::Measured;
use crate::case::{BUILD, COMPRESS, DECODE, DECOMPRESS, ENCODE, VISIT};
use crate::ours::CODEC;
use crate::samples::{CONTENTS, LARGE_BATCH, USUAL_BATCH, compression_name};
use crate::table::{jobs, time};

/// The rows of the table of messages: their text, message and work.
const MESSAGES: [(&str, &str, &str); 7] = [
    ("Read a Metadata response of 2,654 bytes", "metadata", VISIT),
    ("Write it", "metadata", ENCODE),
    ("Read a Produce request with one record", "produce", VISIT),
    ("Write it", "produce", ENCODE),
    ("Write one around an encoded batch of 111 KB", "produce-1000", ENCODE),
    ("Read a Fetch response of 1 MB, with its records and checksums", "fetch-1000", VISIT),
    ("Write a batch of 100 records with values of 100 bytes", "key-0h-near-100b-x100", BUILD),
];

/// The formats in the table of compression: their text and name.
const FORMATS: [(&str, &str); 4] = [
    ("gzip beside flate2 with zlib-rs", "gzip"),
    ("Snappy beside snap", "snappy"),
    ("LZ4 beside lz4_flex", "lz4"),
    ("Zstandard beside the C library", "zstd"),
];

/// Prints the range and the median of the ratios, the table of messages, and that of compression.
pub(crate) fn print(results: &[Measured]) {
    let comparisons: Vec<_> = jobs(results).into_iter().filter_map(Comparison::new).collect();
    headline(&comparisons);
    messages(&comparisons);
    compression(&comparisons);
}

fn headline(comparisons: &[Comparison<'_>]) {
    let is_kafka = |comparison: &&Comparison<'_>| {
        let work = comparison.ours.case.work;
        [DECODE, VISIT, ENCODE, BUILD].contains(&work.trim_end_matches("-pinned"))
    };
    let mut ratios: Vec<_> =
        comparisons.iter().filter(is_kafka).filter_map(Comparison::time).collect();
    ratios.sort_by(f64::total_cmp);
    let (Some(lowest), Some(highest)) = (ratios.first(), ratios.last()) else { return };
    let count = ratios.len();
    let median = f64::midpoint(ratios[(count - 1) / 2], ratios[count / 2]);
    println!(
        "Over {count} cases, the codec takes **{lowest:.2} to {highest:.2} of their time, with a median of {median:.2}**.\n"
    );
}

fn messages(comparisons: &[Comparison<'_>]) {
    let rows = MESSAGES.iter().filter_map(|(text, message, work)| {
        let found = find(comparisons, message, work)?;
        let ours = time(found.ours.nanoseconds);
        Some(format!("| {text} | {ours} | {:.2} | {:.2} |", found.time()?, found.instructions()?))
    });
    print_table(&["Case", "Time", "Ratio of time", "Ratio of instructions"], rows.collect());
}

fn compression(comparisons: &[Comparison<'_>]) {
    let [json, others @ ..] = CONTENTS;
    let mut rows = Vec::new();
    for (text, format) in FORMATS {
        let row = |text: &str, work, figure: fn(&Measured) -> Option<f64>| {
            let mut row = format!("| {text} |");
            for len in [USUAL_BATCH, LARGE_BATCH] {
                let ratio = |content| {
                    find(comparisons, compression_name(format, content, len), work)?.ratio(figure)
                };
                let worst = others
                    .into_iter()
                    .try_fold(0.0, |worst, other| Some(ratio(other)?.max(worst)))?;
                row += &format!(" {:.2} | {worst:.2} |", ratio(json)?);
            }
            Some(row)
        };
        rows.extend(row(&format!("{text}: size"), COMPRESS, |one| Some(one.result as f64)));
        rows.extend(row("time to compress", COMPRESS, |one| one.nanoseconds));
        rows.extend(row("time to decompress", DECOMPRESS, |one| one.nanoseconds));
    }
    print_table(
        &["Ratio", "16 KB, JSON", "16 KB, worst other", "128 KB, JSON", "128 KB, worst other"],
        rows,
    );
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

/// The results of this codec and of its peers for one job.
struct Comparison<'m> {
    ours: &'m Measured,
    peers: Vec<&'m Measured>,
}

impl<'m> Comparison<'m> {
    fn new(mut job: Vec<&'m Measured>) -> Option<Self> {
        let ours = job.remove(job.iter().position(|one| one.case.codec == CODEC)?);
        Some(Self { ours, peers: job })
    }

    fn time(&self) -> Option<f64> {
        self.ratio(|one| one.nanoseconds)
    }

    fn instructions(&self) -> Option<f64> {
        self.ratio(|one| Some(one.instructions as f64))
    }

    /// Returns the figure of this codec divided by the lowest of the peers, or `None` if there is no peer.
    fn ratio(&self, figure: fn(&Measured) -> Option<f64>) -> Option<f64> {
        let best = self.peers.iter().filter_map(|peer| figure(peer)).min_by(f64::total_cmp)?;
        Some(figure(self.ours)? / best)
    }
}
