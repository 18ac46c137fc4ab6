//! The cases to measure: some work on a message by some codec.

use crate::samples::WHOLE_FETCHES;
use crate::shapes;

/// A case to measure.
pub struct Case {
    /// The message, as in the name of the case, such as `metadata`.
    pub message: &'static str,
    /// The work, such as `visit`.
    pub work: &'static str,
    /// The name of the codec.
    pub codec: &'static str,
    /// The size of the message in bytes.
    pub size: usize,
    /// Does the work once. The result proves that it was done: the sum of all values, the number of
    /// bytes written, or the number of events. It is 0 after an error.
    pub run: Box<dyn FnMut() -> u64>,
}

impl Case {
    /// Returns the name without the codec, as in budgets: `metadata/visit`. With the code for microcontrollers, which has
    /// budgets of its own, it ends in `-small`.
    pub fn job(&self) -> String {
        let variant = if cfg!(kafka_codec_small) { "-small" } else { "" };
        format!("{}/{}{variant}", self.message, self.work)
    }

    /// Returns the name, such as `metadata/visit/kafka-codec`.
    pub fn name(&self) -> String {
        format!("{}/{}", self.job(), self.codec)
    }

    /// Returns `true` if the case decodes, visits or encodes a message, without reading its records and without a pinned
    /// version.
    pub fn is_message_job(&self) -> bool {
        // Batches and the Fetch responses of 1 MB are visited with their records.
        let has_records = shapes::is_name(self.message) || WHOLE_FETCHES.contains(&self.message);
        [DECODE, VISIT, ENCODE].contains(&self.work) && !has_records
    }

    /// Returns `true` if the headline compares the time of the case, which it does for messages and the shapes of batches.
    pub fn is_in_headline(&self) -> bool {
        [DECODE, VISIT, ENCODE, BUILD].contains(&self.work.trim_end_matches("-pinned"))
    }
}

/// Collects the cases of one codec with one message.
pub struct Cases<'a> {
    /// The list to which cases are added.
    pub all: &'a mut Vec<Case>,
    /// The codec.
    pub codec: &'static str,
    /// The message.
    pub message: &'static str,
    /// The size of the message in bytes.
    pub size: usize,
}

impl Cases<'_> {
    /// Adds a case.
    pub fn add(&mut self, work: &'static str, run: impl FnMut() -> u64 + 'static) {
        let Self { codec, message, size, .. } = *self;
        self.all.push(Case { message, work, codec, size, run: Box::new(run) });
    }
}

/// Decodes without reading any field. The result is the size.
pub const DECODE: &str = "decode";
/// Decodes, and sums the values of all fields. For records, also checks the CRC.
pub const VISIT: &str = "visit";
/// Reads all events. The result is their number.
pub const WALK: &str = "walk";
/// Reads all events, and sums their values.
pub const WALK_VISIT: &str = "walk-visit";
/// Encodes values. The result is the number of bytes.
pub const ENCODE: &str = "encode";
/// Decodes a message, and encodes it with other hosts. The result is the number of bytes.
pub const REWRITE: &str = "rewrite";
/// Builds a batch of records. The result is the number of records.
pub const BUILD: &str = "build";
/// Only computes the CRC. For a single batch, the result is the CRC.
pub const CRC: &str = "crc";
/// Verifies a stock batch, decompresses it, and sums the fields of its records.
pub const READ: &str = "read";
/// Sends a Fetch request, copies the response from the transport, and reads its stock batch.
pub const FETCH: &str = "fetch";
/// Builds a batch of records and compresses it. The result is its size, which differs between codecs.
pub const WRITE: &str = "write";
/// Compresses content. The result is the compressed size, which differs between codecs.
pub const COMPRESS: &str = "compress";
/// Decompresses content. The result is its size.
pub const DECOMPRESS: &str = "decompress";
