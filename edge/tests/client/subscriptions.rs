//! What each subscription has read, and what is committed for it.

use crate::status::newest_cause;
use embassy_futures::block_on;
use kafka_codec::{ApiKey, ErrorCode};
use kafka_edge::{Cause, Consumer, Memory, Options, Record, Start};
use kafka_sim::{Cluster, Effect, Fault, Release, Settings};
use std::pin::pin;
use std::sync::Arc;
use std::task::Context;
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::{Item, Items};
use test_support::woken::Woken;

const SECOND: Duration = Duration::from_secs(1);
const OPTIONS: Options<'_> = Options::new("localhost:9092");
const MEMBER: Options<'_> = OPTIONS.group_id("heaters");

/// A device with a store that subscribes to two topics.
struct Program {
    cluster: Cluster,
    device: Device<'static>,
    disk: Disk,
    commands: Consumer<'static>,
    updates: Consumer<'static>,
}

impl Program {
    fn new(cluster: &Cluster, options: Options<'_>, disk: Disk) -> Self {
        let device = Device::new(cluster, Box::leak(Box::new(Memory::<4096>::new())), options);
        let [commands, updates] = ["commands", "updates"]
            .map(|topic| device.kafka.subscribe(topic, Start::Oldest).unwrap());
        Self { cluster: cluster.clone(), device, disk, commands, updates }
    }

    fn restart(mut self) -> Self {
        self.disk.restart(&mut fastrand::Rng::with_seed(0));
        Self::new(&self.cluster, OPTIONS, self.disk)
    }

    /// Lets the device work until `poll` returns a value, but not for longer than `time`.
    fn within<T>(
        &mut self,
        time: Duration,
        mut poll: impl FnMut(&mut Self) -> Option<T>,
    ) -> Option<T> {
        let end = self.cluster.now() + time;
        while self.cluster.now() < end {
            block_on(self.device.steps.keep(&mut self.disk));
            if let Some(value) = poll(self) {
                return Some(value);
            }
            self.device.step(SECOND / 10);
        }
        None
    }

    fn next_command(&mut self) -> Option<String> {
        self.within(100 * SECOND, |program| next(&mut program.commands))
    }

    fn next_update(&mut self) -> Option<String> {
        self.within(100 * SECOND, |program| next(&mut program.updates))
    }
}

fn next(consumer: &mut Consumer<'_>) -> Option<String> {
    Some(match consumer.try_item()? {
        Item::Record(record) => record.value.escape_ascii().to_string(),
        Item::Long { begin, length } => format!("{} more", length - begin.value.len()),
        Item::Missed { records } => format!("missed {records}"),
        Item::Error(cause) => panic!("{cause}"),
    })
}

fn cluster(release: Release) -> Cluster {
    let cluster = Cluster::new(Settings { brokers: 1, release, ..Settings::default() });
    ["commands", "updates"].iter().for_each(|topic| cluster.create_topic(topic, 1));
    cluster
}

/// Sends each word as a record.
fn send(cluster: &Cluster, topic: &str, words: &str) {
    let mut memory: Memory<16_384> = Memory::new();
    let mut sender = Device::new(cluster, &mut memory, OPTIONS);
    for word in words.split(' ') {
        sender.kafka.try_send(topic, Record::new(word.as_bytes())).unwrap();
    }
    while sender.kafka.status().waiting() > 0 {
        sender.step(SECOND / 100);
    }
}

#[test]
fn the_commit_of_another_subscription_does_not_include_a_record() {
    let cluster = cluster(Release::V4_4);
    send(&cluster, "commands", "open");
    let mut program = Program::new(&cluster, OPTIONS, Disk::default());
    assert_eq!(program.next_command().unwrap(), "open");
    // While the command is being carried out, another task polls and commits.
    assert_eq!(program.next_update(), None);
    send(&cluster, "updates", "1.1");
    assert_eq!(program.next_update().unwrap(), "1.1");
    program.within(SECOND, |program| program.updates.poll_commit().then_some(())).unwrap();

    let mut program = program.restart();
    assert_eq!(program.next_command().as_deref(), Some("open"));
    assert_eq!(program.next_update(), None);
}

#[test]
fn another_subscription_neither_reads_nor_ends_a_long_record() {
    // The second is larger than the fetch buffer.
    for len in [500, 3_000] {
        let cluster = cluster(Release::V4_4);
        send(&cluster, "updates", &"x".repeat(len));
        let mut program = Program::new(&cluster, OPTIONS, Disk::default());
        let (announced, mut read) = (program.next_update().unwrap(), 0);
        program.within(10 * SECOND, |program| {
            assert_eq!(next(&mut program.commands), None);
            assert_eq!(program.commands.try_rest(&mut [0; 100]), Some(Ok(0)));
            program.commands.poll_commit();
            let chunk = program.updates.try_rest(&mut [0; 100])?.unwrap();
            read += chunk;
            (chunk == 0).then_some(())
        });
        assert_eq!(format!("{read} more"), announced);
        send(&cluster, "commands", "open");
        assert_eq!(program.next_command().unwrap(), "open");
    }
}

#[test]
fn missed_records_are_reported_to_their_subscription() {
    let cluster = cluster(Release::V4_4);
    let mut program = Program::new(&cluster, OPTIONS, Disk::default());
    assert_eq!(program.next_command(), None);
    let mut program = program.restart();
    ["open", "close", "stop"].iter().for_each(|value| send(&cluster, "commands", value));
    cluster.delete_records("commands", 0, 2);
    assert_eq!(program.next_update(), None);
    assert_eq!(program.next_command().unwrap(), "missed 2");
    assert_eq!(program.next_command().unwrap(), "stop");
}

#[test]
fn a_task_is_woken_although_another_subscription_has_unread_records() {
    let cluster = cluster(Release::V4_4);
    send(&cluster, "updates", &"x".repeat(500));
    let mut program = Program::new(&cluster, OPTIONS, Disk::default());
    program.next_update().unwrap();
    let (woken, mut buffer) = (Arc::new(Woken::default()), [0; 100]);
    let Program { mut device, mut disk, mut commands, updates: _updates, .. } = program;
    let mut task = pin!(commands.item_in(&mut buffer));
    let waker = woken.clone().into();
    assert!(task.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
    send(&cluster, "commands", "open");
    let end = cluster.now() + 10 * SECOND;
    while !(woken.take() && task.as_mut().poll(&mut Context::from_waker(&waker)).is_ready()) {
        assert!(cluster.now() < end, "the task was not woken");
        block_on(device.steps.keep(&mut disk));
        device.step(SECOND / 10);
    }
}

/// The program neither reads the rest of the record, nor polls its topic again.
#[test]
fn an_abandoned_long_record_of_a_revoked_partition_holds_nothing_up() {
    for release in [Release::V4_4, Release::V3_9] {
        let cluster = cluster(release);
        send(&cluster, "updates", &"x".repeat(500));
        let mut program = Program::new(&cluster, MEMBER, Disk::default());
        program.next_update().unwrap();
        program
            .within(20 * SECOND, |program| program.device.kafka.try_leave().then_some(()))
            .unwrap();
        cluster.delete_records("updates", 0, 1);
        ["open", "close"].iter().for_each(|value| send(&cluster, "commands", value));
        drop(program.commands);
        program.commands = program.device.kafka.subscribe("commands", Start::Oldest).unwrap();
        assert_eq!(program.next_command().unwrap(), "open");
        // What has arrived of it can still be read.
        let mut chunk = [0; 100];
        while let Ok(len @ 1..) = program.updates.try_rest(&mut chunk).unwrap() {
            assert!(chunk[..len].iter().all(|byte| *byte == b'x'));
        }
        assert_eq!(program.next_command().unwrap(), "close");
    }
}

const REFUSAL: ErrorCode = ErrorCode::TopicAuthorizationFailed;

fn refuse_commits(cluster: &Cluster, count: u32) {
    cluster.plan([Fault { count, ..Fault::at(ApiKey::OFFSET_COMMIT, Effect::Refuse(REFUSAL)) }]);
}

#[test]
fn a_refused_commit_is_repeated_before_it_counts() {
    let ends: [fn(&mut Program) -> bool; 2] = [
        |program| program.commands.try_commit() == Some(Ok(())),
        |program| {
            // The member leaves without waiting for the result of the commit.
            program.commands.try_commit();
            program.device.kafka.try_leave()
        },
    ];
    for release in [Release::V4_4, Release::V3_9] {
        for end in ends {
            let cluster = cluster(release);
            ["open", "close"].iter().for_each(|value| send(&cluster, "commands", value));
            let mut program = Program::new(&cluster, MEMBER, Disk::default());
            assert_eq!(program.next_command().unwrap(), "open");
            refuse_commits(&cluster, 3);
            program.within(20 * SECOND, |program| end(program).then_some(())).unwrap();

            let mut successor = Program::new(&cluster, MEMBER, program.disk);
            assert_eq!(successor.next_command().unwrap(), "close");
            assert_eq!(program.device.kafka.status().problem, None);
        }
    }
}

/// Otherwise, a restart could choose a later start, and skip records.
#[test]
fn a_member_reads_only_after_the_group_has_accepted_its_start() {
    for release in [Release::V4_4, Release::V3_9] {
        let cluster = cluster(release);
        send(&cluster, "commands", "open");
        refuse_commits(&cluster, 1_000);
        let mut program = Program::new(&cluster, MEMBER, Disk::default());
        assert_eq!(program.next_command(), None);
        assert_eq!(newest_cause(program.device.kafka), Some(Cause::Refused(REFUSAL)));
        assert!(cluster.faults()[0].count > 900, "no backoff: {:?}", cluster.faults());
        cluster.clear_faults();
        assert_eq!(program.next_command().unwrap(), "open");
    }
}

#[test]
fn a_member_whose_commits_are_always_refused_reads_on_and_says_so() {
    for release in [Release::V4_4, Release::V3_9] {
        let cluster = cluster(release);
        ["open", "close"].iter().for_each(|value| send(&cluster, "commands", value));
        let mut program = Program::new(&cluster, MEMBER, Disk::default());
        assert_eq!(program.next_command().unwrap(), "open");
        refuse_commits(&cluster, 1_000);
        let mut results = Vec::new();
        program.within(120 * SECOND, |program| {
            results.extend(program.commands.try_commit());
            None::<()>
        });
        results.dedup();
        assert_eq!(results, [Err(Cause::Refused(REFUSAL))]);
        // Its heartbeats went on, so it still has its position.
        assert_eq!(program.next_command().unwrap(), "close");
        program
            .within(20 * SECOND, |program| program.device.kafka.try_leave().then_some(()))
            .unwrap();
        assert_eq!(newest_cause(program.device.kafka), Some(Cause::Refused(REFUSAL)));
        assert!(cluster.faults()[0].count > 900, "no backoff: {:?}", cluster.faults());
    }
}

#[test]
fn a_commit_does_not_wait_behind_a_response_that_waits_for_the_program() {
    let cluster = cluster(Release::V4_4);
    // One batch, which is larger than the fetch buffer.
    let values: Vec<_> = (0..60).map(|number| format!("{number:050}")).collect();
    send(&cluster, "commands", &values.join(" "));
    let mut program = Program::new(&cluster, MEMBER, Disk::default());
    for value in values {
        assert_eq!(program.next_command().unwrap(), value);
        program
            .within(10 * SECOND, |program| program.commands.poll_commit().then_some(()))
            .unwrap();
    }
}

#[test]
fn a_member_does_not_flood_a_cluster_that_keeps_refusing() {
    for (release, api, error) in [
        (Release::V3_9, ApiKey::OFFSET_COMMIT, ErrorCode::RebalanceInProgress),
        (Release::V4_4, ApiKey::METADATA, ErrorCode::TopicAuthorizationFailed),
    ] {
        let cluster = cluster(release);
        cluster.plan([Fault { count: u32::MAX, ..Fault::at(api, Effect::Refuse(error)) }]);
        let mut program = Program::new(&cluster, MEMBER, Disk::default());
        assert_eq!(program.next_command(), None);
        assert!(program.device.sent < 100_000, "{error}: {} bytes", program.device.sent);
        assert_eq!(newest_cause(program.device.kafka), Some(Cause::Refused(error)));
    }
}
