//! Prints the results as Markdown.

use crate::cases::Case;
use crate::clients::Client;
use crate::trial::Figures;
use std::collections::BTreeMap;

/// The cell for something that was not measured.
const BLANK: &str = "-";

/// Prints a row for each case. A ratio is the codec's figure divided by that of the peer that is better in this figure.
pub fn print(results: &[(Case, BTreeMap<Client, Figures>)]) {
    println!(
        "| Call and batch | CPU for a batch, µs | rskafka | librdkafka | Ratio | MB/s | rskafka | librdkafka | Ratio |"
    );
    println!("|---|{}", "---:|".repeat(8));
    for (case, results) in results {
        let figures = Client::ALL.map(|client| results.get(&client));
        let cpu = cells(figures.map(|figures| Some(figures?.cpu)), f64::min);
        let rate = cells(figures.map(|figures| Some(figures?.rate)), f64::max);
        println!("| {case} | {cpu} | {rate} |");
    }
}

/// Returns the four cells for one figure of all clients.
fn cells([codec, rskafka, librdkafka]: [Option<f64>; 3], better: fn(f64, f64) -> f64) -> String {
    let best = rskafka.into_iter().chain(librdkafka).reduce(better);
    let values = [codec, rskafka, librdkafka].map(|value| value.map(round));
    let ratio = codec.zip(best).map(|(codec, best)| format!("{:.2}", codec / best));
    let cells = values.into_iter().chain([ratio]).map(|cell| cell.unwrap_or(BLANK.into()));
    cells.collect::<Vec<_>>().join(" | ")
}

/// Returns `value` with at least two significant digits.
fn round(value: f64) -> String {
    let decimals = (1.0 - value.log10().floor()).max(0.0) as usize;
    format!("{value:.decimals$}")
}
