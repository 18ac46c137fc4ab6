//! A record on its own topic, beside a backlog of readings on a slow link.

use super::{Flash, OPTIONS, Rig, cluster, log, reading};
use kafka_edge::{Outcome, Ram, Record, SendError, Store, Ticket};
use kafka_sim::{Cluster, Link};
use std::time::Duration;

const ROUND_TRIP: Duration = Duration::from_millis(600);

const ALARM: Record<'_> = Record { partition: Some(1), ..Record::new(b"fire") };

/// The numbers of brokers, and of the partitions of `readings`. The device has eight slots for partitions.
const LAYOUTS: [(u16, i32); 4] = [(1, 1), (3, 1), (1, 8), (3, 12)];

fn slow_cluster((brokers, partitions): (u16, i32)) -> Cluster {
    let cluster = cluster(brokers, partitions);
    assert_eq!(cluster.leader("alarms", 1) == cluster.leader("readings", 0), brokers == 1);
    cluster.set_link(Link::default().round_trip(ROUND_TRIP).bandwidth(8_000));
    cluster
}

impl<S: Store> Rig<S> {
    /// Sends readings with keys until `count` are taken, or there is no room.
    fn fill(&mut self, count: u64) {
        while let taken = self.kafka.status().taken
            && taken < count
        {
            let (key, value) = ([taken as u8], reading(taken as usize));
            let send =
                |rig: &Self| rig.kafka.try_send("readings", Record::keyed(&key, value.as_bytes()));
            if send(self).is_err() {
                self.keep();
                if send(self).is_err() {
                    break;
                }
            }
        }
        self.keep();
    }

    fn drain_some(&mut self) {
        let delivered = self.kafka.status().delivered;
        self.until(|rig| rig.kafka.status().delivered >= delivered + 100);
    }

    /// Returns the number of round trips from now until an alarm is delivered. If the program `is_busy`, it keeps sending readings.
    fn time_alarm(&mut self, mut ticket: Option<Ticket>, is_busy: bool) -> u128 {
        let start = self.cluster.now();
        while ticket.is_none_or(|ticket| self.kafka.try_outcome(ticket) != Some(Outcome::Delivered))
        {
            assert!(self.cluster.now() < start + 1_000 * ROUND_TRIP, "{}", self.kafka.status());
            if is_busy {
                self.fill(u64::MAX);
            }
            if ticket.is_none() {
                let result = self.kafka.try_send("alarms", ALARM);
                assert!(matches!(result, Ok(_) | Err(SendError::Full)));
                ticket = result.ok();
            }
            self.keep();
            self.device.step(ROUND_TRIP / 10);
            self.keep();
        }
        (self.cluster.now() - start).as_millis().div_ceil(ROUND_TRIP.as_millis())
    }

    fn assert_drains(&mut self) {
        self.flush();
        let mut readings = log(&self.cluster, "readings");
        readings.sort();
        assert!(readings.is_sorted_by(|a, b| a < b), "a reading is there twice");
        let count = readings.len() + log(&self.cluster, "alarms").len();
        assert_eq!(count as u64, self.kafka.status().taken);
    }
}

/// Compares the round trips for each of the [`LAYOUTS`] with their limits. The time is simulated, so they are exact.
#[track_caller]
fn assert_round_trips(limits: [u128; 4], measure: impl Fn(&Cluster) -> u128) {
    let found = LAYOUTS.map(|layout| measure(&slow_cluster(layout)));

    assert!(found.iter().zip(limits).all(|(found, limit)| *found <= limit), "{found:?}");
}

/// Returns a device that is offline, and has `count` readings in its flash, or as many as fit.
fn with_backlog(cluster: &Cluster, flash: &Flash<4, 4096>, count: u64) -> Rig<impl Store + use<>> {
    let mut rig = Rig::start(cluster, flash.boot(), OPTIONS).offline();
    rig.fill(count);
    rig
}

#[test]
fn an_alarm_passes_a_backlog_that_drains() {
    assert_round_trips([4, 7, 4, 14], |cluster| {
        let mut rig = with_backlog(cluster, &Flash::blank(40), 2_000);
        rig.go_online();
        rig.drain_some();
        let round_trips = rig.time_alarm(None, false);
        rig.assert_drains();
        round_trips
    });
}

#[test]
fn an_alarm_passes_a_backlog_after_a_restart() {
    assert_round_trips([9, 13, 8, 13], |cluster| {
        let flash = Flash::blank(40);
        with_backlog(cluster, &flash, 2_000);
        Rig::start(cluster, flash.boot(), OPTIONS).time_alarm(None, false)
    });
}

#[test]
fn an_alarm_passes_a_store_that_stays_full() {
    assert_round_trips([2, 7, 4, 13], |cluster| {
        let mut rig = Rig::start(cluster, Flash::<4, 4096>::blank(24).boot(), OPTIONS);
        rig.time_alarm(None, false);
        let mut rig = rig.offline();
        rig.fill(u64::MAX);
        assert!(rig.kafka.status().is_store_full);
        rig.go_online();
        rig.drain_some();
        let round_trips = (0..4).map(|_| rig.time_alarm(None, true)).max().unwrap();
        rig.assert_drains();
        round_trips
    });
}

#[test]
fn a_first_alarm_waits_only_for_a_page_of_a_store_without_a_reserve() {
    assert_round_trips([15, 18, 21, 67], |cluster| {
        let mut rig = with_backlog(cluster, &Flash::blank(24), u64::MAX);
        assert!(rig.kafka.status().is_store_full);
        let ticket = rig.kafka.try_send("alarms", ALARM).ok();
        rig.go_online();
        rig.time_alarm(ticket, true)
    });
}

#[test]
fn an_alarm_passes_the_readings_in_memory() {
    assert_round_trips([4, 7, 4, 7], |cluster| {
        let mut rig = Rig::start(cluster, Ram, OPTIONS.batch_size(1));
        rig.fill(70);
        rig.until(|rig| rig.kafka.status().delivered > 1);
        let round_trips = rig.time_alarm(None, false);
        rig.assert_drains();
        round_trips
    });
}

#[test]
fn an_alarm_passes_readings_that_keep_the_memory_full() {
    assert_round_trips([3, 6, 3, 7], |cluster| {
        let mut rig = Rig::start(cluster, Ram, OPTIONS);
        rig.fill(70);
        rig.until(|rig| rig.kafka.status().delivered > 1);
        let ticket = rig.kafka.try_send("alarms", ALARM).unwrap();
        rig.time_alarm(Some(ticket), true)
    });
}

#[test]
fn alarms_do_not_make_a_backlog_be_read_again_and_again() {
    let bytes_read = |count: u64| {
        let (cluster, flash) = (slow_cluster(LAYOUTS[0]), Flash::blank(60));
        let mut rig = with_backlog(&cluster, &flash, count);
        rig.go_online();
        flash.chip().bytes_read = 0;
        while rig.kafka.status().waiting() > 0 {
            rig.time_alarm(None, false);
        }
        flash.chip().bytes_read
    };
    let (short, long) = (bytes_read(1_000), bytes_read(4_000));
    assert!(long < 5 * short, "{short}, {long}");
}

#[test]
fn many_small_topics_do_not_starve_a_backlog() {
    let (cluster, flash) = (slow_cluster(LAYOUTS[0]), Flash::blank(40));
    let topics = ["a", "b", "c", "d", "e", "f"];
    topics.iter().for_each(|topic| cluster.create_topic(topic, 4));
    let mut rig = with_backlog(&cluster, &flash, 300);
    rig.go_online();
    for round in 0.. {
        assert!(round < 100, "{}", rig.kafka.status());
        for topic in topics {
            rig.kafka.try_send(topic, Record::keyed(&[round], b"1")).unwrap();
        }
        let end = cluster.now() + 5 * ROUND_TRIP;
        rig.until(|_| cluster.now() >= end);
        if cluster.end_offset("readings", 0) == 300 {
            break;
        }
    }
}
