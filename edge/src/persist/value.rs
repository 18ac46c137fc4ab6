//! The values of store format 2. `docs/spec/store-format.md` specifies them.

use crate::base::bytes::copy;
use crate::base::fingerprint::Fingerprint;
use crate::base::ids::ValueKey;
use crate::cluster::topics::TopicTag;
use crate::consumer::handover::Handover;
use crate::consumer::lineage::Lineage;
use crate::outbox::backlog::{BacklogSnapshot, Origin, Routing};
use crate::outbox::checkpoint::findings::{Listing, Search};
use crate::outbox::checkpoint::snapshot::{PartitionSnapshot, Source};
use crate::outbox::inventory::Totals;
use crate::persist::hint::Hint;
use crate::persist::varint::{self, MAX_COUNT};
use crate::producer::identity::ProducerEpoch;
use crate::producer::record::Target;

/// The key of the member id.
pub(crate) const MEMBER_KEY: u16 = 0;

/// The size of the longest name in a value. Kafka allows 249 bytes.
const MAX_NAME_LEN: usize = 255;

/// Room for any value.
pub(crate) type ValueBuffer = [u8; MAX_NAME_LEN + 111];

const TOTALS: usize = 8;
const MAX_FIELDS: usize = 15;

// The last byte. In format 1, that is 0 or a part of a name, and UTF-8 has none of these.
pub(super) const FREE: u8 = 0xf8;
const IDENTITY: u8 = 0xf9;
const BACKLOG: u8 = 0xfa;
const PARTITION: u8 = 0xfb;
const OFFSET: u8 = 0xfc;

// The flags of a partition.
const MIGRATED: u64 = 1;
const UNCERTAIN: u64 = 2;
const HOLE: u64 = 4;
/// The next two bits have the `Listing`.
const LISTING_SHIFT: u32 = 3;
const CREATE_TIME: u64 = 32;

/// The contents of a value, besides a topic's name and the totals.
pub(crate) enum Value {
    /// The key can be used again.
    Free,
    Identity(IdentitySnapshot),
    Backlog(BacklogSnapshot),
    Partition(PartitionSnapshot),
    Offset(OffsetSnapshot),
    /// Cached metadata. Its kind is that of a free key, since nothing is lost with it.
    Hint(Hint),
}

/// The cluster and the device to which a store belongs, and its producer id.
pub(crate) struct IdentitySnapshot {
    pub(super) producer: ProducerEpoch,
    pub(super) cluster: Fingerprint,
    pub(super) cluster_changes: u32,
    pub(super) device: Fingerprint,
    /// `true` if the last run that used hints may not have reached a broker with them.
    pub(super) distrusts_hints: bool,
}

/// The committed offset of a consumer without a group.
pub(crate) struct OffsetSnapshot {
    pub(super) index: i32,
    pub(super) partition_count: i32,
    pub(super) offset: i64,
    pub(super) lineage: Lineage,
    pub(super) handover: Option<Handover>,
    pub(super) cluster_changes: u32,
}

/// Copies a name to where [`Value::encode`] expects it, and returns its size.
pub(crate) fn put_name(name: &[u8], out: &mut ValueBuffer) -> usize {
    // No cluster has a topic with a longer name, or with what is left of it.
    copy(name.get(..MAX_NAME_LEN).unwrap_or(name), out)
}

/// Returns the name in a value.
pub(crate) fn name_of(value: &[u8]) -> &[u8] {
    let [body @ .., len, _] = value else { return &[] };
    body.get(..usize::from(*len)).unwrap_or_default()
}

/// Returns `true` if a later release has written a value.
pub(crate) fn is_newer(value: &[u8]) -> bool {
    value.last().is_some_and(|kind| *kind > OFFSET)
}

/// Raises `totals` to the counts in a value.
pub(crate) fn merge_totals(value: &[u8], totals: &mut Totals) {
    let numbers = numbers_of(value).unwrap_or_default();
    // These totals are younger than the format, so they follow the fields.
    let (dropped, full_mark) = match (value.last(), numbers.get(TOTALS..)) {
        (Some(&IDENTITY), Some(&[_, _, _, _, _, dropped, ..])) => (dropped, 0),
        (Some(&BACKLOG), Some(&[_, _, _, _, full_mark, dropped, ..])) => (dropped, full_mark),
        _ => (0, 0),
    };
    (totals.dropped, totals.full_mark) =
        (totals.dropped.max(count(dropped)), totals.full_mark.max(full_mark));
    let Totals {
        oldest,
        stored,
        delivered,
        refused,
        lost,
        discarded,
        uncertain,
        uncertain_end,
        ..
    } = totals;
    for (total, number) in
        [oldest, stored, delivered, refused, lost, discarded, uncertain, uncertain_end]
            .iter_mut()
            .zip(&numbers)
    {
        **total = count(*number).max(**total);
    }
}

/// Returns the totals and the fields of a value. Missing ones are 0, and further ones are ignored.
fn numbers_of(value: &[u8]) -> Option<[u64; TOTALS + MAX_FIELDS]> {
    let [body @ .., name_len, FREE..=OFFSET] = value else { return None };
    let (mut bytes, mut numbers) = (body.get(usize::from(*name_len)..)?, [0; TOTALS + MAX_FIELDS]);
    for number in &mut numbers {
        if !bytes.is_empty() {
            *number = varint::take(&mut bytes)?;
        }
    }
    Some(numbers)
}

impl Value {
    /// Returns `true` if the value has a producer id for new partitions.
    pub(crate) fn has_identity(&self) -> bool {
        matches!(self, Self::Identity(identity) if identity.producer.is_valid())
    }

    /// Returns `true` if the value takes a slot of the producer.
    pub(crate) fn takes_slot(&self) -> bool {
        matches!(self, Self::Backlog(_) | Self::Partition(_))
    }

    /// Returns an identity without its producer id, or else a free key.
    pub(crate) fn reset(self) -> Self {
        match self {
            Self::Identity(identity) => {
                Self::Identity(IdentitySnapshot { producer: ProducerEpoch::default(), ..identity })
            }
            _ => Self::Free,
        }
    }

    /// Returns the size of the value with a name of `name_len` bytes.
    pub(crate) fn len(&self, totals: &Totals, name_len: usize) -> usize {
        self.encode(totals, name_len, &mut [])
    }

    /// Completes a value that begins with a name of `name_len` bytes, and returns its size.
    pub(crate) fn encode(&self, totals: &Totals, name_len: usize, out: &mut [u8]) -> usize {
        let Totals {
            oldest,
            stored,
            delivered,
            refused,
            lost,
            discarded,
            uncertain,
            uncertain_end,
            dropped,
            full_mark,
        } = *totals;
        let len = varint::put(
            &[oldest, stored, delivered, refused, lost, discarded, uncertain, uncertain_end],
            out,
            name_len,
        );
        let (kind, fields): (u8, &[u64]) = match self {
            Self::Free => (FREE, &[]),
            Self::Hint(hint) => (FREE, &hint.fields()),
            Self::Identity(IdentitySnapshot {
                producer,
                cluster,
                cluster_changes,
                device,
                distrusts_hints,
            }) => (
                IDENTITY,
                &[
                    (*cluster_changes).into(),
                    bias(producer.id),
                    producer.epoch as u64,
                    cluster.pack(),
                    device.pack(),
                    dropped,
                    (*distrusts_hints).into(),
                ],
            ),
            Self::Backlog(BacklogSnapshot { origin, cursor, floor, routing }) => (
                BACKLOG,
                &[
                    *origin as u64,
                    *cursor,
                    routing.count as u64,
                    bias(routing.sticky.into()),
                    full_mark,
                    dropped,
                    *floor,
                ],
            ),
            Self::Partition(partition) => (PARTITION, &partition_fields(partition)),
            Self::Offset(offset) => (OFFSET, &offset_fields(offset)),
        };
        // Readers take missing fields for 0.
        let used = fields.iter().rposition(|field| *field != 0).map_or(0, |last| last + 1);
        let len = varint::put(fields.get(..used).unwrap_or(fields), out, len);
        len + copy(&[name_len as u8, kind], out.get_mut(len..).unwrap_or_default())
    }

    /// Returns `None` if the value has another format, or is malformed.
    pub(crate) fn decode(value: &[u8]) -> Option<Self> {
        let numbers = numbers_of(value)?;
        Some(match (*value.last()?, numbers.last_chunk::<MAX_FIELDS>()?) {
            (FREE, fields) => {
                fields.first_chunk().and_then(Hint::from_fields).map_or(Self::Free, Self::Hint)
            }
            (IDENTITY, &[changes, id, epoch, cluster, device, _, distrust, ..]) => {
                Self::Identity(IdentitySnapshot {
                    producer: ProducerEpoch { id: unbias(id), epoch: epoch as i16 },
                    cluster: Fingerprint::unpack(cluster),
                    cluster_changes: changes as u32,
                    device: Fingerprint::unpack(device),
                    distrusts_hints: distrust != 0,
                })
            }
            (BACKLOG, &[origin, cursor, partitions, sticky, _, _, floor, ..]) => {
                Self::Backlog(BacklogSnapshot {
                    origin: *[Origin::Own, Origin::Held, Origin::Released].get(origin as usize)?,
                    cursor: count(cursor),
                    floor: count(floor),
                    routing: Routing { count: partitions as i32, sticky: unbias(sticky) as i32 },
                })
            }
            (PARTITION, fields) => Self::Partition(partition_of(fields)?),
            (OFFSET, &[changes, index, partitions, offset, epoch, topic, ref rest @ ..]) => {
                Self::Offset(OffsetSnapshot {
                    index: index as i32,
                    partition_count: partitions as i32,
                    offset: unbias(offset),
                    lineage: lineage_of(epoch, topic),
                    handover: rest.first_chunk().and_then(handover_of),
                    cluster_changes: changes as u32,
                })
            }
            _ => return None,
        })
    }
}

fn epoch_field(lineage: Lineage) -> u64 {
    (lineage.leader_epoch().wrapping_add(1) as u32).into()
}

fn lineage_of(epoch: u64, topic: u64) -> Lineage {
    Lineage::new(TopicTag::unpack(topic as u32), (epoch as i32).wrapping_sub(1))
}

fn offset_fields(snapshot: &OffsetSnapshot) -> [u64; 11] {
    let [index, offset, epoch, topic, restarts] = snapshot.handover.map_or([0; 5], |handover| {
        let (index, offset, lineage, restarts) = handover.parts();
        [
            bias(index.into()),
            bias(offset),
            epoch_field(lineage),
            lineage.topic().pack().into(),
            restarts.into(),
        ]
    });
    [
        snapshot.cluster_changes.into(),
        snapshot.index as u64,
        snapshot.partition_count as u64,
        bias(snapshot.offset),
        epoch_field(snapshot.lineage),
        snapshot.lineage.topic().pack().into(),
        index,
        offset,
        epoch,
        topic,
        restarts,
    ]
}

fn handover_of(&[index, offset, epoch, topic, restarts]: &[u64; 5]) -> Option<Handover> {
    let index = i32::try_from(unbias(index)).ok().filter(|index| *index >= 0)?;
    Some(Handover::new(index, unbias(offset), lineage_of(epoch, topic), restarts as u8))
}

fn partition_fields(partition: &PartitionSnapshot) -> [u64; MAX_FIELDS] {
    let flag = |is_set, bit| if is_set { bit } else { 0 };
    [
        partition.cluster_changes.into(),
        bias(partition.producer.id),
        partition.producer.epoch as u64,
        partition.sequence as u64,
        partition.backlog.get().into(),
        match partition.source {
            Source::Index(index) => bias(index.into()),
            Source::Format1 => 0,
        },
        (partition.target.pack() as u32).into(),
        partition.done,
        partition.reserved.into(),
        partition.reserved_end,
        bias(partition.log_offset),
        flag(partition.is_migrated, MIGRATED)
            | flag(partition.is_uncertain, UNCERTAIN)
            | flag(partition.search.has_hole, HOLE)
            | flag(partition.has_create_time, CREATE_TIME)
            | (partition.search.listing as u64) << LISTING_SHIFT,
        partition.topic_tag.pack().into(),
        partition.reserved_at.into(),
        partition.search.end as u64,
    ]
}

fn partition_of(fields: &[u64; MAX_FIELDS]) -> Option<PartitionSnapshot> {
    let [
        changes,
        id,
        epoch,
        sequence,
        backlog,
        source,
        target,
        done,
        reserved,
        reserved_end,
        log_offset,
        flags,
        topic,
        reserved_at,
        search_end,
    ] = *fields;
    let listings = [Listing::Wanted, Listing::Unfinished, Listing::Lacking];
    let listing = listings.get((flags >> LISTING_SHIFT & 3) as usize).copied().unwrap_or_default();
    Some(PartitionSnapshot {
        cluster_changes: changes as u32,
        producer: ProducerEpoch { id: unbias(id), epoch: epoch as i16 },
        sequence: sequence as i32,
        backlog: ValueKey::new(backlog as u16)?,
        source: if source == 0 { Source::Format1 } else { Source::Index(unbias(source) as i32) },
        target: Target::unpack(target as i32),
        done: count(done),
        reserved: reserved as u32,
        reserved_end: count(reserved_end),
        log_offset: unbias(log_offset),
        is_migrated: flags & MIGRATED != 0,
        is_uncertain: flags & UNCERTAIN != 0,
        has_create_time: flags & CREATE_TIME != 0,
        topic_tag: TopicTag::unpack(topic as u32),
        reserved_at: reserved_at as u32,
        search: Search { end: search_end as i64, has_hole: flags & HOLE != 0, listing },
    })
}

fn count(number: u64) -> u64 {
    number % MAX_COUNT
}

/// Adds 2, so that Kafka's -1 and -2 take one byte.
fn bias(number: i64) -> u64 {
    number.wrapping_add(2) as u64
}

fn unbias(number: u64) -> i64 {
    (number as i64).wrapping_sub(2)
}

/// Writes the value of [`MEMBER_KEY`], and returns its size.
pub(super) fn encode_member(member_id: &[u8], out: &mut ValueBuffer) -> usize {
    let (producer, member) = out.split_at_mut(size_of::<i64>());
    copy(&(-1_i64).to_le_bytes(), producer) + copy(member_id, member)
}

/// Returns the producer id of format 1, or -1, and the member id.
pub(crate) fn decode_member(value: &[u8]) -> (i64, &[u8]) {
    value
        .split_first_chunk()
        .map_or((-1, &[]), |(producer, member)| (i64::from_le_bytes(*producer), member))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_value_has_the_specified_bytes() {
        let mut out: ValueBuffer = [0xa5; _];
        let totals =
            Totals { oldest: 5, stored: 300, delivered: 4, refused: 1, ..Totals::default() };
        let value = Value::Backlog(BacklogSnapshot {
            origin: Origin::Own,
            cursor: 3,
            floor: 0,
            routing: Routing { count: 6, sticky: 2 },
        });
        let len = value.encode(&totals, put_name(b"rain", &mut out), &mut out);
        assert_eq!(out[..len], *b"rain\x05\xac\x02\x04\x01\0\0\0\0\0\x03\x06\x04\x04\xfa");
    }

    #[test]
    fn each_kind_survives_decoding_and_encoding() {
        let partition = [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 55, 13, 14, 15];
        for (kind, fields) in [
            (FREE, 0),
            (FREE, 10),
            (IDENTITY, 5),
            (IDENTITY, 6),
            (BACKLOG, 4),
            (BACKLOG, 7),
            (PARTITION, 12),
            (PARTITION, 15),
            (OFFSET, 6),
            (OFFSET, 11),
        ] {
            let bytes =
                [b"rain", &[21, 22, 23, 24, 25, 26, 27, 28][..], &partition[..fields], &[4, kind]]
                    .concat();
            let (mut totals, mut out): (_, ValueBuffer) = (Totals::default(), [0xa5; _]);
            merge_totals(&bytes, &mut totals);
            let len = Value::decode(&bytes).unwrap().encode(
                &totals,
                put_name(name_of(&bytes), &mut out),
                &mut out,
            );
            assert_eq!(out[..len], bytes);
            assert!((0..len).all(|len| Value::decode(&bytes[..len]).is_none()));
        }
    }
}
