//! Record batches in the shapes that people send.
//!
//! They are written without any codec, so that the input favors none of them.

/// The properties of the records in a batch that affect the time to read and to build it.
#[derive(Clone, Copy, Debug)]
pub struct Shape {
    /// `true` if each record has a key of 16 bytes.
    pub has_key: bool,
    /// The number of headers of each record.
    pub headers: usize,
    /// The timestamps of the records.
    pub timestamps: Timestamps,
    /// The size of each value in bytes, or `None` for sizes from 1 to 1,000 in no order.
    pub value: Option<usize>,
    /// The number of records.
    pub count: usize,
}

/// The timestamps of the records in a batch, relative to the first.
#[derive(Clone, Copy, Debug)]
pub enum Timestamps {
    /// One record in each millisecond.
    Near,
    /// One record in each minute.
    Far,
    /// Up to five seconds before and after the first record.
    Mixed,
}

const HEADERS: [usize; 3] = [0, 2, 8];
const TIMESTAMPS: [Timestamps; 3] = [Timestamps::Near, Timestamps::Far, Timestamps::Mixed];
const VALUES: [Option<usize>; 4] = [Some(100), Some(10), Some(1_000), None];
const COUNTS: [usize; 3] = [100, 1, 10_000];

/// A batch in one of the shapes.
#[derive(Clone, Copy)]
pub struct Sample {
    /// The name of the shape.
    pub name: &'static str,
    /// The batch.
    pub bytes: &'static [u8],
}

/// Returns batches in 14 shapes. Two of them are frequent. The others are chosen so that each pair of properties,
/// such as far timestamps and 8 headers, occurs in one of them.
pub fn some() -> Vec<Sample> {
    let pairs = (0..4).flat_map(|value| (0..3).map(move |count| (value, count)));
    let shape = |(value, count): (usize, usize)| Shape {
        has_key: (value + count) % 2 == 1,
        headers: HEADERS[(value + count) % 3],
        timestamps: TIMESTAMPS[(value + 2 * count) % 3],
        value: VALUES[value],
        count: COUNTS[count],
    };
    let plain = Shape::plain(100, 100);
    let frequent =
        [Shape { has_key: true, ..plain }, Shape { timestamps: Timestamps::Far, ..plain }];
    frequent.into_iter().chain(pairs.map(shape)).map(Shape::sample).collect()
}

/// Returns batches in those of all 216 shapes whose names contain `text`.
pub fn named(text: &str) -> Vec<Sample> {
    let mut shapes = Vec::new();
    for count in COUNTS {
        for value in VALUES {
            for timestamps in TIMESTAMPS {
                for headers in HEADERS {
                    for has_key in [false, true] {
                        let shape = Shape { has_key, headers, timestamps, value, count };
                        shapes.push(shape);
                    }
                }
            }
        }
    }
    shapes.retain(|shape| shape.name().contains(text));
    shapes.into_iter().map(Shape::sample).collect()
}

/// Returns `true` if `message` is the name of a shape.
pub(crate) fn is_name(message: &str) -> bool {
    message.starts_with("key-") || message.starts_with("no-key-")
}

/// Returns the number of records in a batch that a codec has built, or 0 if it is not complete. The sizes of
/// batches differ, since not all codecs choose the first timestamp as the base of the others.
pub fn record_count(batch: &[u8]) -> u64 {
    match (batch.get(8..12), batch.get(57..61)) {
        (Some(length), Some(&[a, b, c, d])) if length != [0; 4] => {
            u64::from(u32::from_be_bytes([a, b, c, d]))
        }
        _ => 0,
    }
}

impl Shape {
    /// Returns a shape without key and headers, with a record in each millisecond.
    pub const fn plain(count: usize, value: usize) -> Self {
        let (timestamps, value) = (Timestamps::Near, Some(value));
        Self { has_key: false, headers: 0, timestamps, value, count }
    }

    fn sample(self) -> Sample {
        Sample { name: self.name().leak(), bytes: self.batch(0) }
    }

    /// Returns the name, such as `key-2h-far-100b-x10000`: records with a key, two headers, distant
    /// timestamps and values of 100 bytes, of which the batch has 10,000.
    fn name(&self) -> String {
        let key = if self.has_key { "key" } else { "no-key" };
        let timestamps = match self.timestamps {
            Timestamps::Near => "near",
            Timestamps::Far => "far",
            Timestamps::Mixed => "mixed",
        };
        let value = self.value.map_or("any".to_owned(), |size| format!("{size}b"));
        format!("{key}-{}h-{timestamps}-{value}-x{}", self.headers, self.count)
    }

    /// Returns a batch whose first record has the offset `base_offset`. The CRC is valid.
    pub fn batch(&self, base_offset: i64) -> &'static [u8] {
        let mut records = Vec::new();
        for index in 0..self.count {
            let record = self.record(index);
            zigzag(&mut records, record.len() as i64);
            records.extend(record);
        }
        let base_timestamp: i64 = 1_700_000_000_000;
        let latest = (0..self.count).map(|index| self.timestamp(index)).max().unwrap_or(0);
        let count = self.count as u32;
        let mut checked = Vec::new();
        checked.extend(0_i16.to_be_bytes());
        checked.extend(count.saturating_sub(1).to_be_bytes());
        checked.extend(base_timestamp.to_be_bytes());
        checked.extend((base_timestamp + latest).to_be_bytes());
        checked.extend((-1_i64).to_be_bytes());
        checked.extend((-1_i16).to_be_bytes());
        checked.extend((-1_i32).to_be_bytes());
        checked.extend(count.to_be_bytes());
        checked.extend(records);
        let mut batch = Vec::new();
        batch.extend(base_offset.to_be_bytes());
        batch.extend((checked.len() as u32 + 9).to_be_bytes());
        batch.extend((-1_i32).to_be_bytes());
        batch.push(2);
        batch.extend(crc32c(&checked).to_be_bytes());
        batch.extend(checked);
        batch.leak()
    }

    /// Returns a record without its length.
    fn record(&self, index: usize) -> Vec<u8> {
        let mut record = vec![0];
        zigzag(&mut record, self.timestamp(index));
        zigzag(&mut record, index as i64);
        if self.has_key {
            bytes(&mut record, format!("sensor-{index:09}").as_bytes());
        } else {
            zigzag(&mut record, -1);
        }
        let size = self.value.unwrap_or(index * 7_919 % 1_000 + 1);
        let value: Vec<u8> = (0..size).map(|at| b'a' + ((at + index) % 26) as u8).collect();
        bytes(&mut record, &value);
        zigzag(&mut record, self.headers as i64);
        for header in 0..self.headers {
            bytes(&mut record, format!("header-{header}").as_bytes());
            bytes(&mut record, b"4bf92f3577b34da6");
        }
        record
    }

    /// Returns the milliseconds between the first record and the record at `index`.
    fn timestamp(&self, index: usize) -> i64 {
        let index = index as i64;
        match self.timestamps {
            Timestamps::Near => index,
            Timestamps::Far => index * 60_000,
            Timestamps::Mixed if index == 0 => 0,
            Timestamps::Mixed => index * 7_919 % 10_000 - 5_000,
        }
    }
}

fn bytes(out: &mut Vec<u8>, value: &[u8]) {
    zigzag(out, value.len() as i64);
    out.extend(value);
}

fn zigzag(out: &mut Vec<u8>, value: i64) {
    let mut rest = ((value << 1) ^ (value >> 63)) as u64;
    while rest >= 0x80 {
        out.push(rest as u8 | 0x80);
        rest >>= 7;
    }
    out.push(rest as u8);
}

/// Computes the CRC byte by byte.
fn crc32c(bytes: &[u8]) -> u32 {
    let of_byte = |byte: u32| {
        (0..8).fold(byte, |crc, _| (crc >> 1) ^ (0x82f6_3b78 & (crc & 1).wrapping_neg()))
    };
    let table: Vec<u32> = (0..=255).map(of_byte).collect();
    !bytes.iter().fold(u32::MAX, |crc, byte| (crc >> 8) ^ table[usize::from(crc as u8 ^ byte)])
}
