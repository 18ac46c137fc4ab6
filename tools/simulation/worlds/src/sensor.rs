//! Plays the story of a world with `kafka-sensor`.
//!
//! The program sends [`records`] and receives [`commands`] in its [`wakes`], with a [`modem`], a [`login`] and the flash of a
//! [`board`]. [`incidents`] plays the faults, the updates and the clones, and [`ending`] the end that all stories share.
//!
//! Not simulated are transactions, TLS, a clock that is behind by hours, worn cells, a damaged state, and wakes too short to
//! visit one broker.

mod board;
mod commands;
mod ending;
mod incidents;
mod login;
mod modem;
mod records;
mod wakes;

use crate::clock::{self, HOUR};
use crate::dice::Dice;
use crate::failure::{Verdict, ensure, fail};
use crate::feature::Feature;
use crate::network::Network;
use crate::oracle::commands::Inbox;
use crate::oracle::cost::{self, Meter, Period};
use crate::oracle::counts::Counts;
use crate::oracle::timestamps::Timestamps;
use crate::oracle::witness::Evidence;
use crate::oracle::{Oracle, Work, causes};
use crate::run::BOOT_TIME;
use crate::sensor::board::Board;
use crate::sensor::commands::Listener;
use crate::sensor::modem::{Cue, Modem};
use crate::sensor::wakes::Wake;
use crate::site::{Loss, Site};
use crate::story::incidents::Incident;
use crate::story::{self, Change, Event};
use crate::trace::trace;
use crate::world::World;
use crate::world::sensor::{GEOMETRIES, Setup};
use kafka_codec::{ApiKey, ErrorCode};
use kafka_sensor::{Cause, Config, Modem as _, Sensor, Status};
use kafka_sim::{Effect, Fault};
use std::time::Duration;
use test_support::blocking::Blocking;

/// The number of starts for which the buffers of the commands are freed with their world. Further ones leak.
const STARTS: usize = 100;

pub fn play(world: &World, setup: &Setup) -> Verdict {
    macro_rules! choose {
        ($($index:literal)*) => {
            match setup.geometry {
                $($index => play_on::<{ GEOMETRIES[$index].0 }, { GEOMETRIES[$index].1 }>(world, setup),)*
                _ => unreachable!("all of GEOMETRIES are listed"),
            }
        };
    }
    choose!(0 1 2 3 4 5)
}

fn play_on<const W: usize, const P: usize>(world: &World, setup: &Setup) -> Verdict {
    let site = Site::new(world);
    let network = Network::new(world, site.cluster().clone());
    let board = Board::<W, P>::new(world, setup);
    let mut memory = vec![0; world.commands.as_ref().map_or(0, |own| STARTS * own.buffer)];
    let mut run = Run {
        world,
        setup,
        network: &network,
        modem: Modem::new(world, &network, site, board.tear_detector()),
        oracle: Oracle::new(world),
        counts: Counts::new(world, setup),
        inbox: Inbox::new(world),
        listener: Listener::new(world, &mut memory),
        meter: Meter::new(world, Period::Faults, Work::default()),
        dice: Dice::new(world.seed, "program"),
        board,
        image: Image::default(),
        sensor: None,
        wake: None,
        next_id: 0,
        failed_at: Duration::ZERO,
        quotas_ended_at: Duration::ZERO,
    };
    run.sync()?;
    run.restart(BOOT_TIME)?;
    let events = story::draw(world);
    for (index, event) in events.iter().enumerate() {
        run.handle(*event, events.get(index + 1).copied())?;
    }
    Ok(())
}

type Device<'w, const W: usize, const P: usize> = Sensor<'w, Blocking<W, P>, Vec<u8>>;

/// A sensor in its world, through all its restarts.
struct Run<'w, const W: usize, const P: usize> {
    world: &'w World,
    setup: &'w Setup,
    network: &'w Network<'w>,
    modem: Modem<'w>,
    oracle: Oracle<'w>,
    counts: Counts<'w>,
    inbox: Inbox<'w>,
    listener: Listener<'w>,
    meter: Meter<'w>,
    dice: Dice,
    board: Board<W, P>,
    image: Image,
    /// `None` while the power is off.
    sensor: Option<Device<'w, W, P>>,
    /// The wake that a program with `poll` is in.
    wake: Option<Wake<'w>>,
    next_id: usize,
    /// The last time at which `flush` or `receive` returned an error.
    failed_at: Duration,
    /// The device's uptime when the quotas were lifted. A throttle has often just begun then.
    quotas_ended_at: Duration,
}

/// The settings that change between restarts.
#[derive(Clone, Copy, Debug, Default)]
struct Image {
    /// An index into [`Setup::bootstraps`].
    bootstrap: usize,
    topic: usize,
    /// The device id. The first device has its key instead.
    serial: u8,
}

impl<'w, const W: usize, const P: usize> Run<'w, W, P> {
    fn handle(&mut self, event: Event, next: Option<Event>) -> Verdict {
        trace!("story", "{event:?}");
        let cuts = matches!(next, Some(Event::PowerCut));
        match event {
            Event::Records { count, .. } => self.send_random(count),
            Event::Wait(time) => self.wait(time),
            Event::Polls(count) => self.run_to(Cue::Operations(count), cuts),
            Event::Incident(Incident::Produce) => self.run_to(Cue::Produce, cuts),
            Event::Incident(incident) => self.suffer(incident),
            Event::PowerCut if matches!(next, Some(Event::Off(_))) => Ok(()),
            Event::PowerCut => self.restart(BOOT_TIME),
            Event::Off(time) => self.restart(time),
            Event::Change(change) => self.change(change),
            Event::Calm => self.calm(),
            Event::Settle => self.settle(),
            Event::Sweep => self.sweep(),
            Event::Mend => self.mend(),
            Event::Clear => self.wake_as_usual(),
            Event::Idle(time) => self.idle(time),
            Event::Keys | Event::InvalidName(_) => unreachable!("a sensor has one key and topic"),
            Event::Call(..) => unreachable!("a sensor has no consumer"),
        }
    }

    fn sensor(&mut self) -> &mut Device<'w, W, P> {
        self.sensor.as_mut().expect("the power is on")
    }

    fn status(&self) -> Status {
        self.sensor.as_ref().expect("the power is on").status()
    }

    fn timestamps(&mut self) -> &mut Timestamps<'w> {
        self.oracle.timestamps.as_mut().expect("the client is a sensor")
    }

    /// Returns the readings that have stopped waiting, and the commands that the program has got.
    fn work(&self) -> Work {
        self.counts.work().plus(self.inbox.work())
    }

    /// Copies the new records of all logs to the oracles.
    fn sync(&mut self) -> Verdict {
        let untimely = std::mem::take(&mut self.modem.witness.untimely);
        self.timestamps().untimely.extend(untimely);
        self.inbox.sync(&self.modem.site);
        self.oracle.sync(&self.modem.site)
    }

    fn cut_power(&mut self) {
        trace!("story", "power off");
        if self.wake.is_some() || self.board.is_torn() {
            self.counts.note_interruption();
        }
        (self.sensor, self.wake, self.modem.cue) = (None, None, None);
        self.listener.commands = None;
        self.inbox.interrupt(&self.modem.site);
        self.modem.close();
        self.modem.witness.cut_power();
    }

    /// Cuts the power for the time `off`, and opens the store again.
    fn restart(&mut self, off: Duration) -> Verdict {
        self.cut_power();
        self.modem.pass(off);
        // Each planned fault of the flash can spoil one attempt.
        for _ in 0..4 {
            self.power_on();
            if self.boot()? {
                return self.audit();
            }
        }
        fail!("progress: the store cannot be opened", "{:?}", self.image)
    }

    fn power_on(&mut self) {
        trace!("story", "power on, {:?}", self.image);
        clock::set_uptime(self.world.firmware.uptime);
        self.board.power_on();
    }

    /// Opens the store and the commands. Returns `false` if a fault of the flash prevents that.
    fn boot(&mut self) -> Verdict<bool> {
        match self.open(self.board.flash(), self.world.has(Feature::DropOldest)) {
            Ok(sensor) if !self.board.is_torn() => {
                self.sensor = Some(sensor);
                self.open_commands();
            }
            Ok(_) => {}
            Err(cause) => causes::check(self.world, cause)?,
        }
        Ok(self.sensor.is_some())
    }

    fn open(&self, flash: Blocking<W, P>, drops: bool) -> Result<Device<'w, W, P>, Cause> {
        let (setup, Image { bootstrap, topic, serial }) = (self.setup, self.image);
        let name = &self.world.topics[topic].name;
        let mut config = Config::new(&setup.bootstraps[bootstrap], name, setup.key.as_bytes())
            .drop_oldest(drops)
            .max_search_bytes(setup.max_search_bytes as u32);
        if let Some(partition) = setup.partition {
            config = config.partition(partition as u32);
        }
        if self.world.has(Feature::StatedExpiry) {
            config = config.producer_id_expiration(24 * HOUR);
        }
        if serial > 0 {
            config = config.device_id(&[b'x'; 256][..serial.into()]);
        }
        Sensor::open_with(
            Box::leak(Box::new(config)),
            flash,
            0..setup.flash_size() as u32,
            vec![0xa5; setup.buffer],
        )
    }

    /// Checks the status against the logs as they are now, or restarts if the power has failed.
    fn audit(&mut self) -> Verdict {
        self.meter.charge(self.network.take_usage(), false);
        if self.board.is_torn() {
            return self.restart(BOOT_TIME);
        }
        self.board.plan_driver_faults();
        self.check_status()
    }

    fn check_status(&mut self) -> Verdict {
        let status = self.status();
        self.sync()?;
        status.cause.map_or(Ok(()), |cause| causes::check(self.world, cause))?;
        // A loop around `poll` can stop before it has passed the response to the sensor.
        if self.modem.witness.is_throttled && self.world.has(Feature::Flush) {
            causes::check_throttled(&status)?;
        }
        self.counts.check(&mut self.oracle.ledger, status, self.modem.witness.testify())?;
        if status.cause.is_none() && self.wake.is_none() && !self.modem.is_connected() {
            self.note_rest();
        }
        Ok(())
    }

    /// Notes that no record waits and all is saved, so that earlier responses and a former clock no longer explain anything.
    fn note_rest(&mut self) {
        self.modem.witness.evidence = Evidence::default();
        if self.modem.wrong_clock.is_none() {
            let entries = self.oracle.ledger.entries().len();
            self.timestamps().note_fresh_start(entries);
        }
    }

    fn change(&mut self, change: Change) -> Verdict {
        self.sync()?;
        cost::check_complaints(self.world, self.modem.site.cluster())?;
        match change {
            Change::Online(true) => self.begin(Period::Faults)?,
            Change::Online(false) => self.begin(Period::Outage)?,
            Change::Compact(_) | Change::DeleteRecords(_) | Change::Allow(..) => {
                self.counts.excuse(&self.oracle.ledger);
            }
            Change::SpoilProduce if self.world.has(Feature::EventHubs) => {
                // Event Hubs is reported to throttle in this way.
                let effect = Effect::Refuse(ErrorCode::PolicyViolation);
                let faults = (0..self.dice.below(4)).map(|_| Fault::at(ApiKey::PRODUCE, effect));
                self.modem.site.cluster().plan(faults);
            }
            _ => {}
        }
        if let Some(loss) = self.modem.site.apply(change) {
            self.oracle.lose(&loss);
            self.counts.allow_move(&self.oracle.ledger);
            if let Loss::Cluster = loss {
                self.network.reroute(self.modem.site.cluster().clone());
            }
        }
        self.meter.disturb();
        self.sync()
    }

    /// Checks the cost of the current period, and begins another one.
    fn begin(&mut self, period: Period) -> Verdict {
        self.audit()?;
        let work = self.work();
        std::mem::replace(&mut self.meter, Meter::new(self.world, period, work)).check(work)
    }

    /// Checks the result of a call that has to leave no record waiting if it succeeds.
    fn check_flush(&self, result: Result<(), Cause>) -> Verdict {
        let status = self.status();
        ensure!(
            result.is_err() || status.waiting == 0,
            "truth: records wait after a flush",
            "{status:?}"
        );
        result.err().map_or(Ok(()), |cause| causes::check(self.world, cause))
    }
}
