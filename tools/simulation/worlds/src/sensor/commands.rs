//! The part of a sensor's program that receives commands, obeys them and confirms them.

use crate::clock;
use crate::dice::Dice;
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::causes;
use crate::sensor::Run;
use crate::trace::trace;
use crate::world::World;
use kafka_sensor::{Cause, Commands, Modem as _};
use std::slice::ChunksMut;
use std::time::Duration;

/// The size of a reply's value.
const REPLY_LEN: usize = 10;

/// The state and the habits of a program with commands.
pub struct Listener<'w> {
    /// `None` while the power is off, and in a world without commands.
    pub commands: Option<Commands<'w>>,
    pub mood: Mood,
    /// `true` if the current wake confirms each command, and if it confirms at its end.
    confirms_each: bool,
    confirms_last: bool,
    /// A buffer for each start, since `Commands` borrows its own for good.
    buffers: ChunksMut<'w, u8>,
    dice: Dice,
}

/// The way in which the program treats commands.
#[derive(Clone, Copy, PartialEq)]
pub enum Mood {
    /// It may leave out a confirmation, or only flush.
    Careless,
    /// Each wake reads commands, and confirms them by its end.
    Diligent,
    /// It only flushes.
    Deaf,
}

impl<'w> Listener<'w> {
    pub fn new(world: &World, memory: &'w mut [u8]) -> Self {
        Self {
            commands: None,
            mood: Mood::Careless,
            confirms_each: true,
            confirms_last: false,
            buffers: memory.chunks_mut(world.commands.as_ref().map_or(1, |own| own.buffer)),
            dice: Dice::new(world.seed, "listener"),
        }
    }

    /// Returns `true` if the last wake has not read the commands to their end.
    pub fn is_behind(&self) -> bool {
        self.mood != Mood::Deaf && self.cause().is_some()
    }

    pub fn cause(&self) -> Option<Cause> {
        self.commands.as_ref().and_then(Commands::cause)
    }

    fn is_careless(&mut self, world: &World, feature: Feature, percent: usize) -> bool {
        self.mood == Mood::Careless && world.has(feature) && self.dice.percent(percent)
    }
}

impl<const W: usize, const P: usize> Run<'_, W, P> {
    pub(super) fn open_commands(&mut self) {
        let Some(settings) = &self.world.commands else { return };
        let (topic, partition) = self.modem.site.command_partition();
        let buffer =
            self.listener.buffers.next().unwrap_or_else(|| vec![0; settings.buffer].leak());
        buffer.fill(0xa5);
        let mut commands =
            Commands::new(topic, partition as u32, buffer).expect("the settings are valid");
        settings
            .max_batch_bytes
            .iter()
            .for_each(|limit| commands.set_max_batch_bytes(*limit as u32));
        self.listener.commands = Some(commands);
    }

    /// Decides on a new wake. Returns `true` if it reads commands, and `false` if it only flushes.
    pub(super) fn listens(&mut self) -> bool {
        let (world, listener) = (self.world, &mut self.listener);
        if listener.commands.is_none()
            || listener.mood == Mood::Deaf
            || listener.is_careless(world, Feature::PlainWakes, 25)
        {
            return false;
        }
        listener.confirms_each = !world.has(Feature::LateConfirms) || listener.dice.percent(30);
        listener.confirms_last = !listener.confirms_each || listener.dice.percent(30);
        self.meter.wake();
        self.inbox.wake(&self.modem.site);
        true
    }

    /// Calls `receive` until the wake ends. At `end` or at the cue, it can also pause with an open connection.
    pub(super) fn receive(&mut self, end: Duration) -> Verdict {
        let wake_end = end.min(clock::now() + self.wake_time());
        loop {
            let (start, login) = (clock::now(), self.login());
            let timeout = wake_end.saturating_sub(start);
            let sensor = self.sensor.as_mut().expect("the power is on");
            let commands = self.listener.commands.as_mut().expect("the world has commands");
            let result = match login() {
                Some(_) => commands.receive_with_sasl(sensor, &mut self.modem, timeout, || {
                    login().expect("it has one")
                }),
                None => commands.receive(sensor, &mut self.modem, timeout),
            };
            self.modem.check_power();
            let took = clock::now() - start;
            ensure!(
                took <= timeout + Duration::from_millis(2),
                "cost: receive exceeds its timeout",
                "{took:?} of {timeout:?}"
            );
            match result {
                Ok(Some(command)) => self.inbox.take(&self.modem.site, &command)?,
                Ok(None) => return self.end_receive(Ok(()), wake_end),
                Err(cause) => return self.end_receive(Err(cause), wake_end),
            }
            if !self.obey()? {
                return self.flush(end.max(clock::now()));
            } else if self.modem.is_at_cue() && !self.modem.cuts_at_cue {
                return Ok(());
            }
        }
    }

    fn end_receive(&mut self, result: Result<(), Cause>, end: Duration) -> Verdict {
        let (status, own) = (self.status(), self.listener.cause());
        trace!("receive", "{result:?}, and {own:?} for the commands");
        ensure!(!self.modem.is_connected(), "cost: receive leaves a connection open", "{result:?}");
        let is_true = match result {
            Ok(()) => status.waiting == 0 && own.is_none(),
            Err(Cause::Refused(_)) => status.refused > 0,
            Err(cause) if cause == Cause::Pending => status.cause == Some(cause) && own.is_none(),
            Err(cause) => {
                status.cause.filter(|first| *first != Cause::Pending).or(own) == Some(cause)
            }
        };
        ensure!(
            is_true,
            "truth: the result of receive differs from the causes",
            "{result:?}, but {own:?} and {status:?}"
        );
        self.end_wake()?;
        if result.is_err() {
            self.pause_after_failure(end);
        }
        Ok(())
    }

    /// Handles the command that the sensor has just returned. Returns `false` if the program goes on with a plain flush.
    pub(super) fn obey(&mut self) -> Verdict<bool> {
        let (world, listener) = (self.world, &mut self.listener);
        let replies = world.has(Feature::Replies) && listener.dice.percent(30);
        let confirms =
            listener.confirms_each && !listener.is_careless(world, Feature::MissedConfirms, 40);
        let flushes = listener.is_careless(world, Feature::PlainWakes, 15);
        // The power can fail before the confirmation.
        self.modem.sleep(listener.dice.pick(&[0, 0, 1, 30]));
        if replies {
            self.check_status()?;
            _ = self.store(REPLY_LEN, None)?;
            self.modem.check_power();
            self.check_status()?;
            self.meter.wake();
        }
        if confirms {
            self.confirm()?;
        }
        Ok(!flushes)
    }

    /// Checks what the sensor says about a wake that has ended, and confirms its commands.
    pub(super) fn end_wake(&mut self) -> Verdict {
        self.modem.check_power();
        let (world, listener) = (self.world, &mut self.listener);
        let cause = listener.cause();
        cause.map_or(Ok(()), |cause| causes::check_commands(world, cause))?;
        self.inbox.sleep(&self.modem.site, cause.is_none())?;
        if listener.confirms_last && !listener.is_careless(world, Feature::MissedConfirms, 40) {
            self.confirm()?;
        }
        Ok(())
    }

    fn confirm(&mut self) -> Verdict {
        let sensor = self.sensor.as_mut().expect("the power is on");
        let commands = self.listener.commands.as_mut().expect("the world has commands");
        let result = commands.confirm(sensor);
        self.inbox.confirm(&self.modem.site, result.is_ok() && !self.board.is_torn());
        self.modem.check_power();
        result.err().map_or(Ok(()), |cause| causes::check(self.world, cause))
    }
}
