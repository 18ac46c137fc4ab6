//! Members of a group, which share the partitions of a topic.

use super::{Reader, Values, device, produce, seeds};
use embassy_futures::block_on;
use kafka_codec::record::Compression;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Options, Record, Start};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::collections::BTreeSet;
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::Items;

/// A device in the group, and its program.
struct Member {
    device: Device<'static>,
    reader: Reader,
}

impl Member {
    fn new(cluster: &Cluster) -> Self {
        let options = Options::new("localhost:9092").group_id("heaters");
        let device = device::<4096>(cluster, options);
        let reader = Reader::new(&device, 100, Start::Oldest);
        Self { device, reader }
    }

    /// Reads all that has arrived, and lets some time pass.
    fn step(&mut self) {
        while self.reader.read() {}
        self.device.step(Duration::from_millis(20));
    }

    fn partitions(&self) -> Vec<i32> {
        self.reader.values.keys().copied().collect()
    }

    /// Commits, leaves the group, and returns what the program has read.
    fn leave(mut self, cluster: &Cluster) -> Values {
        let end = cluster.now() + Duration::from_secs(10);
        while !(self.reader.consumer.poll_commit() && self.device.kafka.try_leave()) {
            self.device.step(Duration::from_millis(20));
            assert!(cluster.now() < end, "{:?}", self.device.kafka.status());
        }
        self.reader.values
    }
}

/// Returns a cluster for each kind of group.
fn clusters() -> [Cluster; 2] {
    [Release::V4_4, Release::V3_9].map(|release| {
        let cluster = Cluster::new(Settings { brokers: 1, release, ..Settings::default() });
        cluster.create_topic("commands", 4);
        cluster
    })
}

/// Sends a value to each partition.
fn send(cluster: &Cluster, value: u8) {
    (0..4).for_each(|partition| {
        produce(cluster, "commands", partition, &[vec![value]], Compression::None)
    });
}

/// Lets the members work until they have read `count` values.
fn work(cluster: &Cluster, members: &mut [&mut Member], count: usize) {
    let end = cluster.now() + Duration::from_secs(100);
    while members.iter().map(|member| member.reader.count()).sum::<usize>() < count {
        members.iter_mut().for_each(|member| member.step());
        let statuses: Vec<_> = members.iter().map(|member| member.device.kafka.status()).collect();
        assert!(cluster.now() < end, "{statuses:?}");
    }
}

#[test]
fn a_member_continues_where_another_has_stopped() {
    for cluster in clusters() {
        send(&cluster, 1);
        let mut first = Member::new(&cluster);
        work(&cluster, &mut [&mut first], 4);
        first.leave(&cluster);
        send(&cluster, 2);
        let begin = cluster.now();
        let mut second = Member::new(&cluster);
        work(&cluster, &mut [&mut second], 4);
        assert!(second.reader.values.values().all(|values| *values == [[2]]));
        // It did not have to wait until the session of the first one ends.
        assert!(cluster.now() - begin < Duration::from_secs(10));
        assert_eq!(cluster.complaints(), []);
    }
}

#[test]
fn a_member_can_commit_each_record() {
    for release in [Release::V4_4, Release::V3_9] {
        // Two of the brokers lead partitions of which the program has read nothing yet.
        let cluster = Cluster::new(Settings { release, ..Settings::default() });
        cluster.create_topic("commands", 3);
        let mut sender = device::<4096>(&cluster, Options::new("localhost:9092"));
        for number in 0..9 {
            let record = Record { partition: Some(number / 3), ..Record::new(b"on") };
            sender.kafka.try_send("commands", record).unwrap();
        }
        while sender.kafka.status().waiting() > 0 {
            sender.step(Duration::from_millis(10));
        }
        let mut member = Member::new(&cluster);
        let end = cluster.now() + Duration::from_secs(20);
        while member.reader.count() < 9 {
            let is_read = member.reader.read();
            while is_read && !member.reader.consumer.poll_commit() {
                member.device.step(Duration::from_millis(10));
                assert!(cluster.now() < end, "{:?}", member.reader.values);
            }
            member.device.step(Duration::from_millis(10));
            assert!(cluster.now() < end, "{:?}", member.reader.values);
        }
    }
}

#[test]
fn members_share_the_partitions() {
    for cluster in clusters() {
        send(&cluster, 1);
        let mut first = Member::new(&cluster);
        work(&cluster, &mut [&mut first], 4);
        let mut second = Member::new(&cluster);
        // Long enough for some heartbeats.
        let end = cluster.now() + Duration::from_secs(30);
        while cluster.now() < end {
            first.step();
            second.step();
        }
        assert_eq!((first.reader.count(), second.reader.count()), (4, 0));
        first.reader.values.clear();
        send(&cluster, 2);
        work(&cluster, &mut [&mut first, &mut second], 4);
        let partitions = [first.partitions(), second.partitions()];
        assert!(partitions.iter().all(|partitions| partitions.len() == 2), "{partitions:?}");

        // The rest of them get the partitions of one that leaves.
        first.leave(&cluster);
        second.reader.values.clear();
        send(&cluster, 3);
        work(&cluster, &mut [&mut second], 4);
        assert!(second.reader.values.values().all(|values| *values == [[3]]));
        assert_eq!(cluster.complaints(), []);
    }
}

/// The coordinator learns that the old member is gone, so its partitions do not have to wait until its session ends.
#[test]
fn a_member_gets_its_partitions_back_after_a_loss_of_power() {
    for cluster in clusters() {
        let (mut disk, mut random) = (Disk::default(), fastrand::Rng::with_seed(0));
        for value in 1..=3 {
            send(&cluster, value);
            let begin = cluster.now();
            let mut member = Member::new(&cluster);
            while member.reader.count() < 4 || cluster.now() < begin + Duration::from_secs(10) {
                block_on(member.device.steps.keep(&mut disk));
                member.step();
                let status = member.device.kafka.status();
                assert!(cluster.now() < begin + Duration::from_secs(20), "{value}: {status:?}");
            }
            assert!(member.reader.values.values().all(|values| *values == [[value]]));
            disk.restart(&mut random);
        }
    }
}

#[test]
fn a_member_reads_on_after_every_error() {
    let requests = [
        ApiKey::FIND_COORDINATOR,
        ApiKey::JOIN_GROUP,
        ApiKey::SYNC_GROUP,
        ApiKey::HEARTBEAT,
        ApiKey::CONSUMER_GROUP_HEARTBEAT,
        ApiKey::OFFSET_FETCH,
        ApiKey::OFFSET_COMMIT,
    ];
    // The kinds of groups that have the error: those of Kafka 4, classic ones, or both.
    let errors = [
        (ErrorCode::CoordinatorLoadInProgress, 0..2),
        (ErrorCode::NotCoordinator, 0..2),
        (ErrorCode::UnknownMemberId, 0..2),
        (ErrorCode::FencedMemberEpoch, 0..1),
        (ErrorCode::StaleMemberEpoch, 0..1),
        (ErrorCode::IllegalGeneration, 1..2),
        (ErrorCode::RebalanceInProgress, 1..2),
    ];
    for (request, skip) in requests.into_iter().flat_map(|request| [(request, 0), (request, 1)]) {
        for (error, kinds) in &errors {
            // The second request of a kind, if there is one, comes when the member has partitions.
            let fault = Fault { skip, ..Fault::at(request, Effect::Refuse(*error)) };
            clusters()[kinds.clone()].iter().for_each(|cluster| read_despite(cluster, &fault));
        }
    }
}

/// Lets a member read a value of each partition, and 15 seconds later another one.
fn read_despite(cluster: &Cluster, fault: &Fault) {
    cluster.plan([fault.clone()]);
    let mut member = Member::new(cluster);
    for value in [1, 2] {
        send(cluster, value);
        let is_read = |member: &Member| {
            let values = &member.reader.values;
            values.len() == 4 && values.values().all(|read| read.contains(&vec![value]))
        };
        // After some errors the client becomes another member, and the group has the old one until its session ends.
        let end = cluster.now() + Duration::from_secs(100);
        while !is_read(&member) || value == 1 && cluster.now() < Duration::from_secs(15) {
            member.step();
            assert!(cluster.now() < end, "{fault:?}: {:?}", member.device.kafka.status());
        }
    }
}

/// Members come and go, some of them without notice, while things go wrong. None of the values may be left out.
fn life(seed: u64) -> Result<(), String> {
    let mut random = fastrand::Rng::with_seed(seed);
    let release = *random.choice(&[Release::V4_4, Release::V3_9]).unwrap();
    let cluster = Cluster::new(Settings { release, ..Settings::default() });
    cluster.create_topic("commands", 4);
    let mut sender = device::<4096>(&cluster, Options::new("localhost:9092"));
    cluster.plan(Fault::of_seed(seed));
    let (mut members, mut read) = (Vec::new(), BTreeSet::new());
    let (mut sent, count) = (0_u32, 200);
    while read.len() < count as usize {
        if sent < count && random.u8(0..4) == 0 {
            let value = sent.to_string().into_bytes();
            let partition = Some(random.i32(0..4));
            let record = Record { partition, ..Record::new(&value) };
            sent += u32::from(sender.kafka.try_send("commands", record).is_ok());
        }
        sender.step(Duration::from_millis(10));
        if members.is_empty() || members.len() < 3 && random.u16(0..2_000) == 0 {
            members.push(Member::new(&cluster));
        }
        for member in &mut members {
            member.step();
            let values = std::mem::take(&mut member.reader.values);
            read.extend(values.into_values().flatten());
        }
        if cluster.now() < Duration::from_secs(300) && random.u16(0..3_000) == 0 {
            // Its power fails.
            members.swap_remove(random.usize(..members.len()));
        }
        if cluster.now() > Duration::from_secs(1_000) {
            let statuses: Vec<_> =
                members.iter().map(|member| member.device.kafka.status().problem).collect();
            return Err(format!("{} of {sent}, {statuses:?}", read.len()));
        }
    }
    Ok(())
}

#[test]
fn members_leave_nothing_out_despite_faults() {
    seeds::live(life);
}
