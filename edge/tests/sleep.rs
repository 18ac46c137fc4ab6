//! Tasks sleep while they wait for the client, also if their waker differs from its clones.

use embassy_futures::select::select;
use embedded_io_async::ErrorKind;
use kafka_edge::{Connect, Memory, Options, Record, Start, StartAt, Tcp};
use std::cell::Cell;
use std::future::pending;
use std::pin::{Pin, pin};
use std::sync::Arc;
use std::task::{Poll, Wake};
use test_support::disk::Disk;
use test_support::lent_waker;
use test_support::network::Network;

thread_local! {
    /// The wakes that the test's own thread has caused. Timers expire on another one, so they do not count.
    static WAKES: Cell<usize> = const { Cell::new(0) };
}

/// A network whose attempts to connect never end.
struct Unreachable;

impl Connect for Unreachable {
    type Error = ErrorKind;
    type Connection<'a> = <Tcp<Network, Network> as Connect>::Connection<'a>;

    async fn connect<'a>(
        &'a mut self,
        _: &'a str,
        _: u16,
    ) -> Result<Self::Connection<'a>, ErrorKind> {
        pending().await
    }
}

struct Task;

impl Wake for Task {
    fn wake(self: Arc<Self>) {
        WAKES.set(WAKES.get() + 1);
    }
}

fn poll<F: Future>(task: &Arc<Task>, future: Pin<&mut F>) -> Poll<F::Output> {
    lent_waker::lend(&task.clone().into(), |context| future.poll(context))
}

/// Polls a future more often than the timer queue has entries, as other futures in its task would.
#[track_caller]
fn assert_sleeps(future: impl Future) {
    let (task, mut future) = (Arc::new(Task), pin!(future));
    let mut count_wakes = || {
        (0..500).for_each(|_| assert!(poll(&task, future.as_mut()).is_pending()));
        WAKES.take()
    };
    // The store is loaded first.
    count_wakes();
    assert_eq!(count_wakes(), 0, "polls cause more polls");
    assert!(Arc::strong_count(&task) <= 5, "wakers pile up");
}

#[test]
fn an_idle_runner_sleeps() {
    let mut memory: Memory<4096> = Memory::new();
    let (_, mut runner) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let (network, mut disk) = (|| Tcp::new(Network, Network), Disk::default());
    assert_sleeps(runner.run(network(), &mut disk));
    assert_sleeps(runner.run_until(network(), &mut disk, pending::<()>()));
    assert_sleeps(runner.run_on([network(), network()], &mut disk));
    assert_sleeps(runner.run_on_until([network(), network()], &mut disk, pending::<()>()));
    assert_sleeps(runner.hold(&mut disk));
    assert_sleeps(runner.hold_until(&mut disk, pending::<()>()));
}

#[test]
fn a_waiting_task_sleeps() {
    let mut memory: Memory<4096> = Memory::new();
    let (kafka, _) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let ticket = kafka.try_send("readings", Record::new(b"1")).unwrap();
    assert_sleeps(kafka.outcome(ticket));
    assert_sleeps(kafka.flush());
}

/// The unit tests of the client take each call through its states with a cluster.
#[test]
fn a_call_in_the_task_of_its_runner_sleeps() {
    let options = Options::new("localhost:9092");
    for options in [options, options.group_id("heaters")] {
        let mut memory: Memory<4096> = Memory::new();
        let (kafka, mut runner) = kafka_edge::with_options(&mut memory, options);
        let (mut consumer, mut disk) =
            (kafka.subscribe("commands", Start::Oldest).unwrap(), Disk::default());
        let ticket = kafka.try_send("readings", Record::new(b"1")).unwrap();
        macro_rules! assert_each_sleeps { ($($call:expr),*) => {
            $(assert_sleeps(select(runner.run(Unreachable, &mut disk), $call));)*
        } }
        assert_each_sleeps!(
            consumer.poll(&mut [0; 100]),
            consumer.poll_until_caught_up(&mut [0; 100]),
            consumer.seek(0, StartAt::Offset(0)),
            kafka.outcome(ticket),
            kafka.flush(),
            kafka.finish()
        );
    }
}

#[test]
fn each_of_many_tasks_is_polled_twice() {
    let mut memory: Memory<4096> = Memory::new();
    let (kafka, _) = kafka_edge::with_options(&mut memory, Options::new("localhost:9092"));
    let seen = kafka.status();
    let spawn = |_| (Arc::new(Task), Box::pin(kafka.status_changed(&seen)));
    let mut tasks: Vec<_> = (0..200).map(spawn).collect();
    assert!(tasks.iter_mut().all(|(task, future)| poll(task, future.as_mut()).is_pending()));
    assert_eq!(WAKES.take(), 0);
    kafka.try_send("readings", Record::new(b"1")).unwrap();
    assert_eq!(WAKES.take(), tasks.len());
    assert!(tasks.iter_mut().all(|(task, future)| poll(task, future.as_mut()).is_ready()));
}
