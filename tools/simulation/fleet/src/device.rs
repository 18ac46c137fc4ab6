//! A sensor that boots from its flash, delivers a reading to a real broker, and powers off.

pub(crate) mod flash;
pub(crate) mod link;
pub(crate) mod modem;
pub(crate) mod socket;
pub(crate) mod tls;

use crate::cluster::unix_ms;
use crate::device::flash::Flash;
use crate::device::link::{Cut, Link, PATIENCE, Plan};
use crate::device::modem::{Cost, Modem};
use crate::device::tls::Security;
use embassy_futures::block_on;
use kafka_edge::{
    Consumer, Event, Login, Memory, Options, Outcome, PowerOff, Promise, Record, Selection, Start,
    Status,
};
use std::sync::atomic::{AtomicU32, Ordering};
use std::time::Duration;

pub(crate) const MINUTE: Duration = Duration::from_secs(60);
pub(crate) const DAY: Duration = Duration::from_secs(86_400);
/// The default of `retention.ms`.
pub(crate) const RETENTION: Duration = Duration::from_secs(7 * 86_400);

/// A device's program, and its flash.
pub(crate) struct Sensor<'a> {
    pub(crate) options: Options<'a>,
    pub(crate) id: [u8; 4],
    pub(crate) security: Option<Security>,
    pub(crate) topic: &'a str,
    pub(crate) key: Option<String>,
    pub(crate) has_clock: bool,
    /// The age of a reading, if it carries the time of its measurement.
    pub(crate) age: Option<Duration>,
    /// A topic of commands, and the key whose partition the device reads at each wake.
    pub(crate) commands: Option<(&'a str, &'a str)>,
    pub(crate) flash: Flash,
}

/// What a wake has cost, and what the client has reported.
pub(crate) struct Wake {
    pub(crate) cost: Cost,
    pub(crate) was_cut: bool,
    /// The status after the store was loaded, unless the power failed before.
    pub(crate) resumed: Option<Status>,
    pub(crate) status: Status,
    pub(crate) is_stored: bool,
    pub(crate) is_delivered: bool,
    /// `true` if the promise was ever `AtLeastOnce`.
    pub(crate) may_repeat: bool,
    /// The values of the commands with the device's key.
    pub(crate) commands: Vec<String>,
}

/// Returns a value of 20 bytes.
pub(crate) fn reading(device: usize, number: usize) -> String {
    format!("{device:09}:{number:010}")
}

pub(crate) fn plain() -> Login<'static> {
    Login::plain("alice", "alice-secret")
}

impl<'a> Sensor<'a> {
    /// Returns a new device with a clock and default settings.
    pub(crate) fn new(brokers: &'a str, topic: &'a str) -> Self {
        static COUNT: AtomicU32 = AtomicU32::new(0);
        let (options, flash) = (Options::new(brokers), Flash::blank(flash::PAGES));
        Self {
            options,
            id: COUNT.fetch_add(1, Ordering::Relaxed).to_be_bytes(),
            security: None,
            topic,
            key: None,
            has_clock: true,
            age: None,
            commands: None,
            flash,
        }
    }

    /// Runs a wake without a power cut, and checks that the client reports the delivery.
    pub(crate) fn deliver(&self, value: &str, ago: Duration) -> Wake {
        let wake = self.wake(Some(value), Plan { ago, ..Plan::default() });
        assert!(wake.is_delivered, "{value}: {}", wake.status);
        wake
    }

    /// Runs a wake that ends with a batch in doubt.
    pub(crate) fn interrupt(&self, value: &str, ago: Duration, cut: Cut) {
        let wake = self.wake(Some(value), Plan { ago, cut: Some(cut), ..Plan::default() });
        assert!(wake.was_cut && wake.is_stored && !wake.is_delivered, "{value}: {}", wake.status);
    }

    /// Boots, takes a reading if there is one, and runs until all is done or the power fails.
    pub(crate) fn wake(&self, value: Option<&str>, plan: Plan<'_>) -> Wake {
        let mut memory = Memory::<4096>::new();
        let (kafka, runner) =
            kafka_edge::with_options(&mut memory, self.options.device_id(&self.id));
        let mut link = Link::new(runner.into_steps(), Modem::new(self.security), plan);
        if self.has_clock {
            link.steps.set_time(link.now, unix_ms() - plan.ago.as_millis() as i64);
        }
        flash::power_on(&self.flash, plan.cut);
        let store = &mut self.flash.boot();
        block_on(link.steps.keep(store));
        let resumed = (!self.flash.is_off()).then(|| kafka.status());
        let ticket = value.filter(|_| resumed.is_some()).map(|value| {
            let key = self.key.as_deref().map(str::as_bytes);
            let record = Record { key, ..Record::new(value.as_bytes()) };
            let ticket = match self.age {
                Some(age) => {
                    kafka.try_send_at(self.topic, record, unix_ms() - age.as_millis() as i64)
                }
                None => kafka.try_send(self.topic, record),
            };
            ticket.expect("the client takes a reading")
        });
        let mut consumer = self.commands.map(|(topic, key)| {
            let selection = Selection::new().key(key.as_bytes()).start(Start::Oldest);
            (kafka.subscribe(topic, selection).expect("has a slot"), key)
        });
        let (mut may_repeat, mut commands) = (false, Vec::new());
        let was_cut = loop {
            block_on(link.steps.keep(store));
            may_repeat |= kafka.status().promise == Promise::AtLeastOnce;
            if self.flash.is_off() {
                break true;
            }
            let has_commands =
                consumer.as_mut().is_none_or(|(consumer, key)| read(consumer, key, &mut commands));
            let power_off = kafka.try_finish();
            let is_stored = ticket.is_none_or(|ticket| kafka.is_stored(ticket));
            assert!(is_stored || power_off == PowerOff::Unsafe, "safe, but {}", kafka.status());
            if has_commands && power_off == PowerOff::Done {
                assert_eq!(kafka.status().waiting(), 0, "done, but {}", kafka.status());
                break false;
            }
            assert!(link.now < PATIENCE, "stuck: {}, {:?}", kafka.status(), link.modem.cost());
            if !link.step() {
                break true;
            }
        };
        Wake {
            cost: link.modem.cost(),
            was_cut,
            resumed,
            status: kafka.status(),
            is_stored: ticket.is_some_and(|ticket| kafka.is_stored(ticket)),
            is_delivered: ticket.and_then(|ticket| kafka.try_outcome(ticket))
                == Some(Outcome::Delivered),
            may_repeat,
            commands,
        }
    }
}

/// Collects the commands with `key`. Returns `true` once all are read, and the position is saved.
fn read(consumer: &mut Consumer<'_>, key: &str, commands: &mut Vec<String>) -> bool {
    while let Some(event) = consumer.try_poll(&mut [0; 256]) {
        if let Event::Record(command) = event
            && command.key == Some(key.as_bytes())
        {
            commands.push(String::from_utf8_lossy(command.value).into());
        }
    }
    consumer.is_caught_up() && consumer.try_commit() == Some(Ok(()))
}
