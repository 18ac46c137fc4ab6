//! An SPI chip stops responding for a while. Its reads give zeros or ones, and its driver reports no error.

use crate::rig::*;
use embedded_storage::nor_flash::ReadNorFlash;
use kafka_sensor::{Cause, Sensor, erase};
use kafka_sim::Cluster;
use test_support::blocking::Blocking;
use test_support::chip::{Context, Flash, Silence};
use test_support::seeds::stride;

/// A device, with the readings that it has accepted.
struct Device<const W: usize, const P: usize> {
    flash: Blocking<W, P>,
    cluster: Cluster,
    sensor: Option<Sensor<'static, Blocking<W, P>>>,
    accepted: Vec<String>,
    offered: usize,
}

impl<const W: usize, const P: usize> Device<W, P> {
    fn new(flash: Blocking<W, P>) -> Self {
        Self { flash, cluster: cluster(), sensor: None, accepted: Vec::new(), offered: 0 }
    }

    /// Makes a call for each letter: `o` opens, `s` sends and `f` flushes. Returns `true` if all have succeeded.
    fn play(&mut self, calls: &str) -> bool {
        let errors: Vec<_> = calls.chars().filter_map(|call| self.call(call).err()).collect();
        assert!(errors.iter().all(|cause| *cause == Cause::Flash), "{errors:?}");
        errors.is_empty()
    }

    fn call(&mut self, call: char) -> Result<(), Cause> {
        let sensor = self.sensor.take().filter(|_| call != 'o');
        let open = || Sensor::open(&CONFIG, self.flash.clone(), 0..self.flash.capacity() as u32);
        let sensor = self.sensor.insert(sensor.map_or_else(open, Ok)?);
        if call == 's' {
            // Some values have units that look like a silence.
            let value = format!("{:03}{}", self.offered, "\0".repeat(self.offered % 3 * 60));
            self.offered += 1;
            sensor.send(value.as_bytes())?;
            self.accepted.push(value);
        } else if call == 'f' {
            // The broker forgets the producer, so it drops no copies.
            self.cluster.advance(2 * DAY);
            sensor.flush(&mut Link::new(&self.cluster), MINUTE / 30)?;
        }
        Ok(())
    }

    /// Checks that each accepted reading has arrived once and in order.
    fn check(&self) {
        let (log, status) = (log(&self.cluster), boot(&CONFIG, &self.flash).status());
        let numbers: Vec<_> = log.iter().map(|value| &value[..3]).collect();
        let is_complete = self.accepted.iter().all(|value| log.contains(value));
        assert!(is_complete && numbers.is_sorted_by(|a, b| a < b), "{numbers:?} {status:?}");
        assert_eq!(
            (status.delivered as usize, status.lost, status.uncertain, status.cause),
            (log.len(), 0, 0, None)
        );
    }
}

/// Runs `calls` with a silence, and ends it. Returns the part of it that was left, if any.
fn during<const W: usize, const P: usize>(
    flash: &Blocking<W, P>,
    silence: Silence,
    calls: impl FnOnce(),
) -> Option<Silence> {
    flash.model.chip().silence = Some(silence);
    calls();
    flash.model.chip().silence.take()
}

/// Calls `run` with silences that start at each operation, and then with those from the first operation to each other one.
/// `run` returns the rest of its silence.
fn sweep(quick: usize, run: impl Fn(Silence) -> Option<Silence>) {
    let run = |after, len, level| {
        let silence = Silence { after, len, level };
        let _context = Context(format!("{silence:?}"));
        run(silence)
    };
    let mut random = fastrand::Rng::with_seed(1);
    for level in [0, 0xff] {
        for after in (0..).step_by(stride(quick)) {
            for lens in [1..12, 12..100, 100..1_000] {
                run(after, random.usize(lens), level);
            }
            if run(after, usize::MAX, level).is_some_and(|rest| rest.after > 0) {
                break;
            }
        }
        (1..).step_by(stride(quick)).find_map(|len| run(0, len, level));
    }
}

/// Sweeps over `calls` on a device that has played `history`. It then goes on with and without a restart.
fn sweep_calls<const W: usize, const P: usize>(
    (pages, erased): (usize, u8),
    history: &str,
    calls: &str,
) {
    for ending in ["ssof", "osfsf"] {
        let _context = Context(format!("pages of {P}, ending with {ending}"));
        sweep(151, |silence| {
            let flash = Blocking::<W, P>::blank(pages, erased);
            let mut device = Device::new(flash.clone());
            assert!(device.play(history));
            let rest = during(&flash, silence, || _ = device.play(calls));
            assert!(device.play(ending), "a call fails after the silence");
            device.check();
            rest
        });
    }
}

#[test]
fn no_silence_spoils_a_new_store() {
    sweep_calls::<32, 1024>((4, 0xff), "", "ossf");
    sweep_calls::<16, 128>((28, 0), "", "oss");
}

#[test]
fn no_silence_loses_or_repeats_a_reading() {
    // The histories fill the rings, so that the calls erase pages with old frames.
    sweep_calls::<32, 1024>((4, 0xff), "ssssssssfssssfs", "ossfs");
    sweep_calls::<8, 256>((13, 0), "ssssfssssfs", "ossf");
}

#[test]
fn no_silence_makes_erase_or_reset_succeed_falsely() {
    let used = Blocking::<32, 1024>::blank(4, 0xff);
    (0..12).for_each(|_| boot(&CONFIG, &used).send(b"secret").unwrap());
    for resets in [false, true] {
        sweep(7, |silence| {
            let flash = Blocking { model: used.model.fork(), ..used };
            let mut sensor = boot(&CONFIG, &flash);
            let mut call = || if resets { sensor.reset() } else { erase(flash.clone(), 0..4096) };
            let mut result = Ok(());
            let rest = during(&flash, silence, || result = call());
            result.or_else(|_| call()).unwrap();
            assert!(!flash.model.chip().bytes.windows(6).any(|bytes| bytes == b"secret"));
            boot(&CONFIG, &flash).send(b"1").unwrap();
            let status = boot(&CONFIG, &flash).status();
            assert_eq!((status.waiting, status.dropped), (1, if resets { 12 } else { 0 }));
            rest
        });
    }
}

#[test]
fn readings_wait_while_the_chip_is_silent() {
    for level in [0, 0xff] {
        let (cluster, flash) = (cluster(), chip());
        wake(&CONFIG, &flash, &cluster, &["0"]);
        let mut sensor = boot(&CONFIG, &flash);
        (0..30).for_each(|_| sensor.send(b"1").unwrap());
        during(&flash, Silence { after: 0, len: usize::MAX, level }, || {
            assert_eq!(flush(&mut sensor, &cluster), Err(Cause::Flash));
        });
        assert_eq!((sensor.status().waiting, sensor.status().lost), (30, 0));
        flush(&mut sensor, &cluster).unwrap();
        assert_eq!(log(&cluster).len(), 31);
    }
}

#[test]
fn the_status_names_a_silence_that_hides_the_store_from_receive() {
    let (cluster, flash) = (cluster(), chip());
    boot(&CONFIG, &flash).send(b"1").unwrap();
    during(&flash, Silence { after: 0, len: usize::MAX, level: 0 }, || {
        let mut sensor = boot(&CONFIG, &flash);
        let (_, result) = receive(&mut sensor, &mut Link::new(&cluster), 0, 64, MINUTE);
        assert_eq!((result, sensor.status().cause), (Err(Cause::Flash), Some(Cause::Flash)));
    });
}

#[test]
fn flush_fails_while_a_hidden_store_cannot_be_opened() {
    let (cluster, flash) = (cluster(), chip());
    boot(&CONFIG, &flash).send(b"1").unwrap();
    flash.model.chip().silence = Some(Silence { after: 0, len: usize::MAX, level: 0 });
    let mut sensor = boot(&CONFIG, &flash);
    assert_eq!(sensor.send(b"2"), Err(Cause::Flash));
    flash.model.power_off();
    assert_eq!(flush(&mut sensor, &cluster), Err(Cause::Flash));
}

#[test]
fn a_page_that_only_looks_like_a_silence_does_not_block_the_queue() {
    for level in [0, 0xff] {
        let (cluster, flash) = (cluster(), chip());
        (0..150).for_each(|_| boot(&CONFIG, &flash).send(&[b'x'; 20]).unwrap());
        let mut sensor = boot(&CONFIG, &flash);
        flash.model.chip().bytes[2 * 4096..3 * 4096].fill(level);
        flush(&mut sensor, &cluster).unwrap();
        assert_eq!((sensor.status().lost, log(&cluster).len()), (85, 65));
    }
}

#[test]
fn no_silence_starts_a_store_in_foreign_data() {
    sweep(53, |silence| {
        let flash = Blocking::<32, 1024> { model: Flash::foreign(4), erased: 0xff };
        let send = || Sensor::open(&CONFIG, flash.clone(), 0..4096)?.send(b"1");
        let rest = during(&flash, silence, || assert!(send().is_err()));
        assert_eq!(send(), Err(Cause::ForeignData));
        rest
    });
}

/// A silent chip cannot be told from a blank one without a change, so a silence can end just before an erase.
#[test]
fn a_hidden_state_is_read_again_directly_before_each_erase() {
    let used = chip();
    boot(&CONFIG, &used).send(b"1").unwrap();
    let mut harmful = Vec::new();
    (1..).find_map(|len| {
        let flash = Blocking { model: used.model.fork(), ..used };
        let send = || _ = Device::new(flash.clone()).play("s");
        let rest = during(&flash, Silence { after: 0, len, level: 0 }, send);
        if flash.model.chip().wear != used.model.chip().wear {
            harmful.push(len);
        }
        rest
    });
    // Two lengths in a row would mean that another read lies between the check and the erase.
    assert!(harmful.is_sorted_by(|one, next| one + 1 < *next), "{harmful:?}");
}
