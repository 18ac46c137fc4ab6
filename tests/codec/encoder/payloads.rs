//! Payloads are written in place or in pieces, and strings are checked.

use super::written;
use kafka_codec::api::fetch::FetchRequest;
use kafka_codec::api::metadata::MetadataRequest;
use kafka_codec::api::produce::{PartitionProduceData, ProduceRequest, TopicProduceData};
use kafka_codec::define::since;
use kafka_codec::schema::{FieldId, MessageSchema, Role};
use kafka_codec::{Array, Chunk, Encoder, Error, ErrorKind, EventKind, Message, Result};

#[test]
fn records_are_written_in_place() {
    for size in [0, 1, 100, 127, 128, 20_000] {
        for version in [3, 9] {
            let bytes = written::<ProduceRequest<'_>>(version, |encoder| {
                encoder.put(ProduceRequest::acks, 1)?;
                encoder.begin_array(ProduceRequest::topic_data)?;
                encoder.begin_struct(ProduceRequest::topic_data)?;
                encoder.put(TopicProduceData::name, "t")?;
                encoder.begin_array(TopicProduceData::partition_data)?;
                encoder.begin_struct(TopicProduceData::partition_data)?;
                encoder.put(PartitionProduceData::index, 4)?;
                fill(encoder, PartitionProduceData::records.id(), size)?;
                encoder.end_struct()?;
                encoder.end_array()?;
                encoder.end_struct()?;
                encoder.end_array()
            });
            let decoded = bytes.as_deref().unwrap();
            let request = ProduceRequest::decode(version, decoded).unwrap();
            let partition = request.topic_data.get(0).unwrap().partition_data.get(0).unwrap();
            assert_eq!(partition.index, 4);
            assert_eq!(partition.records.unwrap().0, vec![9; size]);
        }
    }
}

/// Dropping an element does not fill in records that did not fit before it.
#[test]
fn what_is_dropped_behind_records_does_not_bring_them_back() {
    for version in [3, 9] {
        let bytes = written::<ProduceRequest<'_>>(version, |encoder| {
            encoder.begin_array(ProduceRequest::topic_data)?;
            encoder.begin_struct(ProduceRequest::topic_data)?;
            encoder.begin_array(TopicProduceData::partition_data)?;
            encoder.begin_struct(TopicProduceData::partition_data)?;
            fill(encoder, PartitionProduceData::records.id(), 40)?;
            encoder.end_struct()?;
            encoder.begin_struct(TopicProduceData::partition_data)?;
            encoder.drop_element()?;
            encoder.end_array()?;
            encoder.end_struct()?;
            encoder.end_array()
        });
        let bytes = bytes.unwrap();
        let request = ProduceRequest::decode(version, &bytes).unwrap();
        let partitions = request.topic_data.get(0).unwrap().partition_data;
        assert!(partitions.iter().map(|of| of.records.unwrap().0).eq([[9; 40]]), "v{version}");
    }
}

/// A buffer of the requested size is enough even if nothing follows the field.
#[test]
fn the_last_field_is_written_in_place() {
    let encode = |size: usize, buffer: &mut [u8]| {
        let mut encoder = Encoder::new(&FetchRequest::SCHEMA, 12, buffer)?;
        fill(&mut encoder, FetchRequest::cluster_id.id(), size)?;
        encoder.finish()
    };
    for size in (0..300).chain(16_370..16_400) {
        let need = encode(size, &mut []).unwrap_err().needed().unwrap();
        let mut buffer = vec![0xa5; need];
        assert_eq!(encode(size, &mut buffer), Ok(need), "{size}");
        let request = FetchRequest::decode(12, &buffer).unwrap();
        assert_eq!(request.cluster_id.map(str::len), Some(size));
    }
}

fn fill(encoder: &mut Encoder<'_>, field: FieldId, size: usize) -> Result<()> {
    encoder.fill_payload(field, |room| {
        if let Some(room) = room.get_mut(..size) {
            room.fill(9);
        }
        Ok(size)
    })
}

kafka_codec::message! {
    /// A message with payloads at every depth, and other fields after them.
    #[message(Data, versions = 0..=1, flexible = 1..)]
    pub struct Nest<'a> {
        /// Elements with payloads.
        pub eggs: Array<'a, Egg<'a>> = since(0),
        /// A field with a default that takes eight bytes.
        pub follows: i64 = since(0).default(-1),
        /// A structure whose fields are at their defaults.
        pub last: Egg<'a> = since(0),
        /// A tagged structure with payloads.
        pub tagged: Egg<'a> = since(1).tagged(0),
    }
}
kafka_codec::structure! {
    /// An element.
    pub struct Egg<'a> {
        /// Bytes.
        pub yolk: &'a [u8] = since(0),
        /// A string.
        pub name: &'a str = since(0),
        /// A number after the payloads.
        pub white: i32 = since(0),
    }
}

/// A field to fill, and the structures around it.
struct Site {
    message: MessageSchema,
    version: i16,
    /// Begins the structures around the field, with this many elements before the field's own.
    open: fn(&mut Encoder<'_>, usize) -> Result<FieldId>,
    /// Ends the structures around the field.
    close: fn(&mut Encoder<'_>) -> Result<()>,
}

fn sites() -> Vec<Site> {
    let mut sites = Vec::new();
    for version in [3, 8, 9, 13] {
        sites.push(Site {
            message: ProduceRequest::SCHEMA,
            version,
            open: |encoder, before| {
                encoder.begin_array(ProduceRequest::topic_data)?;
                encoder.begin_struct(ProduceRequest::topic_data)?;
                encoder.begin_array(TopicProduceData::partition_data)?;
                for _ in 0..before {
                    encoder.begin_struct(TopicProduceData::partition_data)?;
                    encoder.end_struct()?;
                }
                encoder.begin_struct(TopicProduceData::partition_data)?;
                Ok(PartitionProduceData::records.id())
            },
            close: |encoder| {
                encoder.end_struct()?;
                encoder.end_array()?;
                encoder.end_struct()?;
                encoder.end_array()
            },
        });
    }
    for version in [0, 1] {
        sites.push(Site {
            message: Nest::SCHEMA,
            version,
            open: |encoder, before| {
                encoder.begin_array(Nest::eggs)?;
                for _ in 0..before {
                    encoder.begin_struct(Nest::eggs)?;
                    encoder.end_struct()?;
                }
                encoder.begin_struct(Nest::eggs)?;
                Ok(Egg::yolk.id())
            },
            close: |encoder| {
                encoder.end_struct()?;
                encoder.end_array()
            },
        });
        sites.push(Site {
            message: Nest::SCHEMA,
            version,
            open: |encoder, _| {
                encoder.begin_struct(Nest::last)?;
                Ok(Egg::name.id())
            },
            close: |encoder| encoder.end_struct(),
        });
    }
    sites.push(Site {
        message: Nest::SCHEMA,
        version: 1,
        open: |encoder, _| {
            encoder.begin_struct(Nest::tagged)?;
            Ok(Egg::yolk.id())
        },
        close: |encoder| encoder.end_struct(),
    });
    sites.push(Site {
        message: FetchRequest::SCHEMA,
        version: 12,
        open: |_, _| Ok(FetchRequest::cluster_id.id()),
        close: |_| Ok(()),
    });
    sites
}

/// Encodes a message whose payload fills all available space, or at most `most` bytes of it. Returns
/// the sizes of the message and of the payload.
fn fill_up(site: &Site, before: usize, most: usize, buffer: &mut [u8]) -> Result<(usize, usize)> {
    let mut encoder = Encoder::new(&site.message, site.version, buffer)?;
    let field = (site.open)(&mut encoder, before)?;
    let mut filled = 0;
    encoder.fill_payload(field, |room| {
        filled = room.len().min(most);
        room[..filled].fill(b'y');
        Ok(filled)
    })?;
    (site.close)(&mut encoder)?;
    Ok((encoder.finish()?, filled))
}

/// The encoder reserves the bytes that complete the message, and no more.
#[test]
fn a_payload_that_takes_all_of_its_room_leaves_the_message_whole() {
    let rooms = (0..700).chain(16_380..16_460).chain([65_535, 65_536, 2_097_170, 2_200_000]);
    let mut buffer = vec![0xa5; 2_200_000];
    for room in rooms {
        for site in sites() {
            let name = (site.message.body.id(), site.version, room);
            for before in [0, 125, 126] {
                let out = &mut buffer[..room];
                match fill_up(&site, before, usize::MAX, out) {
                    // A tagged field that stays at its default only needs space until it ends.
                    Ok((_, 0)) => {}
                    Ok((len, filled)) => {
                        // One more byte of payload could make two lengths around it longer.
                        let wasted = room - len;
                        assert!(wasted <= 2 || filled == 32_767, "{name:?}: {wasted} wasted");
                        // A buffer of exactly this size has space for the same payload.
                        let exact = fill_up(&site, before, filled, &mut buffer[..len]);
                        assert_eq!(exact, Ok((len, filled)), "{name:?}");
                    }
                    Err(error) => {
                        let need = error.needed().expect("a size");
                        assert!(need > room && room < 700, "{name:?}: {need} bytes needed");
                        let (len, filled) =
                            fill_up(&site, before, usize::MAX, &mut buffer[..need]).expect("fits");
                        // A tagged field that stays at its default is removed at the end.
                        let is_gone = site.version == 1 && len < need;
                        assert!(
                            (len == need || is_gone) && filled == 0,
                            "{name:?}: {len} of {need}"
                        );
                    }
                }
            }
        }
    }
}

/// This buffer has enough space, so an error about another buffer must not be taken for a payload
/// length.
#[test]
fn an_error_of_another_buffer_is_no_length() {
    let mut buffer = [0xa5; 256];
    let mut encoder = Encoder::new(&FetchRequest::SCHEMA, 12, &mut buffer).unwrap();
    let error = encoder
        .fill_payload(FetchRequest::cluster_id, |_| MetadataRequest::default().encode(12, &mut []));
    let (kind, field) = (ErrorKind::TooLong { length: 4 }, FetchRequest::cluster_id.id());
    assert_eq!(error.map_err(|error| (error.kind, error.field)), Err((kind, field)));
    assert!(encoder.finish().is_err());
}

/// Strings must be UTF-8, whichever way they are written.
#[test]
fn text_that_is_not_utf8_is_refused_where_it_stops_being_so() {
    // A text, and the position of its first invalid character.
    let texts: [(&[u8], Option<usize>); 13] = [
        (b"", None),
        (b"kafka", None),
        ("größe € 𝄞".as_bytes(), None),
        (b"\xff", Some(0)),
        (b"ab\xffcd", Some(2)),
        (b"ab\xc3", Some(2)),
        (b"ab\xc3c", Some(2)),
        (b"\xe2\x82", Some(0)),
        (b"a\xe2\x82\xac\xe2\x82", Some(4)),
        (b"\xf0\x9d\x84", Some(0)),
        (b"\xc0\xaf", Some(0)),
        (b"a\xed\xa0\x80", Some(1)),
        (b"\xc3\xa9\x80", Some(2)),
    ];
    for site in sites().into_iter().filter(|site| site.message.role == Role::Data) {
        for (text, bad_at) in texts {
            // The size of the pieces that are pushed, or 0 to write in place.
            for piece in 0..=text.len().max(1) {
                let mut buffer = [0xa5; 128];
                let mut encoder = Encoder::new(&site.message, site.version, &mut buffer).unwrap();
                (site.open)(&mut encoder, 0).unwrap();
                let (field, length) = (Egg::name.id(), text.len() as u32);
                let written = if piece == 0 {
                    encoder.fill_payload(field, |room| {
                        room[..text.len()].copy_from_slice(text);
                        Ok(text.len())
                    })
                } else {
                    encoder.begin_payload(field, length).unwrap();
                    text.chunks(piece).try_for_each(|piece| encoder.push(piece))
                };
                let Some(bad_at) = bad_at else {
                    assert_eq!(written, Ok(()), "{text:x?}, {piece}");
                    (site.close)(&mut encoder).unwrap();
                    assert!(encoder.finish().is_ok());
                    continue;
                };
                let mut other = [0xa5; 128];
                let mut other = Encoder::new(&site.message, site.version, &mut other).unwrap();
                (site.open)(&mut other, 0).unwrap();
                other.begin_payload(field, length).unwrap();
                let offset = (other.position() + bad_at) as u32;
                let error = Error { kind: ErrorKind::InvalidUtf8, offset, field };
                assert_eq!(written, Err(error), "{text:x?}, {piece}");
                assert_eq!(encoder.finish(), Err(error));
            }
        }
    }
}

/// Payloads of type bytes need not be UTF-8, and strings from other programs are copied unchecked.
#[test]
fn what_is_no_string_or_copied_may_be_any_bytes() {
    let bytes = b"\xff\xfe";
    let mut buffer = [0xa5; 128];
    let mut encoder = Encoder::new(&Nest::SCHEMA, 0, &mut buffer).unwrap();
    encoder.begin_struct(Nest::last).unwrap();
    encoder.begin_payload(Egg::yolk, 2).unwrap();
    encoder.push(bytes).unwrap();
    for (index, byte) in bytes.iter().enumerate() {
        let chunk = Chunk { bytes: &[*byte], is_first: index == 0, left: 1 - index as u32 };
        encoder.copy(&EventKind::Str(Egg::name, chunk)).unwrap();
    }
    encoder.end_struct().unwrap();
    let len = encoder.finish().unwrap();
    let error = Nest::decode(0, &buffer[..len]).unwrap_err();
    assert_eq!((error.kind, error.field), (ErrorKind::InvalidUtf8, Egg::name.id()));
}
