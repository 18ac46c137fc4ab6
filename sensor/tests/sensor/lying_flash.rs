//! Reads that return wrong bytes without an error, and writes that land in spite of one.

use crate::rig::*;
use kafka_sensor::Cause;
use test_support::blocking::Blocking;
use test_support::chip::{Context, Fault, Misread, Tear};
use test_support::seeds::stride;

const MISREADS: [Misread; 4] =
    [Misread::FlippedBit, Misread::Random, Misread::Blank, Misread::Inverse];

/// Misreads each read of a wake in turn, on a chip that holds `stored`. `kinds` returns the ways to misread one.
fn misread_everywhere<const W: usize, const P: usize>(
    start: Blocking<W, P>,
    stored: &[&str],
    kinds: fn(usize) -> &'static [Misread],
) {
    stored.iter().for_each(|value| boot(&CONFIG, &start).send(value.as_bytes()).unwrap());
    let expected = [stored, &["new"]].concat();
    for read in (0..).step_by(stride(3)) {
        for kind in kinds(read) {
            let _context = Context(format!("{kind:?} at read {read}"));
            let (cluster, flash) = (cluster(), Blocking { model: start.model.fork(), ..start });
            flash.model.chip().misread = Some((*kind, read));
            flash.model.chip().random.seed(read as u64);
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"new").unwrap();
            flush(&mut sensor, &cluster).unwrap();
            if flash.model.chip().misread.is_some() {
                return assert!(read > 100);
            }
            let status = boot(&CONFIG, &flash).status();
            assert_eq!(log(&cluster), expected);
            assert_eq!(
                (status.delivered as usize, status.waiting, status.lost, status.uncertain),
                (expected.len(), 0, 0, 0)
            );
        }
    }
}

#[test]
fn no_misread_in_a_wake_has_an_effect() {
    misread_everywhere(Blocking::<32, 1024>::blank(4, 0xff), &["1", "2"], |_| &MISREADS);
}

#[test]
fn no_misread_of_a_record_that_spans_pages_has_an_effect() {
    let long = "long".repeat(60);
    misread_everywhere(Blocking::<16, 256>::blank(12, 0), &["1", &long], |read| {
        &MISREADS[read % 4..][..1]
    });
}

#[test]
fn a_stuck_bit_in_any_byte_of_a_unit_spoils_no_record() {
    // The record's second unit has only bytes of its value.
    for at in 0x820..0x840 {
        for (stuck, value) in [(0, [0x55; 64]), (1, [0xaa; 64])] {
            let (cluster, flash) = (cluster(), Blocking::<32, 1024>::blank(4, 0xff));
            flash.model.chip().stuck.push((at, 1, stuck));
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(&value).unwrap();
            flush(&mut sensor, &cluster).unwrap();
            assert_eq!(cluster.values(TOPIC, 0), [value], "stuck at {stuck} in {at:#x}");
        }
    }
}

#[test]
fn no_misread_hides_the_records_after_a_torn_one() {
    let flash = Blocking::<32, 1024>::blank(4, 0xff);
    boot(&CONFIG, &flash).send(b"1").unwrap();
    // The torn record has a header, more blank bytes than end a scan, and other bytes.
    flash.model.chip().fault = Some((Fault::Cut(Tear::Undefined), 1));
    assert!(boot(&CONFIG, &flash).send(&[0xff; 200]).is_err());
    boot(&CONFIG, &flash).send(b"2").unwrap();
    for read in 0.. {
        flash.model.chip().misread = Some((Misread::Blank, read));
        assert_eq!(boot(&CONFIG, &flash).status().waiting, 2, "at read {read}");
        if flash.model.chip().misread.is_some() {
            break;
        }
    }
}

#[test]
fn no_misread_spoils_a_new_store() {
    misread_everywhere(Blocking::<32, 1024>::blank(4, 0), &[], |read| &MISREADS[read % 4..][..1]);
}

#[test]
fn a_record_that_is_refused_as_full_is_never_stored() {
    let start = Blocking::<8, 256>::blank(10, 0xff);
    let mut refusals = 0;
    while refusals < 2 {
        let waiting = boot(&CONFIG, &start).status().waiting;
        for (write, failing) in (0..6).flat_map(|write| [(write, 0), (write, 5)]) {
            let _context = Context(format!("{waiting} wait, write {write}, {failing} failures"));
            let flash = Blocking { model: start.model.fork(), ..start };
            flash.model.chip().false_error = Some(write);
            flash.model.chip().failing_after_false_error = failing;
            let result = boot(&CONFIG, &flash).send(&[b'x'; 20]);
            let added = boot(&CONFIG, &flash).status().waiting - waiting;
            match result {
                Ok(()) => assert_eq!(added, 1),
                Err(Cause::Flash) => assert!(added <= 1),
                Err(cause) => assert_eq!((cause, added), (Cause::Full, 0)),
            }
        }
        refusals += usize::from(boot(&CONFIG, &start).send(&[b'x'; 20]).is_err());
    }
}

#[test]
fn a_record_that_fills_the_store_is_not_too_large_after_a_failed_write() {
    for write in 0..60 {
        let flash = Blocking::<8, 128>::blank(16, 0xff);
        flash.model.chip().false_error = Some(write);
        let result = boot(&CONFIG, &flash).send(&[b'x'; 200]);
        assert!(matches!(result, Ok(()) | Err(Cause::Flash)), "{result:?} at write {write}");
    }
}

#[test]
fn a_record_whose_send_has_failed_does_not_stand_in_for_a_damaged_one() {
    let mut landed = 0;
    for write in 0..4 {
        let (cluster, flash) = (cluster(), chip());
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"one").unwrap();
        flash.model.chip().false_error = Some(write);
        flash.model.chip().failing_after_false_error = 10_000;
        let result = sensor.send(b"two");
        (flash.model.chip().failing, flash.model.chip().false_error) = (0, None);
        sensor.send(b"six").unwrap();
        let at = flash.model.find(b"six");
        flash.model.chip().bytes[at] ^= 1;
        flush(&mut sensor, &cluster).unwrap();
        assert_eq!(sensor.status().lost, 1, "at write {write}");
        landed += usize::from(result.is_err() && log(&cluster) == ["one", "two"]);
    }
    assert!(landed > 0);
}

#[test]
fn writes_that_keep_failing_leave_one_copy_of_the_state() {
    let (cluster, flash) = (cluster(), Blocking::<8, 128>::blank(20, 0xff));
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    flush(&mut sensor, &cluster).unwrap();
    sensor.send(b"2").unwrap();
    flash.model.chip().false_errors = usize::MAX;
    assert_eq!(flush(&mut sensor, &cluster), Err(Cause::Flash));
    flash.model.chip().false_errors = 0;
    let mut sensor = boot(&CONFIG, &flash);
    flush(&mut sensor, &cluster).unwrap();
    assert_eq!((log(&cluster).concat(), sensor.status().uncertain), ("12".into(), 0));
}

#[test]
fn failed_writes_do_not_make_a_new_store_foreign() {
    fn check<const P: usize>(pages: usize) {
        for (errors, cut) in
            [1, 2, 5, 40].into_iter().flat_map(|n| (0..45).map(move |cut| (n, cut)))
        {
            let _context = Context(format!("pages of {P}, {errors} errors, cut at {cut}"));
            let flash = Blocking::<8, P>::blank(pages, 0xff);
            flash.model.chip().false_errors = errors;
            flash.model.chip().fault = Some((Fault::Cut(Tear::Undefined), cut));
            let mut sensor = boot(&CONFIG, &flash);
            let is_stored = (0..5).any(|_| sensor.send(b"1").is_ok());
            flash.model.chip().false_errors = 0;
            flash.model.chip().fault = None;
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"2").unwrap();
            assert!(sensor.status().waiting > is_stored.into() && sensor.status().lost == 0);
        }
    }
    check::<128>(20);
    check::<256>(10);
}
