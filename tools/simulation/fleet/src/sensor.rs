//! A device with kafka-sensor that boots from its flash, delivers a reading to a real broker, and powers off.

pub(crate) mod denials;
pub(crate) mod faults;
mod modem;

use crate::cluster::unix_ms;
use crate::device::flash;
use crate::device::link::{Cut, PATIENCE};
use crate::device::modem::Cost;
use crate::sensor::modem::Modem;
use kafka_codec::session::sasl::{Mechanism, Plain, Scram, Sha256};
use kafka_sensor::{Cause, Commands, Config, Sensor, Status};
use std::time::Duration;
use test_support::blocking::Blocking;

/// The pages are small, so that a few wakes fill them and power cuts also tear erases.
pub(crate) type Flash = flash::Flash<PAGE>;
const PAGE: usize = 256;

pub(crate) const USER: &str = "alice";
pub(crate) const PASSWORD: &str = "alice-secret";

/// A device's program, and its flash.
pub(crate) struct Program<'a> {
    pub(crate) bootstrap: &'a str,
    pub(crate) topic: &'a str,
    pub(crate) key: String,
    pub(crate) sasl: Sasl,
    /// The expiration of producer ids that the program states.
    pub(crate) expiration: Option<Duration>,
    pub(crate) has_clock: bool,
    /// The milliseconds by which the clock is ahead. If they are negative, a wake seems long ago to later ones.
    pub(crate) clock_error_ms: i64,
    /// The age of a reading, if it carries the time of its measurement.
    pub(crate) age: Option<Duration>,
    /// The topic whose first partition has the device's commands.
    pub(crate) commands: Option<&'a str>,
    /// The time after which a wake gives up.
    pub(crate) timeout: Duration,
    pub(crate) flash: Flash,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Sasl {
    None,
    Plain { password: &'static str },
    ScramSha256 { password: &'static str },
}

/// The cost of a wake, and the reports that the sensor has made while it had power.
#[derive(Debug, Default)]
pub(crate) struct Wake {
    pub(crate) cost: Cost,
    /// The pauses that the sensor has asked the modem for.
    pub(crate) sleeps: Vec<Duration>,
    /// The status after `open`.
    pub(crate) resumed: Option<Status>,
    /// The status after the last call that has ended before the power failed.
    pub(crate) status: Option<Status>,
    pub(crate) is_stored: bool,
    /// The result of `flush` or of the last `receive`, or `None` after a power cut.
    pub(crate) flushed: Option<Result<(), Cause>>,
    /// The values of the commands that the program has received.
    pub(crate) commands: Vec<String>,
}

impl<'a> Program<'a> {
    /// Returns a new device with a clock, a key of 8 bytes and default settings.
    pub(crate) fn new(bootstrap: &'a str, topic: &'a str, id: usize) -> Self {
        Self {
            bootstrap,
            topic,
            key: format!("s{id:07}"),
            sasl: Sasl::None,
            expiration: None,
            has_clock: true,
            clock_error_ms: 0,
            age: None,
            commands: None,
            timeout: PATIENCE,
            flash: Flash::blank(flash::PAGES),
        }
    }

    /// Runs a wake without a power cut, and checks that no reading waits after it.
    pub(crate) fn deliver(&self, value: &str) -> Wake {
        let wake = self.wake(Some(value), None);
        assert_eq!(wake.flushed, Some(Ok(())), "{value}: {wake:?}");
        wake
    }

    /// Boots, takes a reading if there is one, and runs until all is delivered, the time is up or the power fails.
    pub(crate) fn wake(&self, value: Option<&str>, cut: Option<Cut>) -> Wake {
        flash::power_on(&self.flash, cut);
        let clock_error_ms = self.has_clock.then_some(self.clock_error_ms);
        let (mut wake, mut modem) = (Wake::default(), Modem::new(&self.flash, clock_error_ms, cut));
        self.run(value, &mut modem, &mut wake);
        Wake { cost: modem.cost(), sleeps: modem.sleeps, ..wake }
    }

    /// Boots, stores each value with its time in milliseconds since 1970, and powers off without connecting.
    pub(crate) fn store_at(&self, readings: &[(String, i64)]) {
        flash::power_on(&self.flash, None);
        let config = self.config();
        let opened = self.open(&config);
        let mut sensor = opened.expect("the sensor opens its own flash");
        for (value, time) in readings {
            sensor.send_at(value.as_bytes(), *time).expect("the sensor takes a reading");
        }
    }

    fn open<'c>(&self, config: &'c Config<'c>) -> Result<Sensor<'c, Blocking<4, PAGE>>, Cause> {
        let driver = Blocking { model: self.flash.clone(), erased: 0xff };
        Sensor::open(config, driver, 0..(flash::PAGES * PAGE) as u32)
    }

    fn config(&self) -> Config<'_> {
        let config = Config::new(self.bootstrap, self.topic, self.key.as_bytes());
        self.expiration.map_or(config, |expiration| config.producer_id_expiration(expiration))
    }

    /// Notes the reports in `wake`. Returns `None` if the power fails.
    fn run(&self, value: Option<&str>, modem: &mut Modem<'_>, wake: &mut Wake) -> Option<()> {
        let config = self.config();
        let opened = self.if_powered(self.open(&config))?;
        let mut sensor = opened.expect("the sensor opens its own flash");
        (wake.resumed, wake.status) = (Some(sensor.status()), Some(sensor.status()));

        if let Some(value) = value.map(str::as_bytes) {
            let sent = match self.age {
                Some(age) => sensor.send_at(value, unix_ms() - age.as_millis() as i64),
                None => sensor.send(value),
            };
            self.if_powered(sent)?.expect("the sensor takes a reading");
            (wake.is_stored, wake.status) = (true, Some(sensor.status()));
        }

        let flushed = match self.sasl {
            Sasl::None => self.exchange(&mut sensor, modem, None::<fn() -> Plain<'static>>, wake),
            Sasl::Plain { password } => {
                self.exchange(&mut sensor, modem, Some(|| Plain { username: USER, password }), wake)
            }
            Sasl::ScramSha256 { password } => {
                let nonce = || std::array::from_fn(|_| fastrand::u8(..));
                let login = || Scram::<Sha256>::new(USER, password, nonce());
                self.exchange(&mut sensor, modem, Some(login), wake)
            }
        };
        (wake.flushed, wake.status) = (Some(self.if_powered(flushed)?), Some(sensor.status()));
        Some(())
    }

    /// Delivers the readings. If the program has commands, it also notes each in `wake`, and confirms it.
    fn exchange<M: Mechanism>(
        &self,
        sensor: &mut Sensor<'_, Blocking<4, PAGE>>,
        modem: &mut Modem<'_>,
        login: Option<impl Fn() -> M>,
        wake: &mut Wake,
    ) -> Result<(), Cause> {
        let Some(topic) = self.commands else {
            return match login {
                Some(login) => sensor.flush_with_sasl(modem, self.timeout, login),
                None => sensor.flush(modem, self.timeout),
            };
        };
        let mut buffer = [0; 256];
        let mut commands = Commands::new(topic, 0, &mut buffer)?;
        loop {
            let command = match &login {
                Some(login) => commands.receive_with_sasl(sensor, modem, self.timeout, login)?,
                None => commands.receive(sensor, modem, self.timeout)?,
            };
            let Some(command) = self.if_powered(command).flatten() else { return Ok(()) };
            let value = command.value.expect("the sensor skips no command");
            wake.commands.push(String::from_utf8_lossy(value).into());
            commands.confirm(sensor)?;
        }
    }

    /// Discards the result of a call during which the power has failed, since no real program sees it.
    fn if_powered<T>(&self, result: T) -> Option<T> {
        (!self.flash.is_off()).then_some(result)
    }
}
