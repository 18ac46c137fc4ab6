//! Tasks that wait for the client.

use crate::subscribe::{ALONE, Site};
use embassy_futures::{block_on, poll_once};
use kafka_edge::{Kafka, Memory, Options, Outcome, Reason, Record, Report, SendError, Start};
use kafka_sim::{Cluster, Release, Settings};
use std::pin::pin;
use std::sync::Arc;
use std::task::{Context, Poll, Wake};
use std::time::Duration;
use test_support::device::Device;
use test_support::disk::Disk;
use test_support::items::{Item, Items};
use test_support::woken::Woken;

/// Lets the device work until a task is done, which runs only when it is woken.
fn finish<T>(device: &mut Device<'_>, task: impl Future<Output = T>) -> T {
    let (mut task, woken) = (pin!(task), Arc::new(Woken::default()));
    let waker = woken.clone().into();
    woken.clone().wake();
    for _ in 0..1_000 {
        if woken.take()
            && let Poll::Ready(value) = task.as_mut().poll(&mut Context::from_waker(&waker))
        {
            return value;
        }
        device.step(Duration::from_millis(100));
    }
    panic!("the task was not woken: {:?}", device.kafka.status());
}

#[test]
fn tasks_are_woken_when_they_can_go_on() {
    let cluster = Cluster::new(Settings { brokers: 1, ..Settings::default() });
    let mut memory: Memory<4096> = Memory::new();
    let options = Options::new("localhost:9092").group_id("heaters");
    let mut device = Device::new(&cluster, &mut memory, options);
    let kafka: Kafka<'_> = device.kafka;

    let (ticket, taken) = (kafka.try_send("readings", Record::new(b"20.5")), kafka.status());
    let ticket = ticket.unwrap();
    assert_eq!(kafka.try_outcome(ticket), None);
    assert_ne!(finish(&mut device, kafka.status_changed(&taken)), taken);
    finish(&mut device, kafka.stored(ticket));
    assert_eq!(
        (kafka.status().delivered, kafka.try_outcome(ticket)),
        (1, Some(Outcome::Delivered))
    );

    let mut readings = kafka.subscribe("readings", Start::Oldest).unwrap();
    let mut buffer = [0; 100];
    let next = finish(&mut device, readings.item_in(&mut buffer));
    assert!(matches!(&next, Item::Record(record) if record.value == b"20.5"), "{next:?}");
    assert_eq!(finish(&mut device, readings.commit()), Ok(()));
    assert_eq!(readings.try_commit(), Some(Ok(())));
    finish(&mut device, kafka.leave());
    assert!(kafka.try_leave());
}

#[test]
fn errors_say_what_to_do() {
    let texts = [SendError::TooLarge { limit: 700 }, SendError::Full, SendError::Topics]
        .map(|error| error.to_string());
    let expected = [
        "the record is larger than 700 bytes: raise max_request_size on a host, or give a device more memory",
        "no room until the cluster has stored other records",
        "the topic is invalid, missing or forbidden, or there is no place for it: see the status",
    ];
    assert_eq!(texts, expected);
}

#[test]
fn flush_waits_for_the_records_of_a_store_that_is_not_loaded_yet() {
    let (cluster, mut disk) = (Cluster::default(), Disk::default());
    let mut memory: Memory<4096> = Memory::new();
    let mut offline = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    offline.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    block_on(offline.steps.keep(&mut disk));
    disk.restart(&mut fastrand::Rng::with_seed(0));

    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    while poll_once(device.kafka.flush()).is_pending() {
        block_on(device.steps.keep(&mut disk));
        device.step(Duration::from_millis(100));
        assert!(cluster.now() < Duration::from_secs(10), "{}", device.kafka.status());
    }
    assert_eq!(cluster.values("readings", 0), [b"20.5"]);
}

#[test]
fn a_task_that_watches_the_status_is_woken_by_each_change() {
    let cluster = Cluster::default();
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let (kafka, woken) = (device.kafka, Arc::new(Woken::default()));
    for step in 0..100 {
        let seen = kafka.status();
        assert!(
            pin!(kafka.status_changed(&seen))
                .poll(&mut Context::from_waker(&woken.clone().into()))
                .is_pending()
        );
        match step % 20 {
            0 => drop(kafka.try_send("readings", Record::new(b"20.5"))),
            _ => device.step(Duration::from_millis(100)),
        }
        assert!(woken.take() || kafka.status() == seen, "{seen:?}, {:?}", kafka.status());
    }
    assert_eq!(kafka.status().delivered, 5);
}

#[test]
fn the_outcome_of_a_record_from_before_the_start_does_not_wait_for_later_records() {
    let (cluster, mut disk) = (Cluster::default(), Disk::default());
    let mut memory: Memory<4096> = Memory::new();
    let mut device = Device::new(&cluster, &mut memory, Options::new("localhost:9092"));
    let first = device.kafka.try_send("readings", Record::new(b"20.5")).unwrap();
    while device.kafka.status().delivered == 0 {
        assert_eq!(device.kafka.try_outcome(first), None);
        block_on(device.steps.keep(&mut disk));
        device.step(Duration::from_millis(100));
    }
    device.kafka.try_send("readings", Record::new(b"20.6")).unwrap();
    assert_eq!(device.kafka.try_outcome(first), Some(Outcome::Delivered));
}

#[test]
fn a_task_is_woken_by_the_refusal_of_its_record_and_the_report_counts_it() {
    let site = Site::new(Release::V4_4, 1);
    site.cluster.configure_topic("jobs", "max.message.bytes", "200");
    let kafka = site.start(ALONE);
    let [short, long] =
        [4, 250].map(|len| kafka.try_send("jobs", Record::new(&vec![7; len])).unwrap());
    assert_eq!(site.run_within(20, kafka.outcome(long)), Some(Outcome::Refused(Reason::TooLarge)));
    assert_eq!(kafka.try_outcome(short), Some(Outcome::Delivered));

    let report = kafka.try_flush().unwrap();
    assert_eq!((report, report.waiting()), (Report::from(&kafka.status()), 0));
    assert_eq!(report.to_string(), "2 taken, 1 delivered, 1 refused");
}
