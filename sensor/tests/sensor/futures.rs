//! The asynchronous loop: it does what the blocking one does, and its future may be dropped anywhere.

use crate::rig::*;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use fastrand::Rng;
use futures_lite::future::{block_on, yield_now};
use kafka_sensor::sasl::{Plain, Scram, Sha256};
use kafka_sensor::{ApiKey, AsyncModem, Cause, Commands, Config, ErrorCode, Modem, Sensor, Time};
use kafka_sim::{Cluster, Effect, Fault, Settings};
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::pin::pin;
use std::task::{Context, Poll, Waker};
use std::time::Duration;
use test_support::chip::Context as Case;
use test_support::seeds::stride;

/// A modem whose calls wait both before and after their effect. So a dropped read loses its bytes.
pub(crate) struct AsyncLink<'c> {
    link: Link<'c>,
    /// The most bytes that one write takes.
    write_len: usize,
    /// `false` if the calls return at once, as those of a driver that polls a buffer do.
    waits: bool,
    is_open: bool,
}

impl<'c> AsyncLink<'c> {
    pub(crate) fn new(cluster: &'c Cluster) -> Self {
        Self { link: Link::new(cluster), write_len: usize::MAX, waits: true, is_open: false }
    }

    async fn call<T>(&mut self, effect: impl FnOnce(&mut Self) -> T) -> T {
        if !self.waits {
            return effect(self);
        }
        yield_now().await;
        let result = effect(self);
        yield_now().await;
        result
    }
}

fn kind(error: std::io::Error) -> ErrorKind {
    error.kind().into()
}

impl ErrorType for AsyncLink<'_> {
    type Error = ErrorKind;
}

impl Read for AsyncLink<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        self.call(|this| embedded_io::Read::read(&mut this.link, buffer)).await.map_err(kind)
    }
}

impl Write for AsyncLink<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        let bytes = &bytes[..bytes.len().min(self.write_len)];
        self.call(|this| embedded_io::Write::write(&mut this.link, bytes)).await.map_err(kind)
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        self.call(|_| Ok(())).await
    }
}

impl AsyncModem for AsyncLink<'_> {
    fn now(&mut self) -> Time {
        self.link.now()
    }

    async fn sleep(&mut self, millis: u32) {
        self.call(|this| this.link.sleep(millis)).await;
    }

    fn set_timeout(&mut self, millis: u32) {
        self.link.set_timeout(millis);
    }

    async fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        assert!(!std::mem::replace(&mut self.is_open, true), "`close` has not followed `connect`");
        self.call(|this| this.link.connect(host, port)).await.map_err(kind)
    }

    async fn close(&mut self) {
        self.call(|this| (this.link.close(), this.is_open = false)).await;
    }
}

/// Returns the result of `future`, or drops it after it has waited `awaits` times.
pub(crate) fn drop_after<T>(awaits: usize, future: impl Future<Output = T>) -> Option<T> {
    let mut future = pin!(future);
    (0..awaits).find_map(|_| match future.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(result) => Some(result),
        Poll::Pending => None,
    })
}

/// Runs a wake with PLAIN or without SASL, and appends the commands to `texts` as it confirms them.
async fn receive_async(
    (sensor, commands): (&mut Sensor<'_, Chip>, &mut Commands<'_>),
    link: &mut AsyncLink<'_>,
    (login, timeout): (Option<Plain<'_>>, Duration),
    texts: &mut Vec<String>,
) -> Result<(), Cause> {
    while let Some(command) = match login {
        Some(login) => commands.receive_with_sasl_async(sensor, link, timeout, || login).await?,
        None => commands.receive_async(sensor, link, timeout).await?,
    } {
        texts.push(String::from_utf8(command.value.unwrap().to_vec()).unwrap());
        commands.confirm(sensor)?;
    }
    Ok(())
}

fn settings_with_user() -> Settings {
    Settings { users: vec![("sensor".into(), "secret".into())], ..Settings::default() }
}

/// Returns all that can be seen of 20 wakes with random faults.
fn history(seed: u64, is_async: bool) -> Vec<String> {
    use Effect::*;
    let mut random = Rng::with_seed(seed);
    let (cluster, partition) = cluster_for(Settings::default(), random.bool());
    let config = Config::new("blackhole:1,gone:1,localhost:9092", TOPIC, b"boiler-7");
    let (flash, mut history) = (chip(), Vec::new());
    for wake in 0..20 {
        let refusal = Refuse(ErrorCode::TopicAuthorizationFailed);
        let effects = [CutRequest, CutResponse(9), Delay, Silence, MoveLeaders, Crash, refusal];
        let api = random.choice([ApiKey::PRODUCE, ApiKey::FETCH, ApiKey::METADATA]).unwrap();
        cluster.plan(random.bool().then(|| Fault::at(api, random.choice(effects).unwrap())));
        post(&cluster, partition, &["on", "off"][..random.usize(..3)]);
        let mut sensor = boot(&config, &flash);
        _ = sensor.send(format!("{wake:100}").as_bytes());
        let timeout = Duration::from_millis(random.choice([0, 30, 300, 3_000, 90_000]).unwrap());
        let mut modem = AsyncLink::new(&cluster);
        (modem.link.trickles, modem.link.reads_slowly) = (random.u8(..5) == 0, random.bool());
        let outcome = match (random.bool(), is_async) {
            (false, false) => (vec![], sensor.flush(&mut modem.link, timeout)),
            (false, true) => (vec![], block_on(sensor.flush_async(&mut modem, timeout))),
            (true, false) => receive(&mut sensor, &mut modem.link, partition, 32, timeout),
            (true, true) => {
                let (mut texts, buffer) = (Vec::new(), &mut [0; 32]);
                let device =
                    (&mut sensor, &mut Commands::new(COMMANDS, partition, buffer).unwrap());
                let result =
                    block_on(receive_async(device, &mut modem, (None, timeout), &mut texts));
                (texts, result)
            }
        };
        assert!(!modem.is_open);
        let (status, written) = (sensor.status(), flash.model.chip().bytes_written);
        history.push(format!("{:?}", (outcome, status, cluster.now(), cluster.traffic(), written)));
    }
    assert!(!log(&cluster).is_empty());
    history
}

#[test]
fn both_loops_take_the_same_steps() {
    for seed in (0..20).step_by(stride(3)) {
        assert_eq!(history(seed, true), history(seed, false), "seed {seed}");
    }
}

/// The state of the store when the future that will be dropped begins.
#[derive(Clone, Copy, Debug)]
enum Start {
    New,
    Usual,
    InDoubt(Effect),
}

/// The step of the program after the drop.
#[derive(Clone, Copy, Debug)]
enum Next {
    CallsAgain,
    TakesNewModem,
    LosesPower,
}

/// Calls `run` with each number of awaits, until it returns `true` since its future has finished.
fn at_each_await(least: usize, run: impl Fn(usize, Next) -> bool) {
    for (first, next) in (1..).zip([Next::CallsAgain, Next::TakesNewModem, Next::LosesPower]) {
        // Even a quick run drops the future at each await, with one of the three continuations.
        let finished = (first.min(stride(3))..1_000).step_by(stride(3)).find(|awaits| {
            let _case = Case(format!("{next:?} after {awaits} awaits"));
            run(*awaits, next)
        });
        assert!(finished.unwrap() > least);
    }
}

#[test]
fn a_flush_that_is_dropped_at_any_await_loses_and_doubles_nothing() {
    let values = [1, 2, 3].map(|number| format!("{number:200}"));
    let doubts = [Effect::CutRequest, Effect::CutResponse(0)].map(Start::InDoubt);
    for start in [Start::New, Start::Usual].into_iter().chain(doubts) {
        let _case = Case(format!("{start:?}"));
        at_each_await(20, |awaits, next| {
            let (cluster, flash) = (cluster(), chip());
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"0").unwrap();
            if !matches!(start, Start::New) {
                flush(&mut sensor, &cluster).unwrap();
            }
            values.iter().for_each(|value| sensor.send(value.as_bytes()).unwrap());
            if let Start::InDoubt(effect) = start {
                leave_in_doubt(&mut sensor, &cluster, effect);
            }
            let mut link = AsyncLink { write_len: 128, ..AsyncLink::new(&cluster) };
            let result = drop_after(awaits, sensor.flush_async(&mut link, MINUTE));
            let status = sensor.status();
            assert!(status.delivered as usize <= log(&cluster).len());
            assert_eq!(boot(&CONFIG, &flash).status().delivered, status.delivered);

            // The brokers forget the producer, so only the sensor can prevent a copy.
            cluster.advance(2 * DAY);
            match next {
                Next::CallsAgain => {}
                Next::TakesNewModem => link = AsyncLink::new(&cluster),
                Next::LosesPower => {
                    (sensor, link) = (boot(&CONFIG, &flash), AsyncLink::new(&cluster))
                }
            }
            // This is too short for a request timeout, so the next call has to begin afresh.
            block_on(sensor.flush_async(&mut link, MINUTE / 6)).unwrap();
            assert_eq!(log(&cluster)[1..], values);
            assert_eq!((sensor.status().delivered, sensor.status().uncertain), (4, 0));
            assert!(!link.is_open);
            result.is_some()
        });
    }
}

#[test]
fn a_receive_that_is_dropped_at_any_await_yields_each_confirmed_command_once() {
    let posted = ["on", "off", "21", "22", "23"];
    let login = (Some(Plain { username: "sensor", password: "secret" }), MINUTE / 6);
    for shares_leader in [true, false] {
        at_each_await(40, |awaits, next| {
            let (cluster, partition) = cluster_for(settings_with_user(), shares_leader);
            post(&cluster, partition, &posted);
            let (flash, mut texts, [buffer, other]) = (chip(), Vec::new(), &mut [[0; 32]; 2]);
            let (mut sensor, mut link) = (boot(&CONFIG, &flash), AsyncLink::new(&cluster));
            let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
            sensor.send(b"1").unwrap();
            let wake = receive_async((&mut sensor, &mut commands), &mut link, login, &mut texts);
            let result = drop_after(awaits, wake);

            // The next call is a new wake, so it also reads what has arrived since.
            post(&cluster, partition, &["late"]);
            if !matches!(next, Next::CallsAgain) {
                link = AsyncLink::new(&cluster);
            }
            if let Next::LosesPower = next {
                sensor = boot(&CONFIG, &flash);
                commands = Commands::new(COMMANDS, partition, other).unwrap();
            }
            block_on(receive_async((&mut sensor, &mut commands), &mut link, login, &mut texts))
                .unwrap();
            assert_eq!(texts, [&posted[..], &["late"]].concat());
            assert_eq!((log(&cluster), sensor.status().uncertain), (vec!["1".into()], 0));
            assert!(!link.is_open);
            result.is_some()
        });
    }
}

#[test]
fn scram_begins_anew_after_a_drop_at_any_await() {
    let (cluster, flash) = (cluster_with(settings_with_user()), chip());
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), AsyncLink::new(&cluster));
    cluster.enable_sasl_mechanism(kafka_sim::Mechanism::ScramSha256);
    let login = || Scram::<Sha256>::new("sensor", "secret", [7; _]);
    let mut values = Vec::new();
    for awaits in 1..1_000 {
        if sensor.status().waiting == 0 {
            values.push(awaits.to_string());
            sensor.send(awaits.to_string().as_bytes()).unwrap();
        }
        if let Some(result) =
            drop_after(awaits, sensor.flush_with_sasl_async(&mut link, MINUTE, login))
        {
            assert_eq!((result, log(&cluster)), (Ok(()), values));
            return;
        }
    }
    panic!("no call has finished");
}

#[test]
fn futures_that_are_all_dropped_early_get_past_a_silent_address() {
    let config = Config::new("blackhole:1,localhost:9092", TOPIC, b"boiler-7");
    let (cluster, flash) = (cluster(), chip());
    boot(&config, &flash).send(b"1").unwrap();
    for _ in 0..2 {
        // The program's own deadline is shorter than the timeout, and the power goes after it.
        let (mut sensor, mut link) = (boot(&config, &flash), AsyncLink::new(&cluster));
        let deadline = cluster.now() + MINUTE / 6;
        let mut future = pin!(sensor.flush_async(&mut link, MINUTE));
        while cluster.now() < deadline && drop_after(1, &mut future).is_none() {}
    }
    assert_eq!(log(&cluster), ["1"]);
}

#[test]
fn other_tasks_run_even_if_the_modem_never_waits() {
    for (trickles, reads_slowly) in [(true, false), (false, true)] {
        let (cluster, flash) = (cluster(), chip());
        let mut sensor = boot(&CONFIG, &flash);
        sensor.send(b"1").unwrap();
        let mut link = AsyncLink { waits: false, ..AsyncLink::new(&cluster) };
        (link.link.trickles, link.link.reads_slowly) = (trickles, reads_slowly);
        let mut future = pin!(sensor.flush_async(&mut link, MINUTE));
        let mut before = cluster.now();
        loop {
            let result = drop_after(1, &mut future);
            // Each write takes 100 ms.
            assert!(cluster.now() - before <= Duration::from_millis(150));
            before = cluster.now();
            if let Some(result) = result {
                break result.unwrap();
            }
        }
    }
}

#[test]
fn a_panic_within_the_sensor_is_followed_by_no_write() {
    struct Panicking;
    impl kafka_sensor::sasl::Mechanism for Panicking {
        fn name(&self) -> &str {
            "PLAIN"
        }

        fn respond(
            &mut self,
            _: Option<&[u8]>,
            _: &mut [u8],
        ) -> Result<kafka_sensor::sasl::Step, kafka_codec::Error> {
            std::panic::resume_unwind(Box::new(()))
        }
    }
    let (cluster, flash) = (cluster_with(settings_with_user()), chip());
    let (mut sensor, mut link) = (boot(&CONFIG, &flash), AsyncLink::new(&cluster));
    sensor.send(b"1").unwrap();
    let changes = flash.model.chip().changes;
    let wake = || block_on(sensor.flush_with_sasl_async(&mut link, MINUTE, || Panicking));
    assert!(catch_unwind(AssertUnwindSafe(wake)).is_err());
    assert_eq!(flash.model.chip().changes, changes);
}
