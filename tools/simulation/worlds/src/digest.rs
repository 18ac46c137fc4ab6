//! Checksums of what a client sends and stores, which show that a change to its code has changed neither.

use crate::client::{Client, run};
use crate::clock;
use crate::feature::Features;
use crate::trace::print;
use crate::world::World;
use std::cell::Cell;
use std::hash::Hasher;
use std::ops::Range;

/// The checksums of the current seed.
#[derive(Clone, Copy, Default)]
struct Digest {
    traffic: u64,
    flash: u64,
}

thread_local!(static DIGEST: Cell<Digest> = Cell::default());

/// Adds an address that the client dials, or bytes that it sends, with the current time.
pub fn note_traffic(bytes: &[u8]) {
    let time = clock::now().as_micros() as u64;
    DIGEST.set(Digest { traffic: extend(DIGEST.get().traffic, time, bytes), ..DIGEST.get() });
}

/// Adds bytes that the client writes to the flash.
pub fn note_write(offset: u32, bytes: &[u8]) {
    DIGEST.set(Digest { flash: extend(DIGEST.get().flash, offset.into(), bytes), ..DIGEST.get() });
}

fn extend(digest: u64, place: u64, bytes: &[u8]) -> u64 {
    let mut hasher = fnv::FnvHasher::with_key(digest);
    hasher.write(&place.to_le_bytes());
    hasher.write(bytes);
    hasher.finish()
}

/// Runs seeds, prints a line with the checksums of each, and returns `true` if all pass.
pub fn print_all(client: Client, seeds: Range<u64>, allowed: Features) -> bool {
    let mut have_passed = true;
    for seed in seeds {
        let failure = run(&World::draw(client, seed, allowed)).err();
        let Digest { traffic, flash } = DIGEST.take();
        let verdict = failure.as_ref().map_or("passed", |failure| &failure.kind);
        print(format_args!("{seed} traffic {traffic:016x} flash {flash:016x} {verdict}"));
        have_passed &= failure.is_none();
    }
    have_passed
}
