//! The client on faulty flash, with a simulated cluster.

use super::calls::{attempt, now, try_save};
use super::migration::write_page;
use super::seeds;
use kafka_edge::{FlashStore, Memory, Options, Promise, Record};
use kafka_sim::{Cluster, Settings};
use std::collections::BTreeSet;
use std::time::Duration;
use test_support::chip::{Context, Fault, Flash, Tear};
use test_support::device::Device;

/// A device over several starts, and what it has reported.
pub(crate) struct Sensor<const W: usize, const P: usize> {
    flash: Flash<W, P>,
    cluster: Cluster,
    readings: usize,
    stored: BTreeSet<Vec<u8>>,
    refused: u64,
    pub(crate) may_repeat: bool,
}

impl<const W: usize, const P: usize> Sensor<W, P> {
    pub(crate) fn new(flash: &Flash<W, P>) -> Self {
        let (flash, cluster) = (flash.clone(), Cluster::new(Settings::default()));
        cluster.create_topic("readings", 8);
        Self { flash, cluster, readings: 0, stored: BTreeSet::new(), refused: 0, may_repeat: false }
    }

    /// Starts the device, and takes bursts of readings. If it `is_online`, it delivers each burst. Returns `None` after a power cut.
    pub(crate) fn wake(&mut self, bursts: &[usize], is_online: bool) -> Option<()> {
        let mut memory = Memory::<4096>::new();
        let device = &mut Device::new(&self.cluster, &mut memory, Options::new("localhost:9092"));
        device.steps.set_time(device.uptime, self.cluster.timestamp());
        let store = &mut self.flash.boot();
        self.keep(device, store)?;
        for burst in bursts {
            for _ in 0..*burst {
                self.readings += 1;
                let value = reading(self.readings);
                let record =
                    Record { partition: Some(self.readings as i32 % 2), ..Record::new(&value) };
                let ticket = device.kafka.try_send("readings", record).unwrap();
                let power = self.keep(device, store);
                self.stored.extend(device.kafka.is_stored(ticket).then_some(value));
                power?;
            }
            for step in 0.. {
                if !is_online || device.kafka.status().waiting() == 0 {
                    break;
                }
                assert!(step < 2000, "stuck: {:?}", device.kafka.status());
                device.step(Duration::from_millis(100));
                self.keep(device, store)?;
            }
        }
        Some(())
    }

    fn keep(
        &mut self,
        device: &mut Device<'_>,
        store: &mut FlashStore<Flash<W, P>, 256>,
    ) -> Option<()> {
        while attempt(device.steps.keep(store)).is_none() {}
        let status = device.kafka.status();
        self.refused = self.refused.max(status.refused);
        self.may_repeat |= status.promise == Promise::AtLeastOnce;
        (self.flash.chip().failing == 0).then_some(())
    }

    /// Delivers the rest and one more reading, and compares the topic with the reports. Returns the number of lost readings.
    pub(crate) fn finish(&mut self) -> u64 {
        while self.wake(&[0, 1], true).is_none() {}
        let logs =
            Vec::from_iter((0..8).map(|partition| self.cluster.values("readings", partition)));
        let is_once = logs.iter().all(|log| log.is_sorted_by(|a, b| a < b));
        assert!(is_once || self.may_repeat, "repeated or reordered under `Once`");
        assert!(self.stored.len() + 1 >= self.readings, "only {} stored", self.stored.len());
        let lost = self.stored.difference(&logs.concat().into_iter().collect()).count() as u64;
        assert_eq!(lost, self.refused, "lost, and counted as refused");
        lost
    }
}

fn reading(number: usize) -> Vec<u8> {
    format!("reading {number:012}").into_bytes()
}

fn sweep<const W: usize>(fault: Fault) {
    for seed in seeds() {
        Flash::<W, 512>::foreign(8).at_every_operation(fault, seed, |flash| {
            let mut sensor = Sensor::new(flash);
            sensor.wake(&[2], false);
            sensor.wake(&[1, 8 + seed as usize % 4], true);
            sensor.wake(&[2], false);
            assert_eq!(sensor.finish(), 0);
        });
    }
}

#[test]
fn a_future_dropped_while_the_chip_is_busy_loses_nothing() {
    sweep::<1>(Fault::Busy(0xff));
    sweep::<1>(Fault::Busy(0));
}

#[test]
fn a_torn_word_that_cannot_be_read_is_skipped() {
    sweep::<8>(Fault::Cut(Tear::Unreadable));
}

#[test]
fn a_torn_word_with_undefined_bits_is_skipped() {
    sweep::<4>(Fault::Cut(Tear::Undefined));
}

#[test]
fn a_stuck_bit_in_a_page_header_loses_nothing() {
    for page in 0..5 {
        let flash = Flash::<8, 2048>::blank(32);
        flash.chip().stuck.push((page * 2048, 1, 0));
        let mut sensor = Sensor::new(&flash);
        sensor.wake(&[120], false);
        assert_eq!(sensor.finish(), 0);
    }
}

#[test]
fn a_damaged_record_is_counted() {
    for number in 3..=8 {
        let (flash, _context) = (Flash::<4, 512>::foreign(8), Context(format!("reading {number}")));
        let mut sensor = Sensor::new(&flash);
        sensor.wake(&[2], true);
        sensor.wake(&[6], false);
        let at = flash.find(&reading(number));
        flash.chip().bytes[at] ^= 1;
        assert_eq!(sensor.finish(), 1);
    }
}

/// Returns a store of format 1 that a device has filled before its first connection, and the number of its readings.
fn full_legacy_store(pages: usize, partitions: usize) -> (Flash<4, 512>, usize) {
    let slot = |index| {
        [&[index as u8 + 1, index as u8][..], &[0; 23], &[0xff; 8], &[0; 8], b"readings"].concat()
    };
    let entry = |index: usize| {
        let (key, number) = ((index % partitions) as u8 + 1, (index / partitions) as u64);
        [&[key][..], &number.to_le_bytes(), &[1, 40], &reading(index + 1), &[0]].concat()
    };
    let mut image = vec![[0xff; 512]; pages];
    write_page::<4>(&mut image[0], 1, false, &Vec::from_iter((0..partitions).map(slot)));
    for (index, page) in image[2..].iter_mut().enumerate() {
        let entries = Vec::from_iter((12 * index..12 * index + 12).map(entry));
        write_page::<4>(page, index as u32 + 1, index + 3 < pages, &entries);
    }
    (Flash::with(image.concat()), 12 * (pages - 2))
}

fn upgrade(flash: &Flash<4, 512>, readings: usize) {
    let mut sensor = Sensor::new(flash);
    (sensor.readings, sensor.stored) = (readings, (1..=readings).map(reading).collect());
    assert_eq!((sensor.finish(), sensor.may_repeat), (0, false));
}

#[test]
fn a_full_store_of_format_1_drains() {
    for (pages, partitions) in
        [4, 6, 16].into_iter().flat_map(|pages| (1..=8).map(move |count| (pages, count)))
    {
        let _context = Context(format!("{pages} pages, {partitions} partitions"));
        let (flash, readings) = full_legacy_store(pages, partitions);
        upgrade(&flash, readings);
    }
}

#[test]
fn the_power_can_fail_during_an_upgrade() {
    // The values of 8 partitions fill their page.
    for (seed, partitions) in seeds().flat_map(|seed| [(seed, 2), (seed, 8)]) {
        let (flash, readings) = full_legacy_store(4, partitions);
        flash.at_every_operation(Fault::Cut(Tear::Partial), seed, |flash| upgrade(flash, readings));
    }
}

#[test]
fn another_page_frees_an_upgrade_that_has_run_out_of_room() {
    let mut stuck = 0;
    for first in 0..40 {
        let (flash, readings) = full_legacy_store(4, 8);
        for operation in [first, 0] {
            flash.chip().fault = Some((Fault::Cut(Tear::Undefined), operation));
            Sensor::new(&flash).wake(&[], false);
        }
        flash.chip().fault = None;
        stuck += usize::from(now(try_save(&mut flash.fork().boot(), 200, b"probe")).is_err());
        upgrade(&Flash::with([&flash.chip().bytes[..], &[0xff; 512]].concat()), readings);
    }
    assert!(stuck > 0);
}

#[test]
fn a_wake_of_the_client_reads_less_than_16_kb() {
    let flash = Flash::<4, 4096>::foreign(16);
    let mut sensor = Sensor::new(&flash);
    let wake = |_| {
        sensor.wake(&[1], true);
        std::mem::take(&mut flash.chip().bytes_read)
    };
    let max = (0..250).map(wake).max().unwrap();
    println!("a wake of the client reads at most {max} bytes");
    assert!(max < 16 * 1024);
    assert_eq!(sensor.finish(), 0);
}

#[test]
fn a_damaged_word_in_a_page_header_loses_nothing() {
    for (page, word) in [0, 1, 5].into_iter().flat_map(|page| (0..4).map(move |word| (page, word)))
    {
        for is_readable in [false, true] {
            let _context = Context(format!("page {page}, word {word}, readable: {is_readable}"));
            let (flash, at) = (Flash::<8, 1024>::blank(6), page * 1024 + word * 8);
            let mut sensor = Sensor::new(&flash);
            sensor.wake(&[25], false);
            assert!(flash.chip().bytes[page * 1024..].starts_with(b"kfk"));
            flash.chip().bytes[at..at + 8].fill(0x5a);
            flash.chip().unreadable.extend((!is_readable).then_some(at));
            assert_eq!((sensor.finish(), sensor.may_repeat), (0, false));
        }
    }
}

#[test]
fn lost_values_are_reported_although_the_power_fails_during_the_next_start() {
    let flash = Flash::<4, 1024>::foreign(6);
    let mut sensor = Sensor::new(&flash);
    sensor.wake(&[2], true);
    sensor.wake(&[2], false);
    // The last byte of each identity, after the size of its empty name.
    let page = 5 * 1024;
    for at in page + 100..page + 1000 {
        if flash.chip().bytes[at..at + 2] == [0, 0xf9] {
            flash.chip().bytes[at + 1] = 0;
        }
    }
    flash.at_every_operation(Fault::Cut(Tear::Partial), 0, |flash| {
        Sensor::new(flash).wake(&[], false);
        let mut sensor = Sensor::new(flash);
        assert!(sensor.wake(&[], false).is_none() || sensor.may_repeat);
    });
}
