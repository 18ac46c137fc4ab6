//! A page that cannot be erased.

use crate::rig::*;
use kafka_sensor::{Cause, Status, erase};
use kafka_sim::Cluster;
use test_support::blocking::Blocking;
use test_support::chip::{Context, Fault, Tear, Unerasable};

const WAYS: [Unerasable; 2] = [Unerasable::WithError, Unerasable::Silently];

/// A device, with the readings that it has accepted.
struct Device<const W: usize, const P: usize> {
    flash: Blocking<W, P>,
    cluster: Cluster,
    accepted: Vec<String>,
    wakes: usize,
}

impl<const W: usize, const P: usize> Device<W, P> {
    /// Returns a device with a backlog.
    fn new(pages: usize, erased: u8) -> Self {
        let (flash, accepted) = (Blocking::blank(pages, erased), vec!["first".to_owned()]);
        boot(&CONFIG, &flash).send(b"first").unwrap();
        Self { flash, cluster: cluster(), accepted, wakes: 0 }
    }

    /// Boots, offers two readings, and flushes. The broker then forgets the producer, so it drops no copies.
    fn wake(&mut self) -> Status {
        let mut sensor = boot(&CONFIG, &self.flash);
        for value in ["a", "b"].map(|name| format!("{}{name}", self.wakes)) {
            self.accepted.extend(sensor.send(value.as_bytes()).is_ok().then_some(value));
        }
        _ = sensor.flush(&mut Link::new(&self.cluster), MINUTE / 60);
        self.cluster.advance(2 * DAY);
        self.wakes += 1;
        sensor.status()
    }

    /// Checks that each accepted reading has arrived, and that those with several copies are counted.
    fn check(&self, status: Status) {
        let log = log(&self.cluster);
        let copies = |value: &String| log.iter().filter(|other| *other == value).count();
        let repeated = self.accepted.iter().filter(|value| copies(value) > 1).count();
        assert!(
            self.accepted.iter().all(|value| copies(value) > 0)
                && repeated <= status.uncertain as usize
                && (status.waiting, status.lost) == (0, 0),
            "{:?} {log:?} {status:?}",
            self.accepted
        );
    }
}

fn wear_each_page<const W: usize, const P: usize>(pages: usize, erased: u8) {
    for (page, way) in (0..pages).flat_map(|page| WAYS.map(|way| (page, way))) {
        let _context = Context(format!("page {page}, {way:?}"));
        let mut device = Device::<W, P>::new(pages, erased);
        device.flash.model.chip().unerasable.insert(page, way);
        assert!((0..40).any(|_| device.wake().cause == Some(Cause::Flash)));
        let status = device.wake();
        device.check(status);
        assert_eq!((status.cause, log(&device.cluster)), (Some(Cause::Flash), device.accepted));
    }
}

#[test]
fn stored_readings_are_delivered_whichever_page_is_worn() {
    wear_each_page::<32, 1024>(4, 0xff);
    wear_each_page::<32, 256>(10, 0);
}

/// Cuts the power at each step of four wakes, in which a ring of the state gets stuck and the other one is erased again.
fn cut_everywhere(page: usize, way: Unerasable, recovers: bool) {
    let mut doubts = 0;
    for step in 0.. {
        let _context = Context(format!("page {page}, {way:?}, step {step}"));
        let mut device = Device::<32, 1024>::new(4, 0xff);
        device.flash.model.chip().unerasable.insert(page, way);
        let tear = [Tear::Partial, Tear::Undefined, Tear::Unreadable][step % 3];
        device.flash.model.chip().fault = Some((Fault::Cut(tear), step));
        device.flash.model.chip().random.seed(step as u64);
        while device.flash.model.chip().fault.is_some() {
            if device.wakes == 4 {
                return assert!(recovers || doubts > 0);
            }
            device.wake();
        }
        if recovers {
            device.flash.model.chip().unerasable.clear();
        }
        device.wake();
        let status = device.wake();
        device.check(status);
        assert!(!recovers || status.cause.is_none());
        doubts += status.uncertain;
    }
}

#[test]
fn a_power_cut_with_one_ring_causes_no_uncounted_copy() {
    cut_everywhere(0, Unerasable::Silently, false);
    cut_everywhere(1, Unerasable::WithError, false);
}

#[test]
fn an_old_state_is_not_trusted_when_its_page_recovers() {
    cut_everywhere(0, Unerasable::WithError, true);
    cut_everywhere(1, Unerasable::Silently, true);
}

#[test]
fn a_confirmation_with_one_ring_is_saved_but_not_promised() {
    let mut device = Device::<32, 1024>::new(4, 0xff);
    device.flash.model.chip().unerasable.insert(0, Unerasable::Silently);
    device.cluster.create_topic(COMMANDS, 1);
    for _ in 0..5 {
        device.cluster.append(COMMANDS, 0, None, b"open");
        let (mut sensor, mut link) = (boot(&CONFIG, &device.flash), Link::new(&device.cluster));
        assert_eq!(
            receive(&mut sensor, &mut link, 0, 64, MINUTE),
            (vec!["open".into()], Err(Cause::Flash))
        );
    }
    assert_eq!(device.wake().cause, Some(Cause::Flash));
}

#[test]
fn a_reset_drops_the_readings_although_a_page_is_worn() {
    for page in 0..4 {
        let mut device = Device::<32, 1024>::new(4, 0xff);
        device.flash.model.chip().unerasable.insert(page, Unerasable::WithError);
        device.cluster.set_online(false);
        assert!((0..40).any(|_| {
            device.wake();
            boot(&CONFIG, &device.flash).reset() == Err(Cause::Flash)
        }));
        assert_eq!(boot(&CONFIG, &device.flash).status().waiting, 0, "page {page}");
    }
}

#[test]
fn erase_reports_a_page_that_keeps_its_frames() {
    let flash = chip();
    boot(&CONFIG, &flash).send(b"1").unwrap();
    flash.model.chip().unerasable.insert(2, Unerasable::Silently);
    assert_eq!(erase(flash, 0..0x4000), Err(Cause::Flash));
}
