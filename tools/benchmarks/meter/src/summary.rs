//! Compares each way to read or write a message with its peer, on the Cortex-M4.

use crate::builds::Build;
use crate::samples::Sample;
use crate::table::{self, Figures, Row};

/// A way of the codec, and its peer.
type Comparison = (&'static str, &'static str);

/// The way that captures from a whole message. It is the only peer whose figures depend on the codec.
const WHOLE: &str = "capture";

/// The columns of each table.
const TABLES: [&[Comparison]; 4] = [
    &[("structs", "postcard"), ("events", "minicbor-tokens"), ("transcoder", "minicbor-copy")],
    &[
        (WHOLE, "postcard"),
        ("capture-512", "postcard"),
        ("capture-halves", "postcard"),
        ("capture-64", "postcard"),
        ("capture-all", "postcard"),
    ],
    &[("capture-512", WHOLE), ("capture-halves", WHOLE), ("capture-64", WHOLE)],
    &[
        ("encode", "by-hand"),
        ("compose", "by-hand"),
        ("capture-write", "by-hand"),
        ("encoder", "by-hand"),
    ],
];

/// The figures of a way and of its peer for one message.
#[derive(Clone, Copy)]
struct Pair {
    ours: Figures,
    peer: Figures,
}

/// Prints the ratios of instructions for the messages in `rows`. A peer that is not among them comes from `budgets`, unless its
/// figures depend on the codec.
pub(crate) fn print(samples: &[Sample], rows: &[Row], budgets: &[Row]) {
    for comparisons in TABLES {
        print_table(comparisons, samples, rows, budgets);
    }
}

fn print_table(comparisons: &[Comparison], samples: &[Sample], rows: &[Row], budgets: &[Row]) {
    let columns = Vec::from_iter(comparisons.iter().map(|&(way, peer)| {
        let budgets = if peer == WHOLE { &[] } else { budgets };
        Vec::from_iter(samples.iter().map(|sample| {
            let find = |rows, way| table::find(rows, &format!("{}/{way}", sample.name), Build::M4);
            Some(Pair { ours: find(rows, way)?, peer: find(rows, peer).or(find(budgets, peer))? })
        }))
    }));
    if columns.iter().flatten().all(Option::is_none) {
        return;
    }

    println!();
    print_line("Cortex-M4, instructions of", comparisons.iter().map(|&(way, _)| Some(way.into())));
    print_line("divided by those of", comparisons.iter().map(|&(_, peer)| Some(peer.into())));
    for (index, sample) in samples.iter().enumerate() {
        let pairs = columns.iter().map(|column| column[index]);
        if pairs.clone().any(|pair| pair.is_some()) {
            let label = format!("{} v{}, {} bytes", sample.name, sample.version, sample.body.len());
            print_line(&label, pairs.map(|pair| Some(format!("{:.2}", pair?.ratio()))));
        }
    }

    let columns = columns.into_iter().map(|column| Vec::from_iter(column.into_iter().flatten()));
    let columns = Vec::from_iter(columns);
    let print = |label, cell: fn(&[Pair]) -> Option<String>| {
        print_line(label, columns.iter().map(|pairs| cell(pairs)));
    };
    print("Median", |pairs| Some(format!("{:.2}", median(&sorted_ratios(pairs))?)));
    print("Worst", |pairs| Some(format!("{:.2}", sorted_ratios(pairs).last()?)));
    print("Flash", |pairs| range(pairs.iter().map(|pair| pair.ours.flash)));
    print("Flash of the peer", |pairs| range(pairs.iter().map(|pair| pair.peer.flash)));
}

impl Pair {
    fn ratio(&self) -> f64 {
        self.ours.instructions / self.peer.instructions
    }
}

fn print_line(label: &str, cells: impl Iterator<Item = Option<String>>) {
    let cells = cells.map(|cell| format!("{:>16}", cell.as_deref().unwrap_or("-")));
    println!("{label:33}{}", String::from_iter(cells));
}

fn sorted_ratios(pairs: &[Pair]) -> Vec<f64> {
    let mut ratios = Vec::from_iter(pairs.iter().map(Pair::ratio));
    ratios.sort_by(f64::total_cmp);
    ratios
}

fn median(sorted: &[f64]) -> Option<f64> {
    let last = sorted.len().checked_sub(1)?;
    Some(sorted[last / 2].midpoint(sorted[last.div_ceil(2)]))
}

fn range(sizes: impl Iterator<Item = u64> + Clone) -> Option<String> {
    Some(format!("{} to {}", sizes.clone().min()?, sizes.max()?))
}
