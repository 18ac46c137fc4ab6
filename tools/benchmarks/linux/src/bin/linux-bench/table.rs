//! Prints the results as Markdown.

use crate::cases::{Case, Metric, Work};
use crate::job::Client;
use crate::limits::{GROWTH, Limit};
use crate::trial::{Run, Turns};
use linux_bench::meter::quantile;

/// The cell for something that was not measured, or does not apply.
const BLANK: &str = "-";

/// The median of a client's runs, or the reason why there is none. `None` if it was not measured.
type Figure = Option<Result<f64, String>>;

/// Prints the tables. Returns `true` if no limit is exceeded and no run has failed.
pub fn print(results: &[(Case, Turns)]) -> bool {
    let verdicts = [print_comparison(results), print_growth(results)].concat();
    !verdicts.contains(&Some(false))
}

fn print_comparison(results: &[(Case, Turns)]) -> Vec<Option<bool>> {
    println!("| Case | Workload | Measure | kafka-edge | librdkafka | Ratio | Limit | Passed |");
    println!("|---|---|---|---:|---:|---:|---:|---|");
    let mut verdicts = Vec::new();
    for (case, turns) in results {
        for (metric, limit) in case.rows() {
            let [ours, theirs] = Client::ALL.map(|client| median(turns, client, metric));
            let ratio = divide(&ours, &theirs);
            let (limit_cell, verdict) = match limit {
                Limit::Unlimited => (BLANK.into(), None),
                Limit::Ratio(limit) => (limit.to_string(), ratio.map(|ratio| ratio <= limit)),
                Limit::AtMost(limit) => {
                    (metric.format(limit), value(&ours).map(|value| value <= limit))
                }
                Limit::AllOnce => {
                    ("all, once".into(), value(&ours).map(|value| value == case.records as f64))
                }
            };
            let verdict = unless_failed(verdict, [&ours, &theirs]);
            println!(
                "| `{}` | {case} | {} | {} | {} | {} | {limit_cell} | {} |",
                case.name,
                metric.label(case.work),
                cell(&ours, metric),
                cell(&theirs, metric),
                ratio_cell(ratio.filter(|_| matches!(limit, Limit::Unlimited | Limit::Ratio(_)))),
                verdict_cell(verdict),
            );
            verdicts.push(verdict);
        }
    }
    verdicts
}

fn print_growth(results: &[(Case, Turns)]) -> Vec<Option<bool>> {
    let find = |name: &str| results.iter().find(|(case, _)| case.name == name);
    let mut verdicts = Vec::new();
    for &(small, large, metric, limit) in GROWTH {
        let Some(((small, small_turns), (large, large_turns))) = find(small).zip(find(large))
        else {
            continue;
        };
        if verdicts.is_empty() {
            println!(
                "\n| Ten times as large | Measure | kafka-edge, from | to | Factor | librdkafka's factor | Limit | Passed |"
            );
            println!("|---|---|---:|---:|---:|---:|---:|---|");
        }
        let [[from, to], [their_from, their_to]] = Client::ALL
            .map(|client| [small_turns, large_turns].map(|turns| median(turns, client, metric)));
        let factor = divide(&to, &from);
        let verdict = unless_failed(factor.map(|factor| factor <= limit), [&from, &to]);
        println!(
            "| `{}` to `{}` | {} | {} | {} | {} | {} | {limit} | {} |",
            small.name,
            large.name,
            metric.label(small.work),
            cell(&from, metric),
            cell(&to, metric),
            ratio_cell(factor),
            ratio_cell(divide(&their_to, &their_from)),
            verdict_cell(verdict),
        );
        verdicts.push(verdict);
    }
    verdicts
}

/// Returns all figures of a run in one line.
pub fn summary(run: &Run) -> String {
    let describe = |(metric, &value): (&Metric, &f64)| {
        format!("{} {}", metric.label(Work::Burst), metric.format(value))
    };
    match run {
        Ok(figures) => figures.iter().map(describe).collect::<Vec<_>>().join("; "),
        Err(reason) => reason.clone(),
    }
}

fn median(turns: &Turns, client: Client, metric: Metric) -> Figure {
    let runs: Result<Vec<_>, _> = turns.get(&client)?.iter().cloned().collect();
    let values = runs.map(|runs| runs.iter().filter_map(|run| run.get(&metric).copied()).collect());
    values.map(|values| quantile(values, 0.5)).transpose()
}

fn value(figure: &Figure) -> Option<f64> {
    figure.clone()?.ok()
}

/// Returns the quotient as it is printed, with two decimals.
fn divide(dividend: &Figure, divisor: &Figure) -> Option<f64> {
    Some((value(dividend)? / value(divisor)? * 100.0).round() / 100.0)
}

fn unless_failed(verdict: Option<bool>, figures: [&Figure; 2]) -> Option<bool> {
    if figures.iter().any(|figure| matches!(figure, Some(Err(_)))) { Some(false) } else { verdict }
}

fn cell(figure: &Figure, metric: Metric) -> String {
    match figure {
        Some(Ok(value)) => metric.format(*value),
        Some(Err(reason)) => reason.clone(),
        None => BLANK.into(),
    }
}

fn ratio_cell(ratio: Option<f64>) -> String {
    ratio.map_or(BLANK.into(), |ratio| format!("{ratio:.2}"))
}

fn verdict_cell(verdict: Option<bool>) -> &'static str {
    verdict.map_or(BLANK, |has_passed| if has_passed { "yes" } else { "**no**" })
}

impl Metric {
    fn label(self, work: Work) -> &'static str {
        match (self, work) {
            (Self::Time, Work::Backlog) => "time, draining",
            (Self::Cpu, Work::Backlog) => "CPU, draining",
            (Self::Rss, Work::Backlog) => "RSS, draining",
            (Self::Time, _) => "time",
            (Self::Cpu, _) => "CPU",
            (Self::Rss, _) => "RSS",
            (Self::OfflineTime, _) => "time, offline",
            (Self::OfflineCpu, _) => "CPU, offline",
            (Self::OfflineRss, _) => "RSS, offline",
            (Self::MedianDelay, _) => "median delay",
            (Self::P99Delay, _) => "p99 delay",
            (Self::Starved, _) => "starved partitions",
            (Self::Delivered, _) => "records delivered",
            (Self::DiskBytes, _) => "`write_bytes` per payload byte",
            (Self::DeviceBytes, _) => "device bytes per payload byte",
        }
    }

    fn format(self, value: f64) -> String {
        match self {
            Self::Time | Self::Cpu | Self::OfflineTime | Self::OfflineCpu => {
                format!("{value:.0} ms")
            }
            Self::MedianDelay | Self::P99Delay => format!("{value:.1} ms"),
            Self::Rss | Self::OfflineRss => format!("{value:.1} MB"),
            Self::Starved | Self::Delivered => format!("{value:.0}"),
            Self::DiskBytes | Self::DeviceBytes => format!("{value:.1}"),
        }
    }
}
