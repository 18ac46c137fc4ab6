//! Prints the sentences that summarize the comparisons with the peers. A sentence is left out if its cases were not
//! measured.

use crate::Measured;
use crate::comparison::Comparison;

/// The most used peer. It has cases for each type of input, whose names start with this.
const REFERENCE: &str = "kafka-protocol";

/// Prints the time against the fastest peer, and the instructions against kafka-protocol.
pub(crate) fn print(results: &[Measured]) {
    time(results);
    instructions(results);
}

/// Compares all jobs on messages and batches with the fastest peer of each, and names the worst.
fn time(results: &[Measured]) {
    let mut jobs = Vec::new();
    for comparison in Comparison::all(results) {
        let case = &comparison.ours.case;
        if let (Some(ratio), Some(peer)) = (comparison.time(), comparison.fastest_peer())
            && case.is_in_headline()
        {
            jobs.push((ratio, case.job(), peer.case.codec));
        }
    }
    jobs.sort_by(|a, b| a.0.total_cmp(&b.0));
    let Some((highest, job, peer)) = jobs.last() else { return };
    let ratios: Vec<_> = jobs.iter().map(|(ratio, ..)| *ratio).collect();
    let (count, lowest, median) = (ratios.len(), ratios[0], median(&ratios));
    println!(
        "Over {count} cases, the codec takes **{lowest:.2} to {highest:.2} of their time, with a median of {median:.2}**. \
         The worst is `{job}`, at {highest:.2} of the time of {peer}.\n"
    );
}

/// Compares the jobs on messages with kafka-protocol, on the type of input that suits it best.
fn instructions(results: &[Measured]) {
    let mut jobs = Vec::new();
    for mut comparison in Comparison::all(results) {
        comparison.peers.retain(|peer| peer.case.codec.starts_with(REFERENCE));
        let case = &comparison.ours.case;
        if let Some(ratio) = comparison.instructions()
            && case.is_message_job()
        {
            jobs.push((ratio, case.job()));
        }
    }
    jobs.sort_by(|a, b| a.0.total_cmp(&b.0));
    let Some((worst, job)) = jobs.last() else { return };
    let ratios: Vec<_> = jobs.iter().map(|(ratio, _)| *ratio).collect();
    let (count, median) = (ratios.len(), median(&ratios));
    println!(
        "Over {count} jobs on messages, the codec takes **a median of {median:.2} of {REFERENCE}'s instructions, and at worst {worst:.2}** (`{job}`).\n"
    );
}

fn median(sorted: &[f64]) -> f64 {
    f64::midpoint(sorted[(sorted.len() - 1) / 2], sorted[sorted.len() / 2])
}
