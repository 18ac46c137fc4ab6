//! Prints the manual's table of whole jobs on stock batches, and the sentences and the list that follow it.

use super::{find, print_table};
use crate::Measured;
use crate::case::{FETCH, READ, WRITE};
use crate::comparison::Comparison;
use crate::samples::CONTENTS;
use crate::stock::{self, CODECS, LARGE_VALUES, PEER, PEER_WITH_FLEX, SIZES};

/// A ratio that is printed for each codec.
#[derive(Clone, Copy)]
struct Row {
    text: &'static str,
    work: &'static str,
    figure: fn(&Measured) -> Option<f64>,
}

const TIMES: [Row; 3] = [
    Row { text: "`records_with`", work: READ, figure: |one| one.nanoseconds },
    Row { text: "`fetch`", work: FETCH, figure: |one| one.nanoseconds },
    Row { text: "writing", work: WRITE, figure: |one| one.nanoseconds },
];
const SIZE: Row = Row { text: "size written", work: WRITE, figure: |one| Some(one.result as f64) };

/// The manual's words for [`CONTENTS`].
const CONTENT_TEXTS: [&str; 4] = ["JSON", "log text", "binary readings", "random bytes"];

pub(super) fn print(comparisons: &[Comparison<'_>]) {
    table(comparisons);
    large_values(comparisons);
    lz4_flex(comparisons);
    slower_jobs(comparisons);
}

fn table(comparisons: &[Comparison<'_>]) {
    let [json, others @ ..] = CONTENTS;
    let line = |codec, text, row: Row| {
        let mut line = format!("| {text}: {} |", row.text);
        for (_, size, _) in SIZES {
            let ratio = |content| row.ratio(comparisons, &stock::name(codec, content, size), PEER);
            let worst =
                others.into_iter().try_fold(0.0, |worst, other| Some(ratio(other)?.max(worst)))?;
            line += &format!(" {:.2} | {worst:.2} |", ratio(json)?);
        }
        Some(line)
    };
    let mut lines = Vec::new();
    for (_, codec, text) in CODECS {
        lines.extend(TIMES.into_iter().chain([SIZE]).filter_map(|row| line(codec, text, row)));
    }
    let head = ["Ratio", "16 KB, JSON", "16 KB, worst other", "1 MB, JSON", "1 MB, worst other"];
    print_table(&head, lines);
}

fn large_values(comparisons: &[Comparison<'_>]) {
    let ratios = TIMES.iter().filter_map(|row| {
        Some(format!("{:.2} for {}", row.ratio(comparisons, LARGE_VALUES, PEER)?, row.text))
    });
    print_line("With ten uncompressed values of 100 KB, the ratios are", ratios, "\n");
}

/// Prints the range of the ratios for LZ4 if the peer uses lz4_flex. Its default writes at a slow level, which flatters our time.
fn lz4_flex(comparisons: &[Comparison<'_>]) {
    let ranges = TIMES.into_iter().chain([SIZE]).filter_map(|row| {
        let ratios = || row.all(comparisons, "lz4", PEER_WITH_FLEX).map(|(_, ratio)| ratio);
        let (lowest, highest) = (ratios().reduce(f64::min)?, ratios().reduce(f64::max)?);
        Some(format!("{lowest:.2} to {highest:.2} for {}", row.text))
    });
    print_line("If kafka-protocol uses lz4_flex, the ratios for LZ4 are", ranges, "\n");
}

/// Lists each job whose ratio of time is printed as more than 1.00.
fn slower_jobs(comparisons: &[Comparison<'_>]) {
    let mut jobs = Vec::new();
    for (_, codec, text) in CODECS {
        jobs.extend(TIMES.map(|row| (text, row, row.all(comparisons, codec, PEER).collect())));
    }
    for row in TIMES {
        let ratio = row.ratio(comparisons, LARGE_VALUES, PEER);
        let input = ratio.map(|ratio| ("ten values of 100 KB".to_owned(), ratio));
        jobs.push(("Uncompressed", row, Vec::from_iter(input)));
    }
    for (_, _, inputs) in &mut jobs {
        inputs.retain(|(_, ratio)| *ratio >= 1.005);
    }
    if jobs.iter().any(|(_, _, inputs)| !inputs.is_empty()) {
        println!("These jobs take longer than with {PEER}:");
    }
    for (codec, row, inputs) in jobs {
        let inputs = inputs.iter().map(|(input, ratio)| format!("{input} ({ratio:.2})"));
        print_line(&format!("- {codec}, {}:", row.text), inputs, "");
    }
}

/// Prints `start`, the items as an enumeration, and `end`. Prints nothing if there are no items.
fn print_line(start: &str, items: impl Iterator<Item = String>, end: &str) {
    match &items.collect::<Vec<_>>()[..] {
        [] => {}
        [only] => println!("{start} {only}.{end}"),
        [others @ .., last] => println!("{start} {} and {last}.{end}", others.join(", ")),
    }
}

impl Row {
    fn ratio(self, comparisons: &[Comparison<'_>], input: &str, peer: &str) -> Option<f64> {
        let found = find(comparisons, input, self.work)?;
        let peer = found.peers.iter().find(|one| one.case.codec == peer)?;
        Some((self.figure)(found.ours)? / (self.figure)(peer)?)
    }

    /// Returns the description and the ratio of each input of `codec` that was measured.
    fn all(
        self,
        comparisons: &[Comparison<'_>],
        codec: &str,
        peer: &str,
    ) -> impl Iterator<Item = (String, f64)> {
        SIZES.into_iter().flat_map(move |(_, size, size_text)| {
            CONTENTS.into_iter().zip(CONTENT_TEXTS).filter_map(move |(content, text)| {
                let ratio = self.ratio(comparisons, &stock::name(codec, content, size), peer)?;
                Some((format!("{size_text} of {text}"), ratio))
            })
        })
    }
}
