//! Entries that disappear from a store.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::{KEY, Site};
use super::stores::Tracked;
use super::{OPTIONS, assert_values, java_partition, numbered};
use kafka_edge::{Cause, Outcome, Record};
use kafka_sim::Effect;

/// The size of a backlog that does not fit into the client's memory.
const LONG: usize = 200;

#[derive(Clone, Copy, Debug)]
struct Case<'c> {
    backlog: usize,
    /// The indexes of the records whose entries disappear.
    removed: &'c [usize],
    /// The fault that the first batch of the backlog has met, if it was sent.
    batch: Option<Effect>,
    /// `true` if the entries disappear while the power is off.
    is_at_rest: bool,
}

impl Case<'_> {
    fn run(self) {
        println!("{self:?}");
        let (site, values) = (Site::new("a", &[("t", 1)]), numbered("a", 0..self.backlog));
        let mut rig = Rig::start(&site, Tracked::new(2 * LONG));
        rig.deliver("t", &numbered("first", 0..3));
        let mut tickets = rig.send("t", &values);
        if let Some(effect) = self.batch {
            rig.interrupt_batch(effect);
        }
        self.removed.iter().for_each(|index| assert!(rig.store.disk.lose(&values[*index])));
        rig.go_online(&site);
        if self.is_at_rest {
            (rig, tickets) = (Rig::start(&site, rig.store.image()), Vec::new());
        }
        let status = rig.deliver("t", &numbered("later", 0..3));

        // A removed record still arrives if the client's memory or the broker has it.
        let found = site.values("t", "a");
        let mut missing = self.removed.to_vec();
        missing.retain(|index| !found.contains(&values[*index]));
        let expected = (0..self.backlog).filter(|index| !missing.contains(index));
        assert_values(&found, &expected.map(|index| values[index].clone()).collect::<Vec<_>>());
        assert_values(&site.values("t", "later"), &numbered("later", 0..3));
        site.check();
        for (index, ticket) in tickets.into_iter().enumerate() {
            let is_delivered = rig.kafka.try_outcome(ticket).unwrap() == Outcome::Delivered;
            assert!(
                !(is_delivered && missing.contains(&index)),
                "{index} is reported as delivered"
            );
            // The client remembers only a few separate losses exactly.
            assert!(
                is_delivered || self.removed.contains(&index) || self.removed.len() > 4,
                "{index} is refused"
            );
        }
        assert_eq!(status.taken, self.backlog as u64 + 6);
        assert!(
            (missing.len()..=self.removed.len()).contains(&(status.lost as usize)),
            "{missing:?}: {status:?}"
        );
        assert_eq!((status.refused, status.delivered), (status.lost, status.taken - status.lost));
        assert_eq!(rig.causes.contains(&Cause::RecordsLost), status.lost > 0);

        let next = Rig::start(&site, rig.store.image()).deliver("t", &numbered("later", 3..6));
        assert_eq!((next.lost, next.delivered), (status.lost, status.delivered + 3));
        assert_values(&site.values("t", "later"), &numbered("later", 0..6));
        site.check();
    }
}

fn lose(backlog: usize, removed: &[usize], batch: Option<Effect>) {
    for is_at_rest in [true, false] {
        Case { backlog, removed, batch, is_at_rest }.run();
    }
}

#[test]
fn the_oldest_entries_are_counted() {
    lose(LONG, &[0, 1], None);
}

#[test]
fn entries_in_the_middle_are_counted() {
    lose(LONG, &[150, 151, 170], None);
}

#[test]
fn the_newest_entries_are_counted() {
    lose(LONG, &[LONG - 2, LONG - 1], None);
}

#[test]
fn none_of_many_lost_records_is_reported_as_delivered() {
    lose(LONG, &(100..190).step_by(6).collect::<Vec<_>>(), None);
}

#[test]
fn a_written_batch_that_loses_entries_is_not_duplicated() {
    for removed in [&[0][..], &[2], &[4], &[0, 1, 2, 3, 4]] {
        lose(5, removed, Some(RESPONSE_LOST));
    }
    lose(LONG, &[2], Some(RESPONSE_LOST));
}

#[test]
fn an_unwritten_batch_that_loses_entries_does_not_pass_on_its_sequence_numbers() {
    for removed in [&[0][..], &[2], &[4], &[0, 1, 2, 3, 4]] {
        lose(5, removed, Some(REQUEST_LOST));
    }
    lose(LONG, &[2], Some(REQUEST_LOST));
}

#[test]
fn a_newer_record_does_not_take_the_place_of_one_that_a_batch_has_lost() {
    let values = numbered("a", 0..12);
    for effect in [RESPONSE_LOST, REQUEST_LOST] {
        // The client meets a second gap at each point of its recovery.
        for steps in 0..12 {
            println!("{effect:?}, {steps} steps");
            let site = Site::new("a", &[("t", 1)]);
            let mut rig = Rig::start(&site, Tracked::default());
            rig.send("t", &values[..5]);
            rig.interrupt_batch(effect);
            rig.send("t", &values[5..]);
            assert!(rig.store.disk.lose(&values[0]));
            let mut rig = Rig::start(&site, rig.store.image());
            for _ in 0..steps {
                rig.poll();
                rig.keep();
            }
            rig.go_offline();
            rig.send("t", &numbered("later", 0..3));
            assert!(rig.store.disk.lose("later00001"));
            rig.go_online(&site);
            rig.flush();
            assert_values(&site.values("t", "a"), &values[usize::from(effect == REQUEST_LOST)..]);
            site.check();
        }
    }
}

#[test]
fn a_batch_can_lose_an_entry_between_the_start_and_the_first_connection() {
    let values = numbered("a", 0..LONG);
    for effect in [RESPONSE_LOST, REQUEST_LOST] {
        println!("{effect:?}");
        let site = Site::new("a", &[("t", 1)]);
        let mut rig = Rig::start(&site, Tracked::new(LONG));
        rig.send("t", &values[..5]);
        rig.interrupt_batch(effect);
        rig.send("t", &values[5..]);
        let mut rig = Rig::start(&site, rig.store.image());
        assert!(rig.store.disk.lose(&values[0]));
        rig.flush();
        assert_values(&site.values("t", "a"), &values[usize::from(effect == REQUEST_LOST)..]);
        site.check();
    }
}

#[test]
fn a_record_that_is_lost_before_the_first_connection_is_never_reported_as_delivered() {
    let (site, values) = (Site::new("a", &[("t", 1)]), numbered("a", 0..LONG));
    let mut rig = Rig::start(&site, Tracked::new(LONG));
    rig.go_offline();
    let ticket = rig.send("t", &values)[2];
    assert!(rig.store.disk.lose(&values[2]));
    rig.go_online(&site);
    rig.until(|rig| rig.kafka.try_outcome(ticket).is_some());
    let is_written = site.values("t", "").contains(&values[2]);
    assert_eq!(rig.kafka.try_outcome(ticket) == Some(Outcome::Delivered), is_written);
    assert_eq!(rig.flush().lost, u64::from(!is_written));
}

#[test]
fn an_entry_of_an_earlier_run_takes_no_intact_records_with_it() {
    let [old, new] = ["old", "new"].map(|id| Site::new(id, &[("t", 3)]));
    let mut values = numbered("a", 0..20);
    let mut rig = Rig::unloaded::<4_096, 1, 0>(&old, Tracked::new(LONG), OPTIONS);
    rig.send("t", &values[..5]);
    rig.interrupt_batch(REQUEST_LOST);
    rig.send("t", &values[5..]);
    // With one slot, the client has to stop reading at this record.
    let partition = Some((java_partition(KEY, 3) + 1) % 3);
    rig.send_record("t", Record { partition, ..Record::new(b"elsewhere") });
    rig.keep();

    // On another cluster, the records of the batch keep their partition, but not their sequence numbers.
    let mut rig = Rig::unloaded::<4_096, 1, 0>(&new, rig.store.image(), OPTIONS);
    rig.keep();
    assert!(rig.store.disk.lose(&values.remove(2)));
    let status = rig.flush();
    assert_values(&new.values("t", "a"), &values);
    assert_eq!(status.lost, 1);
}
