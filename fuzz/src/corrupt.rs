//! Turns a broker's response into a hostile one.
//!
//! Most changes keep the encoding and the checksums valid, so that they reach the logic after the decoder.

use fastrand::Rng;
use kafka_codec::record::{Attributes, BATCH_HEADER_LEN, BatchHeader, Compression, RecordBatch};
use kafka_codec::schema::{FieldId, MessageSchema};
use kafka_codec::{Decoder, Encoder, EventKind, Result, Uuid, Value, arbitrary};

/// The size above which a changed message or batch is discarded.
const MAX_LEN: usize = 32_768;

/// Returns a changed copy of a valid response body.
pub fn corrupt(schema: &MessageSchema, version: i16, body: &[u8], rng: &mut Rng) -> Vec<u8> {
    let mut buffer = vec![0; MAX_LEN];
    let len = match rng.u8(..16) {
        0 => return corrupt_bytes(body, rng),
        1 => arbitrary::body(schema, version, &random_bytes(200, rng), &mut buffer),
        _ => {
            let mut items = decode(schema, version, body);
            for _ in 0..rng.u8(1..4) {
                corrupt_item(&mut items, rng);
            }
            encode(schema, version, &items, &mut buffer)
        }
    };
    len.map_or(body, |len| &buffer[..len]).to_vec()
}

/// Returns a copy in which bytes are flipped, overwritten, inserted or dropped.
fn corrupt_bytes(bytes: &[u8], rng: &mut Rng) -> Vec<u8> {
    let (before, after) = bytes.split_at(rng.usize(..=bytes.len()));
    let (new, replaced) = match rng.u8(..6) {
        0 => (Vec::from_iter(after.first().map(|byte| byte ^ 1 << rng.u8(..8))), 1),
        // The largest varint.
        1 => (vec![0xff, 0xff, 0xff, 0xff, 0x0f], rng.usize(1..=5)),
        2 => (integer(0, 32, rng).to_be_bytes()[4..].to_vec(), 4),
        3 => (random_bytes(8, rng), 0),
        4 => (vec![], rng.usize(1..8)),
        _ => (vec![], after.len()),
    };
    [before, &new, after.get(replaced..).unwrap_or_default()].concat()
}

fn random_bytes(max_len: usize, rng: &mut Rng) -> Vec<u8> {
    (0..rng.usize(..=max_len)).map(|_| rng.u8(..)).collect()
}

/// Returns an integer of `bits` bits that is small, extreme or close to `old`.
fn integer(old: i64, bits: u32, rng: &mut Rng) -> i64 {
    let max = i64::MAX >> (64 - bits);
    match rng.u8(..8) {
        0 | 1 => rng.i64(-2..4),
        2 => max,
        3 => max - rng.i64(1..8),
        4 => !max + rng.i64(0..2),
        5 => (1 << rng.u32(..bits - 1)) - rng.i64(0..2),
        _ => old.wrapping_add(rng.i64(-4..=4)),
    }
}

/// An event of a message that owns its data.
#[derive(Clone)]
enum Item {
    Struct(FieldId),
    StructEnd,
    Array(FieldId),
    ArrayEnd,
    Null(FieldId),
    Error(FieldId, i16),
    Fixed(FieldId, Value<'static>),
    Str(FieldId, String),
    Bytes(FieldId, Vec<u8>),
    Records(FieldId, Vec<u8>),
}

fn decode(schema: &MessageSchema, version: i16, mut body: &[u8]) -> Vec<Item> {
    let mut decoder = Decoder::new(schema, version, body.len()).expect("a known version");
    let mut items = vec![];
    while let Some(event) = decoder.next(&mut body).expect("a valid body") {
        let field = event.field();
        items.push(match event.kind {
            EventKind::Struct(_) => Item::Struct(field),
            EventKind::StructEnd(_) => Item::StructEnd,
            EventKind::Array(..) => Item::Array(field),
            EventKind::ArrayEnd(_) => Item::ArrayEnd,
            EventKind::Null(_) => Item::Null(field),
            EventKind::I16(_, code) if event.name().ends_with("error_code") => {
                Item::Error(field, code)
            }
            EventKind::Bool(_, value) => Item::Fixed(field, Value::Bool(value)),
            EventKind::I8(_, value) => Item::Fixed(field, Value::I8(value)),
            EventKind::I16(_, value) => Item::Fixed(field, Value::I16(value)),
            EventKind::I32(_, value) => Item::Fixed(field, Value::I32(value)),
            EventKind::I64(_, value) => Item::Fixed(field, Value::I64(value)),
            EventKind::Uuid(_, value) => Item::Fixed(field, Value::Uuid(value)),
            EventKind::Str(_, chunk) => Item::Str(field, chunk.as_str().expect("UTF-8").into()),
            EventKind::Bytes(_, chunk) => Item::Bytes(field, chunk.bytes.into()),
            EventKind::Records(_, chunk) => Item::Records(field, chunk.bytes.into()),
            _ => continue,
        });
    }
    // The encoder begins and ends the outermost structure itself.
    items[1..items.len() - 1].to_vec()
}

fn encode(
    schema: &MessageSchema,
    version: i16,
    items: &[Item],
    buffer: &mut [u8],
) -> Result<usize> {
    let mut encoder = Encoder::new(schema, version, buffer)?;
    for item in items {
        match item {
            Item::Struct(field) => encoder.begin_struct(*field),
            Item::StructEnd => encoder.end_struct(),
            Item::Array(field) => encoder.begin_array(*field),
            Item::ArrayEnd => encoder.end_array(),
            Item::Null(field) => encoder.put_null(*field),
            Item::Error(field, code) => encoder.put_value(*field, Value::I16(*code)),
            Item::Fixed(field, value) => encoder.put_value(*field, *value),
            Item::Str(field, text) => encoder.put_value(*field, Value::Str(text)),
            Item::Bytes(field, bytes) => encoder.put_value(*field, Value::Bytes(bytes)),
            Item::Records(field, bytes) => encoder.put_value(*field, Value::Records(bytes)),
        }?;
    }
    encoder.finish()
}

/// Changes one value or array.
fn corrupt_item(items: &mut Vec<Item>, rng: &mut Rng) {
    // Nested encodings have the most to break, so they are chosen more often.
    let weight = |item: &Item| match item {
        Item::Records(_, bytes) if !bytes.is_empty() => 30,
        Item::Bytes(..) => 5,
        Item::Struct(_) | Item::StructEnd | Item::ArrayEnd | Item::Null(_) => 0,
        _ => 1,
    };
    let indexes = items.iter().enumerate().flat_map(|(index, item)| vec![index; weight(item)]);
    let Some(index) = rng.choice(indexes.collect::<Vec<_>>()) else { return };
    match &mut items[index] {
        Item::Array(_) => corrupt_array(items, index + 1, rng),
        Item::Error(_, code) => *code = error_code(rng),
        Item::Fixed(_, Value::Bool(value)) => *value ^= true,
        Item::Fixed(_, Value::I8(value)) => *value = integer((*value).into(), 8, rng) as i8,
        Item::Fixed(_, Value::I16(value)) => *value = integer((*value).into(), 16, rng) as i16,
        Item::Fixed(_, Value::I32(value)) => *value = integer((*value).into(), 32, rng) as i32,
        Item::Fixed(_, Value::I64(value)) => *value = integer(*value, 64, rng),
        Item::Fixed(_, Value::Uuid(value)) => *value = Uuid([rng.u8(..3); 16]),
        Item::Str(field, _) if rng.u8(..8) == 0 => items[index] = Item::Null(*field),
        Item::Str(_, text) => {
            let part = ["a", "b", "é", ":", "[", text.as_str()][rng.usize(..6)];
            *text = part.repeat([0, 1, 1, 2, 40, 127, 128, 255, 256, 3_000][rng.usize(..10)]);
            text.truncate(if text.len() > MAX_LEN { 0 } else { MAX_LEN });
        }
        Item::Bytes(_, bytes) => *bytes = corrupt_bytes(bytes, rng),
        Item::Records(_, bytes) => *bytes = corrupt_records(bytes, rng),
        _ => {}
    }
}

/// Returns any error code, or one that clients treat specially.
fn error_code(rng: &mut Rng) -> i16 {
    const SPECIAL: [i16; 24] = [
        0, 1, 2, 3, 6, 7, 10, 14, 16, 22, 25, 27, 29, 35, 45, 46, 47, 59, 74, 79, 87, 100, 110, 113,
    ];
    if rng.bool() { SPECIAL[rng.usize(..SPECIAL.len())] } else { rng.i16(-2..140) }
}

/// Changes the array whose first element is at `start`.
fn corrupt_array(items: &mut Vec<Item>, start: usize, rng: &mut Rng) {
    let (mut elements, mut depth, mut end) = (Vec::<Vec<Item>>::new(), 0, start);
    while depth > 0 || !matches!(items[end], Item::ArrayEnd) {
        if depth == 0 {
            elements.push(vec![]);
        }
        match items[end] {
            Item::Struct(_) | Item::Array(_) => depth += 1,
            Item::StructEnd | Item::ArrayEnd => depth -= 1,
            _ => {}
        }
        elements.last_mut().expect("has begun").push(items[end].clone());
        end += 1;
    }
    rearrange(&mut elements, rng);
    // Copies of a partition or a broker become further ones.
    if rng.bool() {
        for (number, element) in (0..).zip(&mut elements) {
            let id = element.iter_mut().find_map(|item| match item {
                Item::Fixed(_, Value::I32(id)) => Some(id),
                _ => None,
            });
            id.into_iter().for_each(|id| *id = number);
        }
    }
    items.splice(start..end, elements.concat());
}

/// Drops, reorders or repeats elements.
fn rearrange<T: Clone>(elements: &mut Vec<Vec<T>>, rng: &mut Rng) {
    let Some(index) = rng.choice(0..elements.len()) else { return };
    match rng.u8(..5) {
        0 => elements.clear(),
        1 => drop(elements.remove(index)),
        2 => rng.shuffle(elements),
        3 => elements.push(elements[index].clone()),
        _ => {
            let copies = rng.usize(2..40).min(2_000 / elements[index].len().max(1));
            elements.extend(vec![elements[index].clone(); copies]);
        }
    }
}

fn corrupt_records(bytes: &[u8], rng: &mut Rng) -> Vec<u8> {
    let (mut batches, mut rest) = (vec![], bytes);
    while let Ok((batch, after)) = RecordBatch::decode_prefix(rest) {
        batches.push(batch.bytes().to_vec());
        rest = after;
    }
    match (rng.choice(0..batches.len()), rng.u8(..8)) {
        (None, _) | (_, 0) => return corrupt_bytes(bytes, rng),
        (_, 1) => rearrange(&mut batches, rng),
        (Some(index), _) => batches[index] = corrupt_batch(&batches[index], rng),
    }
    batches.concat()
}

/// Changes the header or the records of a batch, and may compress the result. Its CRC is valid.
fn corrupt_batch(batch: &[u8], rng: &mut Rng) -> Vec<u8> {
    const CODECS: [Compression; 4] =
        [Compression::Gzip, Compression::Snappy, Compression::Lz4, Compression::Zstd];
    let (header, records) = batch.split_first_chunk().expect("a whole batch");
    let (mut header, mut records) = (BatchHeader::read(header), records.to_vec());
    let int = |old: i32, rng: &mut Rng| integer(old.into(), 32, rng) as i32;
    match rng.u8(..12) {
        0 | 1 => header.base_offset = integer(header.base_offset, 64, rng),
        2 => header.last_offset_delta = int(header.last_offset_delta, rng),
        3 => header.record_count = int(header.record_count, rng),
        4 => header.partition_leader_epoch = int(header.partition_leader_epoch, rng),
        5 => header.base_timestamp = integer(header.base_timestamp, 64, rng),
        6 => header.attributes = Attributes(rng.i16(0..128)),
        7 => {
            header.attributes = header.attributes.with_transactional(true).with_control(rng.bool());
            header.producer_id = integer(header.producer_id, 64, rng);
            header.base_sequence = int(header.base_sequence, rng);
        }
        // A batch that is larger than the client's memory, and small once it is compressed.
        8 if records.len() < MAX_LEN / 64 => {
            records = records.repeat(50);
            header.record_count = header.record_count.wrapping_mul(50);
        }
        _ => records = corrupt_bytes(&records, rng),
    }
    let mut batch = [&[0; BATCH_HEADER_LEN], &records[..]].concat();
    // The length does not include itself and the base offset.
    header.batch_length = batch.len() as i32 - 12;
    let write = |header: &BatchHeader, batch: &mut [u8]| {
        header.write(batch.first_chunk_mut().expect("has a header"));
    };
    write(&header, &mut batch);
    header.crc = RecordBatch::decode(&batch).map_or(0, |batch| batch.computed_crc());
    if rng.u8(..16) == 0 {
        header.batch_length = int(header.batch_length, rng);
    }
    write(&header, &mut batch);
    if let Some(codec) = CODECS.get(rng.usize(..12)) {
        let mut buffer = vec![0; MAX_LEN];
        let len = RecordBatch::decode(&batch)
            .and_then(|own| own.without_crc_checks().compress_into(*codec, &mut buffer));
        return len.map_or(batch, |len| buffer[..len].to_vec());
    }
    batch
}
