//! Prints the stack that each call and codec takes, and fails if one is above its limit. The script `run` starts this.
#![no_std]
#![no_main]

mod calls;
mod codecs;
mod process;

use core::fmt::{self, Write as _};
use core::hint::black_box;
use core::mem::MaybeUninit;
use kafka_codec::capture::heapless::String;
use kafka_codec::record::{Compression, Unpacker};
use process::{STDERR, STDOUT};

/// A thread of Linux has 16 KB, and its network code needs some of that.
const LIMIT: usize = 12_000;
/// The limit for a job without tables on the stack, which shows that it does not take the stack of another codec.
const NO_TABLES: usize = 2_000;
/// The limit for the encoders of gzip and Zstandard.
const LARGE_ENCODER: usize = if cfg!(kafka_codec_fast) { 100_000 } else { LIMIT };

/// Each codec, and its limits for writing and for reading.
const CODECS: [(Compression, usize, usize); 5] = [
    (Compression::None, NO_TABLES, NO_TABLES),
    (Compression::Gzip, LARGE_ENCODER, 6_000),
    (Compression::Snappy, 10_000, NO_TABLES),
    (Compression::Lz4, 10_000, NO_TABLES),
    (Compression::Zstd, LARGE_ENCODER, LIMIT),
];

type Result<T = ()> = kafka_codec::session::io::Result<T, embedded_io::ErrorKind>;

/// All buffers, which are static.
struct Memory {
    incoming: [u8; 4_096],
    outgoing: [u8; 32_768],
    /// For a batch before compression, a record or a page.
    plain: [u8; 32_768],
    packed: [u8; 32_768],
    window: [u8; 65_536],
}

struct Meter {
    memory: &'static mut Memory,
    /// The text of all values. It has enough literals and matches that the codecs use all of their tables.
    value: &'static [u8],
    has_passed: bool,
}

impl Meter {
    /// Runs `job`, and prints its stack.
    fn check<T>(
        &mut self,
        name: fmt::Arguments<'_>,
        limit: usize,
        mut job: impl FnMut(&mut Memory, &[u8]) -> Result<T>,
    ) -> T {
        let mut result = None;
        let used = process::measure(&mut || result = Some(job(self.memory, self.value)));
        STDOUT.print(format_args!("{name}\t{used}"));
        if used > limit {
            STDERR.print(format_args!("{name} takes {used} bytes, and its limit is {limit}"));
            self.has_passed = false;
        }
        result.expect("the job has run").unwrap_or_else(|error| panic!("{name}: {error}"))
    }
}

/// Runs all jobs, and returns `true` if each is within its limit. Only the entry point calls this, once.
fn run() -> bool {
    static mut MEMORY: Memory = Memory {
        incoming: [0; _],
        outgoing: [0; _],
        plain: [0; _],
        packed: [0; _],
        window: [0; _],
    };
    static mut VALUE: String<20_000> = String::new();
    let (memory, value) = (&raw mut MEMORY, &raw mut VALUE);
    // SAFETY: This function runs once, and nothing else can name these.
    let (memory, value) = unsafe { (&mut *memory, &mut *value) };
    for number in 0..600_u32 {
        let reading = number.wrapping_mul(2_654_435_761) >> (number % 23);
        writeln!(value, "sensor {}: {reading}", number % 17).expect("the value fits");
    }
    let mut meter = Meter { memory, value: value.as_bytes(), has_passed: true };

    for (name, call) in calls::PLAIN_CALLS {
        meter.check(format_args!("{name}"), LIMIT, call);
    }
    for (codec, writing, reading) in CODECS {
        check_codec(&mut meter, black_box(codec), writing, reading);
    }
    meter.has_passed
}

/// Compresses a batch, reads it in memory, sends it, and reads it from the broker.
fn check_codec(meter: &mut Meter, codec: Compression, writing: usize, reading: usize) {
    let len = meter.check(format_args!("compress_into, {codec:?}"), writing, |memory, value| {
        codecs::compress(codec, memory, value)
    });
    meter.check(format_args!("records_with, {codec:?}"), reading, |memory, value| {
        codecs::decompress(len, memory, value)
    });
    let offset = calls::send_batch(len, meter.memory).expect("the broker stores the batch");

    // The frame of this function is not measured, so the slot counts as static.
    let mut slot = MaybeUninit::uninit();
    let slot: *mut MaybeUninit<Unpacker<'_>> = &raw mut slot;
    for (name, read) in calls::READS {
        meter.check(format_args!("{name}, {codec:?}"), LIMIT, |memory, value| {
            let (kafka, buffer, window) = calls::split(memory);
            // SAFETY: Nothing else uses the slot, and the unpacker is not used after this job.
            let slot = unsafe { &mut *slot.cast::<MaybeUninit<Unpacker<'_>>>() };
            read(kafka, offset, buffer, slot.write(Unpacker::new(window)), value)
        });
    }
    // No codec may put tables of its own beneath those in the unpacker.
    let limit = size_of::<Unpacker<'_>>() + 6_000;
    meter.check(format_args!("fetch, {codec:?}, Unpacker on the stack"), limit, |memory, value| {
        let (kafka, buffer, window) = calls::split(memory);
        calls::fetch(kafka, offset, buffer, &mut Unpacker::new(window), value)
    });
}
