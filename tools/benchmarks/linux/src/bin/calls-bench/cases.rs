//! The workloads.

use crate::clients::FETCH_BYTES;
use linux_bench::Result;
use linux_bench::clients::Codec;
use linux_bench::link::FAR;
use linux_bench::records::MEAN_SIZE;
use serde::{Deserialize, Serialize};
use std::fmt;
use std::time::Duration;

/// A workload that all clients run, on one partition.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Case {
    pub call: Call,
    pub shape: Shape,
    /// The number of batches that are measured.
    pub batches: usize,
    /// The compression of the batches that `fetch` reads.
    pub codec: Codec,
    /// The round trip that a proxy adds. With zero, clients connect to the broker directly.
    pub round_trip: Duration,
}

#[derive(Clone, Copy, PartialEq, Serialize, Deserialize)]
pub enum Call {
    Produce,
    Deliver,
    Fetch,
}

/// The content of a batch.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub struct Shape {
    pub records: usize,
    /// The size of each value. With `None`, a value is one reading.
    pub value_len: Option<usize>,
}

const SINGLE: Shape = Shape { records: 1, value_len: None };
const MEDIUM: Shape = Shape { records: 100, value_len: None };
const LARGE: Shape = Shape { records: 6_000, value_len: None };
const MEDIUM_VALUE: Shape = Shape { records: 1, value_len: Some(16_000) };
const LARGE_VALUES: Shape = Shape { records: 10, value_len: Some(100_000) };

pub fn all() -> Vec<Case> {
    let mut cases = Vec::new();
    for call in [Call::Produce, Call::Deliver, Call::Fetch] {
        let near = |shape, batches| Case {
            call,
            shape,
            batches,
            codec: Codec::None,
            round_trip: Duration::ZERO,
        };
        let far = |shape, batches| Case { round_trip: FAR, ..near(shape, batches) };
        // A response has many small batches, but a request only one.
        let [single, medium, large] =
            if call == Call::Fetch { [50_000, 6_000, 100] } else { [2_000, 1_000, 50] };
        cases.extend([
            near(SINGLE, single),
            near(MEDIUM, medium),
            near(MEDIUM_VALUE, medium),
            near(LARGE, large),
            near(LARGE_VALUES, large),
        ]);
        if call == Call::Fetch {
            cases.extend(
                [Codec::Lz4, Codec::Zstd].map(|codec| Case { codec, ..near(MEDIUM, medium) }),
            );
            cases.push(far(MEDIUM, 620));
        }
        cases.push(far(LARGE, 10));
    }
    cases
}

/// Returns the cases whose names start with one of `names`, or all if there are no names.
pub fn select(names: &[String]) -> Result<Vec<Case>> {
    let mut cases = all();
    let matches = |case: &Case, name: &String| case.name().starts_with(name);
    if let Some(name) = names.iter().find(|name| !cases.iter().any(|case| matches(case, name))) {
        return Err(format!("{name} is neither a case nor an option: see --list and --help").into());
    }
    cases.retain(|case| names.is_empty() || names.iter().any(|name| matches(case, name)));
    Ok(cases)
}

impl Case {
    /// Returns a name such as `fetch-100x150-lz4` or `far-produce-6000x150-none`.
    pub fn name(&self) -> String {
        let link = if self.round_trip.is_zero() { "" } else { "far-" };
        let Shape { records, value_len } = self.shape;
        format!("{link}{}-{records}x{}-{}", self.call, value_len.unwrap_or(MEAN_SIZE), self.codec)
    }

    /// Returns the number of batches that precede the measured ones: one request, or about one response.
    pub fn warm_up(&self) -> usize {
        // The header of a batch, and the bytes of a record besides its key and value.
        let len = 61 + self.shape.records * (10 + self.shape.value_len.unwrap_or(MEAN_SIZE));
        if self.call == Call::Fetch { (FETCH_BYTES / len).max(1) } else { 1 }
    }

    pub fn all_batches(&self) -> usize {
        self.warm_up() + self.batches
    }

    pub fn all_records(&self) -> usize {
        self.all_batches() * self.shape.records
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "`{}`, {} × ", self.call, self.shape.records)?;
        match self.shape.value_len {
            Some(len) => write!(f, "{} KB", len / 1_000)?,
            None => write!(f, "{MEAN_SIZE} B")?,
        }
        if self.codec != Codec::None {
            write!(f, ", {}", self.codec)?;
        }
        if !self.round_trip.is_zero() {
            write!(f, ", {} ms", self.round_trip.as_millis())?;
        }
        Ok(())
    }
}

impl fmt::Display for Call {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Produce => "produce",
            Self::Deliver => "deliver",
            Self::Fetch => "fetch",
        })
    }
}
