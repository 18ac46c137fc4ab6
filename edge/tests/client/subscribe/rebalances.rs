//! Partitions that move between members.

use super::*;
use kafka_edge::{Limit, Record};
use kafka_sim::Fault;
use std::collections::BTreeSet;
use test_support::items::Items;
use test_support::seeds;

#[test]
fn a_rebalance_waits_for_the_commit_of_a_revoked_partition() {
    for site in sites(2) {
        site.append(2);
        let mut first = site.join(MEMBER);
        site.poll(&mut first, 6);
        let mut second = site.join(MEMBER);
        // The batch takes several sessions.
        assert_eq!(site.within(140, || try_poll(&mut second)), None);
        assert!(site.poll(&mut first, 1).starts_with("revoked"));
        assert_eq!(site.within(100, || try_poll(&mut second)), None);
        assert_eq!((site.commit(&mut first), site.committed()), (Ok(()), vec![2, 2]));

        let mut events = Vec::new();
        site.within(30, || {
            events.extend([&mut first, &mut second].into_iter().filter_map(try_poll));
            None::<()>
        });
        assert!(
            events
                .iter()
                .all(|event| event.starts_with("assigned") || event.starts_with("revoked")),
            "{events:?}"
        );
        assert_eq!([&first, &second].map(|jobs| jobs.partitions().count()), [1, 1]);
        assert_eq!(site.commit(&mut first), Ok(()));
        assert_eq!(site.cluster.complaints(), []);
    }
}

#[test]
fn a_commit_fails_after_a_partition_with_polled_records_has_gone_and_come_back() {
    for site in sites(2) {
        site.append(2);
        let mut first = site.join(MEMBER);
        site.poll(&mut first, 6);
        let kafka = site.start(MEMBER);
        let second = kafka.subscribe("jobs", Start::Oldest).unwrap();
        site.wait(|| try_poll(&mut first).is_none().then(|| second.partitions().next())?);
        site.wait(|| kafka.try_leave().then_some(()));
        site.wait(|| {
            (try_poll(&mut first).is_none()
                && first.lag() == Some(0)
                && first.partitions().count() == 2)
                .then_some(())
        });

        assert_eq!([0, 1].map(|_| site.commit(&mut first)), [Err(Cause::PartitionLost); 2]);
        assert_eq!(first.try_commit_offsets(&[(0, 1)]), Some(Err(Cause::PartitionLost)));
        assert_eq!(site.committed(), [0, 0]);
        assert_eq!(try_poll(&mut first), None);
        assert_eq!((site.commit(&mut first), site.committed()), (Ok(()), vec![2, 2]));
    }
}

#[test]
fn a_consumer_that_was_dropped_holds_no_rebalance_up() {
    for site in sites(2) {
        site.append(1);
        site.poll(&mut site.join(MEMBER), 4);
        let mut second = site.join(MEMBER);
        assert!(site.within(20, || try_poll(&mut second)).is_some());
    }
}

#[test]
fn a_leader_without_slots_for_the_topics_of_others_resigns() {
    let site = Site::new(Release::V3_9, 1);
    let small = site.start(MEMBER);
    let mut jobs = small.subscribe("jobs", Start::Oldest).unwrap();
    site.wait(|| jobs.partitions().next());

    let memory = Box::leak(Box::new(Memory::<8192, 16, 16>::new()));
    let large = Device::new(&site.cluster, memory, MEMBER);
    (0..12).for_each(|number| site.cluster.create_topic(&format!("t{number}"), 1));
    let topics: Vec<_> = (0..12)
        .map(|number| large.kafka.subscribe(&format!("t{number}"), Start::Oldest).unwrap())
        .collect();
    site.devices.borrow_mut().push((large, None));
    site.wait(|| causes(small).contains(&Cause::Limit(Limit::Topics)).then_some(()));
    site.wait(|| topics.iter().all(|topic| topic.partitions().eq([0])).then_some(()));

    site.append(1);
    site.wait(|| jobs.try_record());
    small.try_send("readings", Record::new(b"20.5")).expect("its slots are free again");
    site.wait(|| small.try_flush());
    assert_eq!(causes(small), []);
}

/// A member that polls a batch, takes its time to write it, and commits.
struct Service {
    jobs: Consumer<'static>,
    batch: Vec<(i32, i64)>,
    partitions: BTreeSet<i32>,
    is_writing: bool,
}

impl Service {
    fn step(
        &mut self,
        site: &Site,
        random: &mut fastrand::Rng,
        written: &mut BTreeSet<(i32, i64)>,
    ) -> Result<(), String> {
        if self.is_writing {
            if random.u8(..20) > 0 {
                return Ok(());
            }
            written.extend(&self.batch);
            let Some(result) = self.jobs.try_commit() else { return Ok(()) };
            let committed = site.committed();
            let is_missing =
                |(partition, offset): &(i32, i64)| committed[*partition as usize] <= *offset;
            if result.is_ok() && self.batch.iter().any(is_missing) {
                return Err(format!(
                    "{:?} are confirmed, and the group has {committed:?}",
                    self.batch
                ));
            }
            (self.batch, self.is_writing) = (Vec::new(), false);
        }
        let is_right = match self.jobs.try_poll(&mut [0; 100]) {
            Some(Event::Record(record)) => {
                self.batch.push((record.partition, record.offset));
                self.partitions.contains(&record.partition)
            }
            Some(Event::Assigned { partition }) => self.partitions.insert(partition),
            Some(Event::Revoked { partition }) => {
                self.is_writing = random.bool();
                self.partitions.remove(&partition)
            }
            Some(Event::Lost) => !std::mem::take(&mut self.partitions).is_empty(),
            None => true,
            Some(other) => return Err(format!("{other:?}")),
        };
        self.is_writing |= random.u8(..30) == 0;
        is_right.then_some(()).ok_or(format!("an event contradicts {:?}", self.partitions))
    }
}

/// Members come and crash while things go wrong. The group never has an offset beyond a record that was not written.
fn life(seed: u64) -> Result<(), String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let site = Site::new(random.choice([Release::V4_4, Release::V3_9]).unwrap(), 4);
    site.append(60);
    site.cluster.plan(Fault::of_seed(seed));
    let (mut services, mut written) = (Vec::new(), BTreeSet::new());
    while site.committed() != [60; 4] {
        let is_stormy = site.cluster.now() < 150 * SECOND;
        if services.is_empty() || is_stormy && services.len() < 3 && random.u8(..100) == 0 {
            let jobs = site.join(MEMBER);
            services.push(Service {
                jobs,
                batch: Vec::new(),
                partitions: BTreeSet::new(),
                is_writing: false,
            });
        } else if is_stormy && random.u16(..400) == 0 {
            let index = random.usize(..services.len());
            drop((site.devices.borrow_mut().remove(index), services.remove(index)));
        }
        for service in &mut services {
            service.step(&site, &mut random, &mut written)?;
        }
        site.devices.borrow_mut().iter_mut().for_each(|(device, _)| device.step(SECOND / 20));
        for (partition, end) in (0..).zip(site.committed()) {
            if written.range((partition, 0)..(partition, end.max(0))).count() < end.max(0) as usize
            {
                return Err(format!("offset {end} of partition {partition} skips a record"));
            }
        }
        if site.cluster.now() > 1_500 * SECOND {
            return Err(format!("no progress: {:?}", site.committed()));
        }
    }
    Ok(())
}

#[test]
fn services_miss_no_record_and_confirm_none_falsely_despite_faults() {
    seeds::live(life);
}

#[test]
fn a_commit_fails_if_another_member_has_got_the_partition_during_a_long_job() {
    for site in sites(2) {
        site.append(1);
        let mut first = site.join(MEMBER.max_poll_interval(10 * SECOND));
        site.poll(&mut first, 4);
        let mut second = site.join(MEMBER);
        site.wait(|| try_poll(&mut second).filter(|event| event.ends_with(":0")));
        assert_eq!(site.commit(&mut first), Err(Cause::PartitionLost));
        assert_eq!(site.committed(), [0, 0]);
    }
}
