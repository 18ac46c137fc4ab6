//! The batches of a case, and the sum by which a run shows that it has moved them.

use crate::cases::Shape;
use linux_bench::records::Records;

/// The number of distinct readings. Longer runs repeat them.
const READINGS: usize = 24_000;

/// A key and a value.
pub type Entry = (Vec<u8>, Vec<u8>);

/// The records of a case, which are the same in every process.
pub struct Input {
    entries: Vec<Entry>,
    shape: Shape,
}

impl Input {
    pub fn generate(shape: Shape) -> Self {
        let readings = Records::generate(READINGS);
        let (keys, mut values): (Vec<_>, Vec<_>) = readings.take(READINGS).unzip();
        let text = values.concat();
        if let Some(len) = shape.value_len {
            values = text.chunks_exact(len).collect();
        }
        let entries = keys.iter().zip(values).map(|(key, value)| (key.to_vec(), value.to_vec()));
        Self { entries: entries.collect(), shape }
    }

    /// Returns the first `count` batches.
    pub fn batches(&self, count: usize) -> impl Iterator<Item = &[Entry]> {
        self.entries.chunks_exact(self.shape.records).cycle().take(count)
    }

    /// Returns the tally of the first `count` batches.
    pub fn tally(&self, count: usize) -> Tally {
        let mut tally = Tally::default();
        self.batches(count).flatten().for_each(|(key, value)| tally.add(key, value));
        tally
    }
}

/// A summary of records, which depends on each of their bytes and on their order.
#[derive(Default, PartialEq)]
pub struct Tally {
    pub records: usize,
    /// The size of the keys and values.
    pub payload: usize,
    pub digest: u64,
}

impl Tally {
    // This is part of each reader's time, so it has to be much cheaper than a checksum.
    pub fn add(&mut self, key: &[u8], value: &[u8]) {
        self.records += 1;
        self.payload += key.len() + value.len();
        for bytes in [key, value] {
            let (words, rest) = bytes.as_chunks();
            let words = words.iter().map(|word| u64::from_le_bytes(*word));
            let sum = words.chain(rest.iter().map(|&byte| byte.into())).fold(0, u64::wrapping_add);
            self.digest = self.digest.wrapping_mul(31).wrapping_add(sum);
        }
    }
}
