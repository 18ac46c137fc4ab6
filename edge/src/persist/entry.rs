//! The entries of a store: one record each. `docs/spec/store-format.md` specifies them.

use crate::base::bytes::copy;
use crate::base::ids::ValueKey;
use crate::outbox::record::StoredRecord;
use crate::persist::varint::{self, MAX_COUNT};
use crate::producer::record::{Target, split_timestamp};

/// The room that an entry usually has to have before its record.
pub(super) const HEADER_LEN: usize = 9;

// The flags in the first byte. In format 1, that is a key below 128.
const FORMAT_2: u8 = 0x80;
const HAS_PARTITION: u8 = 1;
const HAS_TIMESTAMP: u8 = 2;

/// Writes the entry of a record, and returns its size. That is more than `out` has if it does not fit.
pub(crate) fn encode(record: &StoredRecord<'_>, out: &mut [u8]) -> usize {
    let (mut flags, mut len) =
        (FORMAT_2, varint::put(&[record.owner.get().into(), record.number], out, 1));
    let has_key = || key_of(split_timestamp(record.bytes, record.has_timestamp).1).is_some();
    // A record that is spread has a hash, and no key from which that follows.
    if let Some(target) = record.target.filter(|target| match target {
        Target::Index(_) => true,
        Target::Hash(_) => !has_key(),
        Target::Any => false,
    }) {
        (flags, len) =
            (flags | HAS_PARTITION, varint::put(&[(target.pack() as u32).into()], out, len));
    }
    copy(&[if record.has_timestamp { flags | HAS_TIMESTAMP } else { flags }], out);
    len + copy(record.bytes, out.get_mut(len..).unwrap_or_default())
}

/// Returns the record of an entry in either format, or `None` if it is malformed.
pub(crate) fn decode(entry: &[u8]) -> Option<StoredRecord<'_>> {
    let (&flags, mut bytes) = entry.split_first()?;
    let has_timestamp = flags & (FORMAT_2 | HAS_TIMESTAMP) == FORMAT_2 | HAS_TIMESTAMP;
    let (owner, number, target) = if flags & FORMAT_2 == 0 {
        let number;
        (number, bytes) = bytes.split_first_chunk()?;
        (flags.into(), u64::from_le_bytes(*number), None)
    } else {
        let (owner, number) = (varint::take(&mut bytes)?, varint::take(&mut bytes)?);
        let partition =
            if flags & HAS_PARTITION == 0 { None } else { Some(varint::take(&mut bytes)? as i32) };
        let (timestamp, packed) = split_timestamp(bytes, has_timestamp);
        if has_timestamp && timestamp? < 0 {
            return None;
        }
        (
            owner as u16,
            number,
            Some(partition.map_or_else(|| Target::of(None, key_of(packed)), Target::unpack)),
        )
    };
    (number < MAX_COUNT).then_some(StoredRecord {
        owner: ValueKey::new(owner)?,
        number,
        target,
        has_timestamp,
        bytes,
    })
}

fn key_of(mut record: &[u8]) -> Option<&[u8]> {
    // In zigzag encoding, null is odd.
    let len = varint::take(&mut record).filter(|len| len % 2 == 0)? / 2;
    record.get(..len as usize)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_entry_has_the_specified_bytes() {
        let (bytes, owner) = (b"\x0cgarden\x023\x00", ValueKey::new(2).unwrap());
        let keyed = (Target::of(None, Some(b"garden")), &b"\x80\x02\xac\x02"[..]);
        for (target, header) in [keyed, (Target::Index(7), b"\x81\x02\xac\x02\x07")] {
            let (record, mut out) = (
                StoredRecord {
                    owner,
                    number: 300,
                    target: Some(target),
                    has_timestamp: false,
                    bytes,
                },
                [0xa5; 20],
            );
            let len = encode(&record, &mut out);
            assert_eq!(
                (&out[..len], encode(&record, &mut [])),
                (&[header, bytes].concat()[..], len)
            );
            let read = decode(&out[..len]).unwrap();
            assert_eq!(
                (read.owner, read.number, read.target, read.bytes),
                (owner, 300, Some(target), &bytes[..])
            );
            assert!((0..header.len()).all(|len| decode(&out[..len]).is_none()));
        }
    }

    #[test]
    fn a_timestamp_comes_before_the_key() {
        let entry = b"\x82\x02\xac\x02\xe8\x03\0\0\0\0\0\0\x0cgarden\x023\x00";
        let (record, mut out) = (decode(entry).unwrap(), [0xa5; 30]);
        assert_eq!(record.target, Some(Target::of(None, Some(b"garden"))));
        assert_eq!(
            split_timestamp(record.bytes, record.has_timestamp),
            (Some(1_000), &entry[12..])
        );
        let len = encode(&record, &mut out);
        assert_eq!(out[..len], *entry);
        assert!((0..12).all(|len| decode(&entry[..len]).is_none()));
    }
}
