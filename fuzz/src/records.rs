//! Records in a form that does not depend on how they were decoded.

use kafka_codec::record::{CrcVerdict, Record, RecordDecoder, RecordEvent};
use kafka_codec::{Chunk, Error};

/// A record that owns its data.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Owned {
    pub attributes: i8,
    pub timestamp: i64,
    pub offset: i64,
    pub key: Option<Vec<u8>>,
    pub value: Option<Vec<u8>>,
    pub headers: Vec<(Vec<u8>, Option<Vec<u8>>)>,
}

/// Returns a copy of a record.
pub fn owned(record: &Record<'_>) -> Owned {
    let headers = record.headers.iter();
    Owned {
        attributes: record.attributes,
        timestamp: record.timestamp,
        offset: record.offset,
        key: record.key.map(<[u8]>::to_vec),
        value: record.value.map(<[u8]>::to_vec),
        headers: headers
            .map(|header| (header.key.to_vec(), header.value.map(<[u8]>::to_vec)))
            .collect(),
    }
}

/// All that a [`RecordDecoder`] returns.
#[derive(Debug, Default, PartialEq)]
pub struct Streamed {
    /// The complete records.
    pub records: Vec<Owned>,
    /// The compressed records.
    pub compressed: Vec<u8>,
    pub verdicts: Vec<CrcVerdict>,
    pub fault: Option<Error>,
    /// The number of bytes missing at the end.
    pub missing: usize,
}

/// Decodes bytes that come in pieces of these sizes, which are repeated. Without sizes, all bytes
/// come at once.
pub fn in_pieces(bytes: &[u8], sizes: &[u8]) -> Streamed {
    let mut streamed = Streamed::default();
    // Few inputs have a right checksum, and the batches after the first should be read too.
    let mut decoder = RecordDecoder::new().without_crc_checks();
    let mut sizes = sizes.iter().cycle();
    let mut rest = bytes;
    let mut record = Owned::default();
    loop {
        let size = sizes.next().map_or(rest.len(), |size| usize::from(*size).min(rest.len()));
        let (mut piece, after) = rest.split_at(size);
        let is_last = after.is_empty();
        rest = after;
        loop {
            match decoder.next(&mut piece) {
                Ok(Some(event)) => streamed.add(event, &mut record),
                Ok(None) => break,
                Err(error) => {
                    assert_eq!(decoder.next(&mut rest), Err(error), "failed, and then did not");
                    streamed.fault = Some(error);
                    return streamed;
                }
            }
        }
        assert!(piece.is_empty(), "input is needed while some is left");
        if is_last {
            streamed.missing = decoder.missing();
            return streamed;
        }
    }
}

impl Streamed {
    /// Adds an event. `record` is the record that it belongs to.
    pub fn add(&mut self, event: RecordEvent<'_>, record: &mut Owned) {
        fn join(to: &mut Option<Vec<u8>>, chunk: Option<Chunk<'_>>) {
            if let Some(chunk) = chunk {
                to.get_or_insert_default().extend_from_slice(chunk.bytes);
            }
        }
        match event {
            RecordEvent::Batch(_) => {}
            RecordEvent::Compressed(chunk) => self.compressed.extend_from_slice(chunk.bytes),
            RecordEvent::Record(begin) => {
                *record = Owned {
                    attributes: begin.attributes,
                    timestamp: begin.timestamp,
                    offset: begin.offset,
                    ..Owned::default()
                };
            }
            RecordEvent::Key(chunk) => join(&mut record.key, chunk),
            RecordEvent::Value(chunk) => join(&mut record.value, chunk),
            RecordEvent::Headers { .. } => {}
            RecordEvent::HeaderKey(chunk) => {
                if chunk.is_first {
                    record.headers.push(Default::default());
                }
                let (key, _) = record.headers.last_mut().expect("a header");
                key.extend_from_slice(chunk.bytes);
            }
            RecordEvent::HeaderValue(chunk) => {
                let (_, value) = record.headers.last_mut().expect("a header");
                join(value, chunk);
            }
            RecordEvent::RecordEnd => self.records.push(std::mem::take(record)),
            RecordEvent::BatchEnd(verdict) => self.verdicts.push(verdict),
            other => panic!("{other:?} is not known here"),
        }
    }
}

/// Splits off a list of at most 15 bytes with its length, and returns it with the bytes after it. If
/// all of them are 0, returns a 1 instead, since empty pieces would never reach the end.
pub fn take(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (count, rest) = bytes.split_first()?;
    let (sizes, rest) = rest.split_at_checked(usize::from(count % 16))?;
    let is_stuck = !sizes.is_empty() && sizes.iter().all(|size| *size == 0);
    Some((if is_stuck { &[1] } else { sizes }, rest))
}
