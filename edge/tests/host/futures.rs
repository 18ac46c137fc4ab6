//! The futures of the client, on an executor with several threads.

use crate::broker::{Broker, PATIENCE, wait_until};
use kafka_edge::host::Client;
use kafka_edge::{Event, FileStore, Options, Outcome, Record, Selection, Start, StartAt, Ticket};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::task::{Context, Wake, Waker};
use std::time::Duration;
use test_support::items::Item;
use tokio::task::JoinSet;
use tokio::time::timeout;

#[expect(dead_code, reason = "it only has to compile")]
fn futures_are_send(kafka: &Client, record: Record<'_>, ticket: Ticket) {
    fn is_send(_: impl Send) {}
    is_send((kafka.send_async("", record), kafka.send_at_async("", record, 0)));
    is_send((kafka.outcome_async(ticket), kafka.stored_async(ticket)));
    is_send((kafka.flush_async(), kafka.resumed_async(), kafka.leave_async()));
    is_send(kafka.discard_topic_async(""));
    let mut consumer = kafka.subscribe_async("", Selection::new()).unwrap();
    is_send(consumer.poll());
    is_send(consumer.poll_until_caught_up());
    is_send(consumer.commit());
    is_send(consumer.commit_offsets(&[]));
    is_send(consumer.rest(&mut []));
    is_send(consumer.seek(0, StartAt::Offset(0)));
    is_send(consumer.assign(&[]));
    is_send(consumer);
}

/// More tasks wait than the wakers of the core hold, first for room and then for their acknowledgements.
#[tokio::test(flavor = "multi_thread", worker_threads = 3)]
async fn thousands_of_tasks_send_and_wait() {
    let broker = Broker::start();
    broker.set_offline(true);
    let builder = Client::builder(Options::new(&broker.address));
    let kafka = Arc::new(builder.max_request_size(8 << 10).memory_limit(0).start());
    let (mut tasks, started) = (JoinSet::new(), Arc::new(AtomicUsize::new(0)));
    for _ in 0..2_500 {
        let (kafka, started) = (kafka.clone(), started.clone());
        tasks.spawn(async move {
            started.fetch_add(1, SeqCst);
            let ticket = kafka.send_async("readings", Record::new(&[7; 20])).await.unwrap();
            kafka.outcome_async(ticket).await
        });
    }
    wait_until(|| started.load(SeqCst) == 2_500);
    broker.set_offline(false);
    assert_eq!(timeout(PATIENCE, tasks.join_all()).await.unwrap(), [Outcome::Delivered; 2_500]);
    assert_eq!(broker.cluster(|it| it.end_offset("readings", 0)), 2_500);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_consumer_whose_polls_are_cancelled_misses_nothing() {
    let (broker, directory) = (Broker::start(), tempfile::tempdir().unwrap());
    let options =
        Options::new(&broker.address).group_id("heaters").fetch_max_wait(Duration::from_millis(10));
    let store = FileStore::open(directory.path().join("store")).unwrap();
    let kafka = Arc::new(Client::builder(options).store(store).start());
    assert_eq!(kafka.resumed_async().await.taken, 0);
    let own = kafka.clone();
    let reader = tokio::spawn(async move {
        let (mut commands, mut values) =
            (own.subscribe_async("commands", Start::Oldest).unwrap(), Vec::new());
        while values.len() < 20 {
            if let Ok(Event::Record(record)) =
                timeout(Duration::from_millis(1), commands.poll()).await
            {
                values.extend_from_slice(record.value);
            }
        }
        commands.commit().await.unwrap();
        own.leave_async().await;
        values
    });
    for number in 0..20 {
        kafka
            .stored_async(kafka.send_async("commands", Record::new(&[number])).await.unwrap())
            .await;
    }
    assert_eq!(kafka.flush_async().await.delivered, 20);
    assert!(timeout(PATIENCE, reader).await.unwrap().unwrap().into_iter().eq(0..20));
    assert_eq!(broker.cluster(|it| it.committed_offset("heaters", "commands", 0)), Some(20));
}

#[tokio::test]
async fn a_consumer_in_a_task_assigns_seeks_and_tells_its_lag() {
    let broker = Broker::start();
    broker.cluster(|it| {
        it.create_topic("commands", 2);
        (0..5).for_each(|number| it.append("commands", 1, None, &[number]));
    });
    let kafka = Client::new(&broker.address);
    let mut commands = kafka.subscribe_async("commands", Start::Newest).unwrap();
    commands.assign(&[1]).await.unwrap();
    commands.seek(1, StartAt::Offset(2)).await.unwrap();
    let next = loop {
        if let Some(item) = Item::of(timeout(PATIENCE, commands.poll()).await.unwrap()) {
            break item;
        }
    };
    assert!(matches!(&next, Item::Record(record) if record.value == [2]), "{next:?}");
    assert!(commands.partitions().eq([1]));
    assert_eq!(
        (commands.position(1), commands.partition_lag(1), commands.lag()),
        (Some(3), Some(2), Some(2))
    );
}

#[test]
fn a_cancelled_send_leaves_neither_its_record_nor_its_waker() {
    struct Task;

    impl Wake for Task {
        fn wake(self: Arc<Self>) {}
    }

    let (broker, record) = (Broker::start(), Record::new(&[7; 1_000]));
    broker.set_offline(true);
    let builder = Client::builder(Options::new(&broker.address));
    let kafka = builder.max_request_size(8 << 10).memory_limit(0).start();
    while kafka.try_send("readings", record).is_ok() {}
    let (task, taken) = (Arc::new(Task), kafka.status().taken);
    {
        let (mut send, waker) =
            (pin!(kafka.send_async("readings", record)), Waker::from(task.clone()));
        for _ in 0..3 {
            assert!(send.as_mut().poll(&mut Context::from_waker(&waker)).is_pending());
        }
    }
    assert_eq!(Arc::strong_count(&task), 1);
    broker.set_offline(false);
    assert_eq!(kafka.flush().delivered, taken);
}
