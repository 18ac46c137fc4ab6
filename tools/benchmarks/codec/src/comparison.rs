//! Ratios between this codec and the best of its peers.

use crate::Measured;
use crate::ours::CODEC;
use crate::table::jobs;

/// The results of this codec and of its peers for one job.
pub(crate) struct Comparison<'m> {
    pub(crate) ours: &'m Measured,
    pub(crate) peers: Vec<&'m Measured>,
}

impl<'m> Comparison<'m> {
    /// Returns a comparison for each job that this codec has.
    pub(crate) fn all(results: &'m [Measured]) -> Vec<Self> {
        jobs(results).into_iter().filter_map(Self::new).collect()
    }

    fn new(mut job: Vec<&'m Measured>) -> Option<Self> {
        let ours = job.remove(job.iter().position(|one| one.case.codec == CODEC)?);
        Some(Self { ours, peers: job })
    }

    pub(crate) fn time(&self) -> Option<f64> {
        self.ratio(|one| one.nanoseconds)
    }

    /// Returns the peer that took the least time.
    pub(crate) fn fastest_peer(&self) -> Option<&'m Measured> {
        let timed = self.peers.iter().filter_map(|peer| Some((peer.nanoseconds?, *peer)));
        timed.min_by(|a, b| a.0.total_cmp(&b.0)).map(|(_, peer)| peer)
    }

    pub(crate) fn instructions(&self) -> Option<f64> {
        self.ratio(|one| Some(one.instructions? as f64))
    }

    /// Returns the figure of this codec divided by the lowest of the peers, or `None` if there is no peer.
    fn ratio(&self, figure: fn(&Measured) -> Option<f64>) -> Option<f64> {
        let best = self.peers.iter().filter_map(|peer| figure(peer)).min_by(f64::total_cmp)?;
        Some(figure(self.ours)? / best)
    }
}
