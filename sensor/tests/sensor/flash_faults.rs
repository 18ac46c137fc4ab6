//! Power cuts at every operation, read errors and damage.

use crate::rig::*;
use embedded_storage::nor_flash::ReadNorFlash;
use kafka_codec::ApiKey;
use kafka_sensor::{Cause, Config, Doubt, Sensor, Status};
use kafka_sim::{Cluster, Effect};
use test_support::blocking::Blocking;
use test_support::chip::{Context, Fault, Tear};
use test_support::seeds::{is_thorough, stride};

const CUTS: [Fault; 3] =
    [Fault::Cut(Tear::Partial), Fault::Cut(Tear::Undefined), Fault::Cut(Tear::Unreadable)];

/// Returns the value of a record. Some span small pages, and end in what looks like erased flash.
fn value(number: usize) -> Vec<u8> {
    let padding = [(0, 0), (0xff, 150), (7, 20), (0, 150)][number % 4];
    [vec![number as u8], vec![padding.0; padding.1]].concat()
}

/// Runs wakes of two records from a blank chip on, and boots again after any failure. Returns the records that were stored.
fn run<const W: usize, const P: usize>(
    config: &Config<'_>,
    flash: &Blocking<W, P>,
    cluster: &Cluster,
) -> (Vec<usize>, Status) {
    let mut stored = Vec::new();
    for wake in 0..5 {
        flash.model.chip().failing = 0;
        let Ok(mut sensor) = Sensor::open(config, flash.clone(), 0..flash.capacity() as u32) else {
            continue;
        };
        stored.extend(
            [2 * wake, 2 * wake + 1]
                .into_iter()
                .filter(|number| sensor.send(&value(*number)).is_ok()),
        );
        _ = sensor.flush(&mut Link::new(cluster), MINUTE / 60);
        // The broker forgets the producer, so it drops no copies.
        cluster.advance(2 * DAY);
    }
    // A fault that has not struck yet must not meet the last wake.
    flash.model.chip().fault.iter_mut().for_each(|(_, left)| *left = usize::MAX);
    let mut sensor = boot(config, flash);
    flush(&mut sensor, cluster).unwrap();
    (stored, sensor.status())
}

/// Checks a run in which nothing may be lost, doubled or uncertain.
fn check_run<const W: usize, const P: usize>(flash: &Blocking<W, P>) {
    let cluster = cluster();
    let (stored, status) = run(&CONFIG, flash, &cluster);
    let values = cluster.values(TOPIC, 0);
    let numbers: Vec<_> = values.iter().map(|value| usize::from(value[0])).collect();
    assert!(numbers.iter().map(|number| value(*number)).eq(values));
    assert!(numbers.is_sorted_by(|a, b| a < b), "{numbers:?}");
    assert!(
        stored.len() >= 6 && stored.iter().all(|number| numbers.contains(number)),
        "{stored:?} {numbers:?}"
    );
    assert_eq!((status.delivered as usize, status.uncertain, status.lost), (numbers.len(), 0, 0));
}

/// Cuts the power at each write and erase. Only a thorough run also tries the other kinds of `tear`.
fn cut_everywhere<const W: usize, const P: usize>(pages: usize, erased: u8, tear: Tear) {
    for (seed, cut) in CUTS.into_iter().enumerate() {
        if cut != Fault::Cut(tear) && !is_thorough() {
            continue;
        }
        let blank = Blocking::<W, P>::blank(pages, erased).model;
        blank.at_every_operation(cut, seed as u64, |model| {
            check_run(&Blocking { model: model.clone(), erased })
        });
    }
}

#[test]
fn power_cuts_with_words_of_1_byte() {
    cut_everywhere::<1, 512>(6, 0xff, Tear::Partial);
}

#[test]
fn power_cuts_with_small_pages_that_erase_to_zero() {
    cut_everywhere::<4, 128>(20, 0, Tear::Undefined);
}

#[test]
fn power_cuts_with_words_of_32_bytes() {
    cut_everywhere::<32, 128>(26, 0xff, Tear::Unreadable);
    cut_everywhere::<32, 1024>(4, 0, Tear::Partial);
}

#[test]
fn passing_errors_are_not_taken_for_damage() {
    for operation in (0..).step_by(7) {
        let (_context, flash) =
            (Context(format!("at {operation}")), Blocking::<32, 1024>::blank(4, 0xff));
        flash.model.chip().fault =
            Some((Fault::Glitch([1, 3, 20, 1_000][operation % 4]), operation));
        check_run(&flash);
        if flash.model.chip().fault.is_some() {
            return assert!(operation > 1_000);
        }
    }
}

#[test]
fn power_cuts_again_and_again_lose_nothing() {
    for seed in 0..if is_thorough() { 40 } else { 4 } {
        let _context = Context(format!("seed {seed}"));
        let (cluster, flash) = (cluster(), Blocking::<8, 128>::blank(28, [0, 0xff][seed % 2]));
        let (mut random, mut stored) = (fastrand::Rng::with_seed(seed as u64), Vec::new());
        let config = CONFIG.drop_oldest(seed % 4 > 1);
        for number in 0..200 {
            flash.model.chip().fault =
                Some((CUTS[random.usize(..3)], random.usize(..[5, 150][number / 10 % 2])));
            let mut sensor = boot(&config, &flash);
            stored.extend(sensor.send(&value(number)).is_ok().then_some(number as u8));
            _ = sensor.flush(&mut Link::new(&cluster), MINUTE / 60);
        }
        flash.model.chip().fault = None;
        let mut sensor = boot(&config, &flash);
        flush(&mut sensor, &cluster).unwrap();
        let (status, mut numbers) = (
            sensor.status(),
            Vec::from_iter(cluster.values(TOPIC, 0).iter().map(|value| value[0])),
        );
        let (written, missing) =
            (numbers.len(), stored.iter().filter(|number| !numbers.contains(number)).count());
        assert!(status.uncertain > 0 || numbers.is_sorted());
        numbers.sort_unstable();
        numbers.dedup();
        assert!(
            missing <= status.dropped as usize
                && written - numbers.len() <= status.uncertain as usize,
            "{status:?}"
        );
        assert!(
            status.lost == 0 && stored.len() > 20 && (status.dropped > 0 || status.uncertain == 0),
            "{status:?}"
        );
    }
}

#[test]
fn a_torn_record_that_becomes_readable_does_not_replace_the_next() {
    // The longer one begins a page, although the next record would still fit the one before.
    for len in [4, 284] {
        let (cluster, flash) = (cluster(), Blocking::<4, 512>::blank(6, 0xff));
        boot(&CONFIG, &flash).send(&[b'1'; 200]).unwrap();
        boot(&CONFIG, &flash).send(&vec![b'w'; len]).unwrap();
        // The power failed in the record's last write, so it has no mark, and one of its bits reads wrong for now.
        let at = flash.model.find(b"wwww");
        let mut bytes = flash.model.chip().bytes.clone();
        bytes[at + 8..][..16].fill(0xff);
        bytes[at] ^= 1;
        let flash =
            Blocking::<4, 512> { model: test_support::chip::Flash::with(bytes), erased: 0xff };
        boot(&CONFIG, &flash).send(b"2").unwrap();
        if flash.model.chip().bytes[at + 1] == b'w' {
            flash.model.chip().bytes[at] ^= 1;
        }
        flush(&mut boot(&CONFIG, &flash), &cluster).unwrap();
        assert_eq!(log(&cluster)[1..], ["2"]);
    }
}

/// Returns a device that has delivered "0", has "1" and "2" in doubt, and has not sent "3" and "4".
fn busy_device() -> (Cluster, Blocking<4, 512>) {
    let (cluster, flash) = (cluster(), Blocking::blank(6, 0xff));
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"0").unwrap();
    flush(&mut sensor, &cluster).unwrap();
    [b"1", b"2"].iter().for_each(|value| sensor.send(*value).unwrap());
    cluster.plan([kafka_sim::Fault::at(ApiKey::PRODUCE, Effect::CutResponse(0))]);
    // The power fails once the batch has left.
    let mut copy = None;
    let mut link = Link::new(&cluster);
    link.on_write = Some(Box::new(|| _ = copy.get_or_insert(flash.model.fork())));
    _ = sensor.flush(&mut link, MINUTE / 600);
    drop(link);
    let flash = Blocking { model: copy.unwrap(), erased: 0xff };
    [b"3", b"4"].iter().for_each(|value| boot(&CONFIG, &flash).send(*value).unwrap());
    cluster.advance(2 * DAY);
    (cluster, flash)
}

#[test]
fn any_damaged_word_costs_at_most_one_record_and_is_counted() {
    let mut losses = 0;
    for at in (0..6 * 512).step_by(4 * stride(5)) {
        for is_unreadable in [false, true] {
            let _context = Context(format!("at {at}"));
            let (cluster, flash) = busy_device();
            match is_unreadable {
                true => _ = flash.model.chip().unreadable.insert(at),
                false => flash.model.chip().bytes[at + at / 4 % 4] ^= 0x10,
            }
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"5").unwrap();
            flush(&mut sensor, &cluster).unwrap();
            let (status, log) = (sensor.status(), log(&cluster));
            assert!(
                log.is_sorted_by(|a, b| a < b) && status.lost <= 1 && status.uncertain == 0,
                "{log:?} {status:?}"
            );
            assert_eq!((log.len(), status.delivered + status.lost), (status.delivered as usize, 6));
            losses += status.lost;
        }
    }
    assert!(losses > 0);
}

#[test]
fn a_damaged_record_is_counted_if_its_send_has_succeeded_through_a_glitch() {
    let mut losses = 0;
    for (operation, len) in (0..).flat_map(|operation| [(operation, 1), (operation, 1_000)]) {
        let (_context, cluster, flash) =
            (Context(format!("{len} at {operation}")), cluster(), chip());
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"1").unwrap();
        flash.model.chip().fault = Some((Fault::Glitch(len), operation));
        let result = sensor.send(b"wwww");
        if flash.model.chip().fault.take().is_some() {
            return assert!(losses > 0);
        } else if result.is_ok() {
            let at = flash.model.chip().bytes.windows(4).rposition(|bytes| bytes == b"wwww");
            flash.model.chip().bytes[at.unwrap()] ^= 1;
            let status = wake(&CONFIG, &flash, &cluster, &[]);
            assert_eq!(status.delivered + status.lost, 2, "{status:?}");
            losses += status.lost;
        }
    }
}

#[test]
fn either_copy_of_the_state_suffices_and_the_loss_of_both_is_counted() {
    for (pages, expected, uncertain) in
        [(0..2, "01234", 0), (2..4, "01234", 0), (0..4, "01201234", 5)]
    {
        let (cluster, flash) = busy_device();
        fastrand::Rng::with_seed(1)
            .fill(&mut flash.model.chip().bytes[pages.start * 512..pages.end * 512]);
        let mut sensor = boot(&CONFIG, &flash);
        flush(&mut sensor, &cluster).unwrap();
        assert_eq!(
            (log(&cluster).concat(), sensor.status().uncertain),
            (expected.into(), uncertain)
        );
        assert_eq!(sensor.status().doubt, (uncertain > 0).then_some(Doubt::StateLost));
    }
}

#[test]
fn stuck_bits_are_written_around() {
    let (cluster, flash) = (cluster(), chip());
    for page in 0..4 {
        flash.model.chip().stuck.extend([
            (page * 4096 + 3, 0x40, 0x40),
            (page * 4096 + 700, 1, 0),
            (page * 4096 + 900, 0xff, 0xff),
        ]);
    }
    let values: Vec<_> = (0..400).map(|number| number.to_string()).collect();
    values.iter().for_each(|value| _ = wake(&CONFIG, &flash, &cluster, &[value]));
    assert_eq!(log(&cluster), values);
}

#[test]
fn nothing_is_sent_while_the_flash_fails() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    flash.model.chip().failing = usize::MAX;
    assert_eq!(
        (sensor.send(b"2"), flush(&mut sensor, &cluster)),
        (Err(Cause::Flash), Err(Cause::Flash))
    );
    assert_eq!(Sensor::open(&CONFIG, flash.clone(), 0..0x4000).err(), Some(Cause::Flash));
    assert_eq!(cluster.requests(ApiKey::PRODUCE), 0);
    flash.model.chip().failing = 0;
    flush(&mut sensor, &cluster).unwrap();
    assert_eq!(log(&cluster), ["1"]);
}
