//! Unusual compressed records that Kafka stores and its Java client reads. `tools/conformance/oracle/compare` confirms the latter.

use kafka_codec::record::{Compress, Compression};

/// A compressor that changes the output of a codec.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ending {
    pub(crate) codec: Compression,
    pub(crate) name: &'static str,
    pub(crate) change: fn(&[u8]) -> Vec<u8>,
}

pub(crate) const LZ4_EMPTY_BLOCK: &[u8] = &[0, 0, 0, 0x80];
const SNAPPY_HEADER: &[u8] = b"\x82SNAPPY\0\0\0\0\x01\0\0\0\x01";

pub(crate) const ENDINGS: [Ending; 17] = [
    gzip("one zero", |bytes| [bytes, &[0]].concat()),
    gzip("many zeros", |bytes| [bytes, &[0; 100]].concat()),
    gzip("second trailer", |bytes| [bytes, bytes.split_at(bytes.len() - 8).1].concat()),
    gzip("start of a header", |bytes| [bytes, b"\x1f\x8b\x08\0\0"].concat()),
    gzip("member after a zero", |bytes| [bytes, &[0], bytes].concat()),
    lz4("one zero", |bytes| [bytes, &[0]].concat()),
    lz4("many zeros", |bytes| [bytes, &[0; 100]].concat()),
    lz4("second frame", |bytes| bytes.repeat(2)),
    lz4("other end mark", |bytes| with_end(bytes, &[])),
    lz4("both end marks", |bytes| with_end(bytes, &[0; 4])),
    lz4("other end mark and a zero", |bytes| with_end(bytes, &[0])),
    lz4("other end mark and the start of a block", |bytes| with_end(bytes, b"\x09\0\0\x80abc")),
    snappy("two zeros", |bytes| [bytes, &[0; 2]].concat()),
    snappy("three other bytes", |bytes| [bytes, &[0xff; 3]].concat()),
    snappy("header twice", |bytes| [SNAPPY_HEADER, bytes].concat()),
    snappy("header at the end", |bytes| [bytes, SNAPPY_HEADER].concat()),
    snappy("empty block and header", |bytes| [SNAPPY_HEADER, &[0, 0, 0, 1, 0], bytes].concat()),
];

pub(crate) const fn gzip(name: &'static str, change: fn(&[u8]) -> Vec<u8>) -> Ending {
    Ending { codec: Compression::Gzip, name, change }
}

pub(crate) const fn lz4(name: &'static str, change: fn(&[u8]) -> Vec<u8>) -> Ending {
    Ending { codec: Compression::Lz4, name, change }
}

pub(crate) const fn snappy(name: &'static str, change: fn(&[u8]) -> Vec<u8>) -> Ending {
    Ending { codec: Compression::Snappy, name, change }
}

/// Replaces the end mark of an LZ4 frame with an empty stored block and `rest`.
fn with_end(frame: &[u8], rest: &[u8]) -> Vec<u8> {
    [frame.split_at(frame.len() - 4).0, LZ4_EMPTY_BLOCK, rest].concat()
}

impl Compress for Ending {
    fn compression(&self) -> Compression {
        self.codec
    }

    fn compress(&mut self, input: &[u8], output: &mut [u8]) -> kafka_codec::Result<usize> {
        let len = self.codec.compress(input, output)?;
        Compression::None.compress(&(self.change)(output.split_at(len).0), output)
    }
}
