//! Generated content to compress, which is the same in each run.

use fastrand::Rng;
use std::iter;

/// Appends an entry, given its time in milliseconds.
type Append = fn(&mut Vec<u8>, u64, &mut Rng);

/// Returns `len` bytes of each kind of content, with its name.
pub fn generate(len: usize) -> Vec<(String, Vec<u8>)> {
    let kinds: [(&str, Append); 4] =
        [("JSON", json), ("log text", log), ("binary readings", reading), ("random bytes", noise)];
    kinds.map(|(name, append)| (name.to_owned(), entries(append, len))).into()
}

/// Returns an endless series of values for records, each with its time in milliseconds. A value is a JSON document, a line of a log,
/// ten binary readings, or 1,000 random bytes.
///
/// # Panics
/// If `content` is not one of [`CONTENTS`](crate::samples::CONTENTS).
pub(crate) fn values(content: &str) -> impl Iterator<Item = (u64, Vec<u8>)> {
    match content {
        "json" => series(json, 1),
        "log" => series(log, 1),
        "binary" => series(reading, 200),
        "noise" => series(noise, 1_000),
        _ => panic!("no content is called {content}"),
    }
}

/// Returns an endless series of values of `len` random bytes, each with its time in milliseconds.
pub(crate) fn random_values(len: usize) -> impl Iterator<Item = (u64, Vec<u8>)> {
    series(noise, len)
}

/// Returns values with as many whole entries as it takes to reach `len` bytes.
fn series(append: Append, len: usize) -> impl Iterator<Item = (u64, Vec<u8>)> {
    let (mut time, mut random) = (1_700_000_000_000, Rng::with_seed(7));
    iter::repeat_with(move || {
        let mut value = Vec::new();
        while value.len() < len {
            time += random.u64(..200);
            append(&mut value, time, &mut random);
        }
        (time, value)
    })
}

/// Returns `len` bytes of the entries that `append` writes.
pub(crate) fn entries(append: Append, len: usize) -> Vec<u8> {
    let (mut bytes, mut time, mut random) = (Vec::new(), 1_700_000_000_000, Rng::with_seed(7));
    while bytes.len() < len {
        time += random.u64(..200);
        append(&mut bytes, time, &mut random);
    }
    bytes.truncate(len);
    bytes
}

fn json(out: &mut Vec<u8>, time: u64, random: &mut Rng) {
    let room = ["cellar", "attic", "boiler-room", "garage"][random.usize(..4)];
    let (sensor, celsius, battery) = (random.u8(..50), random.f32() * 40.0, random.u8(60..=100));
    let status = if random.u8(..20) == 0 { "degraded" } else { "ok" };
    out.extend(format!(r#"{{"sensor":"{room}-{sensor}","celsius":{celsius:.1},"#).bytes());
    out.extend(format!(r#""battery":{battery},"status":"{status}","time":{time}}}"#).bytes());
}

pub(crate) fn log(out: &mut Vec<u8>, time: u64, random: &mut Rng) {
    let (minute, second, milli) = (time / 60_000 % 60, time / 1_000 % 60, time % 1_000);
    let table = ["orders", "users", "invoices", "sessions", "products"][random.usize(..5)];
    let (id, took, host) = (random.u32(..100_000), random.u16(1..400), random.u8(..));
    let message = match random.u8(..10) {
        0 => format!("WARN  pool: connection to 10.0.3.{host}:5432 timed out, retry in {took} ms"),
        1 | 2 => format!("DEBUG cache: miss for key {table}:{id}, loading from the database"),
        3 => format!("INFO  auth: user {id} logged in, token={:08x}", random.u32(..)),
        _ => format!("INFO  http: 192.168.1.{host} GET /api/v2/{table}/{id} 200 {took}ms"),
    };
    out.extend(format!("2023-11-14T22:{minute:02}:{second:02}.{milli:03}Z ").bytes());
    out.extend(format!("[worker-{}] {message}\n", random.u8(..8)).bytes());
}

/// Appends 20 bytes: the time, a sensor, its temperature, the pressure and flags.
pub(crate) fn reading(out: &mut Vec<u8>, time: u64, random: &mut Rng) {
    let sensor = random.u16(..16);
    out.extend(time.to_le_bytes());
    out.extend(sensor.to_le_bytes());
    out.extend((f32::from(180 + 5 * sensor + random.u16(..20)) / 10.0).to_le_bytes());
    out.extend(random.u32(101_000..101_600).to_le_bytes());
    out.extend(u16::from(random.u8(..50) == 0).to_le_bytes());
}

fn noise(out: &mut Vec<u8>, _: u64, random: &mut Rng) {
    out.extend(random.u64(..).to_le_bytes());
}
