//! The records: readings of 10,000 sensors, as JSON with the sensor's name as the key.

use std::path::Path;
use std::{fs, io, iter};

/// The mean size of a key and its value together, rounded.
pub const MEAN_SIZE: usize = 150;

/// The highest number of distinct records. Longer runs repeat them, at a distance that no batch spans in the cases with
/// compression.
pub const DISTINCT: usize = 120_000;

/// Keys and values in turn, each after a byte with its length.
pub struct Records(Vec<u8>);

impl Records {
    /// Returns the same records in every run.
    pub fn generate(count: usize) -> Self {
        let mut random = fastrand::Rng::with_seed(1);
        let mut bytes = Vec::new();
        for number in 0..count.min(DISTINCT) {
            let sensor = random.u32(..10_000);
            let key = format!("sensor-{sensor:05}");
            let value = format!(
                concat!(
                    r#"{{"seq":{},"ts":{},"site":"plant-{:02}","temperature":{:.2},"humidity":{:.1},"#,
                    r#""pressure":{:.1},"battery":{:.2},"rssi":{},"state":"{}"}}"#,
                ),
                number,
                1_760_000_000_000 + number as u64 * 2,
                sensor % 40,
                15.0 + random.f64() * 15.0,
                30.0 + random.f64() * 40.0,
                990.0 + random.f64() * 40.0,
                3.0 + random.f64() * 1.2,
                random.i32(-99..-40),
                if random.u8(..20) == 0 { "alarm" } else { "ok" },
            );
            for part in [key, value] {
                bytes.push(u8::try_from(part.len()).expect("keys and values are short"));
                bytes.extend(part.bytes());
            }
        }
        Self(bytes)
    }

    pub fn load(path: &Path) -> io::Result<Self> {
        fs::read(path).map(Self)
    }

    pub fn save(&self, path: &Path) -> io::Result<()> {
        fs::write(path, &self.0)
    }

    /// Returns the memory that the records take, in bytes.
    pub fn memory(&self) -> usize {
        self.0.len()
    }

    /// Returns the keys and values of `count` records.
    pub fn take(&self, count: usize) -> impl Iterator<Item = (&[u8], &[u8])> {
        let mut rest = &self.0[..];
        let records = iter::from_fn(move || Some((split_part(&mut rest)?, split_part(&mut rest)?)));
        records.cycle().take(count)
    }

    /// Returns the size of the keys and values of `count` records.
    pub fn payload(&self, count: usize) -> usize {
        self.take(count).map(|(key, value)| key.len() + value.len()).sum()
    }
}

fn split_part<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let len = *rest.split_off_first()?;
    rest.split_off(..usize::from(len))
}

/// Returns the position of a value among the distinct records.
pub fn number(value: &[u8]) -> Option<usize> {
    let (number, _) = str::from_utf8(value).ok()?.strip_prefix(r#"{"seq":"#)?.split_once(',')?;
    number.parse().ok()
}
