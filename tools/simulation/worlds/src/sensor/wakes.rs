//! The times in which a sensor is online, with `flush` or with a loop around `poll`.

use crate::clock::{self, MINUTE, SECOND};
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::oracle::progress;
use crate::run::BOOT_TIME;
use crate::sensor::login::Login;
use crate::sensor::modem::{Cue, while_powered};
use crate::sensor::{Device, Run};
use crate::trace::trace;
use embedded_io::{ErrorKind, Write};
use kafka_sensor::{Action, Cause, Commands, ErrorCode, Event, Modem as _};
use std::time::Duration;

/// The least time after a flush that has failed. A backoff ends with its wake, so the pause is the program's job.
const FLUSH_PAUSE: Duration = Duration::from_millis(25);

/// The time after a flush that has failed before its timeout, as it does after a refusal that needs a person.
const REFUSAL_PAUSE: Duration = Duration::from_secs(5);

/// The state of a loop around `poll`. It lasts over the events of the story.
pub struct Wake<'w> {
    /// The time at which the program gives up.
    end: Duration,
    /// `true` if the program polls its commands, and not only the sensor.
    listens: bool,
    login: Option<Login<'w>>,
    /// The bytes for the next poll.
    input: Vec<u8>,
    /// The time at which a read that an event has interrupted times out.
    read_end: Option<Duration>,
}

/// The result of one poll.
enum Step {
    Working,
    Command(Verdict),
    Done,
}

impl<'w, const W: usize, const P: usize> Run<'w, W, P> {
    /// Lets time pass. While records or commands wait, the device wakes with pauses that grow.
    pub(super) fn wait(&mut self, time: Duration) -> Verdict {
        let (start, end) = (clock::now(), clock::now() + time);
        while clock::now() < end {
            self.work_until(end)?;
            let is_done = self.status().waiting == 0 && !self.listener.is_behind();
            let pause = if is_done { time } else { clock::now() - start + SECOND };
            self.modem.pass(pause.min(end.saturating_sub(clock::now())));
        }
        // A restart forgets the cause.
        let is_noticed =
            time > progress::patience(self.world) && !self.world.has(Feature::TornFlash);
        ensure!(
            self.modem.site.is_online()
                || !is_noticed
                || self.status().cause != Some(Cause::Pending),
            "progress: the status does not name an outage",
            "after {time:.0?}"
        );
        Ok(())
    }

    /// Works until a cue. `flush` cannot pause there, so it loses the power if `cuts` is `true`, or soon times out.
    pub(super) fn run_to(&mut self, cue: Cue, cuts: bool) -> Verdict {
        let round_trip = self.world.link.round_trip + Duration::from_millis(1);
        let time = match cue {
            Cue::Operations(count) if self.world.has(Feature::Flush) && !cuts => {
                round_trip * count as u32 / 2
            }
            _ => MINUTE + 10 * round_trip,
        };
        (self.modem.cue, self.modem.cuts_at_cue) = (Some(cue), cuts);
        self.work_until(clock::now() + time)?;
        self.modem.cue = None;
        Ok(())
    }

    /// Returns the time after which the program gives up a wake.
    pub(super) fn wake_time(&self) -> Duration {
        match self.world.has(Feature::ShortWakes) {
            true => progress::visit(self.world) + self.setup.wake_margin,
            false => progress::patience(self.world),
        }
    }

    /// Works until the wake ends, or until `end` or the cue.
    pub(super) fn work_until(&mut self, end: Duration) -> Verdict {
        self.work_unaudited(end)?;
        self.audit()
    }

    pub(super) fn work_unaudited(&mut self, end: Duration) -> Verdict {
        if self.wake.is_none() && self.status().waiting > 0 {
            self.meter.wake();
        }
        let result = while_powered(|| {
            if !self.world.has(Feature::Flush) {
                self.poll_until(end)
            } else if self.listens() {
                self.receive(end)
            } else {
                self.flush(end)
            }
        });
        result.unwrap_or_else(|| self.restart(BOOT_TIME))
    }

    pub(super) fn login(&self) -> impl Fn() -> Option<Login<'w>> + use<'w, W, P> {
        let (world, is_wrong) = (self.world, self.modem.site.suffers(&[Feature::WrongPassword]));
        move || Login::new(world, is_wrong)
    }

    pub(super) fn flush(&mut self, end: Duration) -> Verdict {
        let (start, login) = (clock::now(), self.login());
        let (timeout, refused) = (self.wake_time().min(end - start), self.status().refused);
        let sensor = self.sensor.as_mut().expect("the power is on");
        let result = match login() {
            Some(_) => {
                sensor.flush_with_sasl(&mut self.modem, timeout, || login().expect("it has one"))
            }
            None => sensor.flush(&mut self.modem, timeout),
        };
        trace!("flush", "{result:?} within {timeout:?}");
        let took = clock::now() - start;
        ensure!(
            took <= timeout + Duration::from_millis(2),
            "cost: flush exceeds its timeout",
            "{took:?} of {timeout:?}"
        );
        ensure!(
            !self.modem.is_connected() || self.board.is_torn(),
            "cost: flush leaves a connection open",
            "{result:?}"
        );
        ensure!(
            result != Err(Cause::Broker(ErrorCode::PolicyViolation))
                || took + Duration::from_millis(2) >= timeout,
            "progress: flush does not retry after a policy violation",
            "{took:?} of {timeout:?}"
        );
        // A chip that does not respond hides the count.
        let is_hidden = self.world.features.any(&[Feature::BusyChip, Feature::FlashGlitches]);
        ensure!(
            result.is_err() || self.status().refused == refused || is_hidden,
            "truth: flush succeeds after a refusal",
            "{:?}",
            self.status()
        );
        if result.is_err() {
            self.pause_after_failure(start + timeout);
        }
        self.check_flush(result)
    }

    /// Pauses after a call that has failed, as the documentation of `flush` demands. Its timeout was at `end`.
    pub(super) fn pause_after_failure(&mut self, end: Duration) {
        self.failed_at = clock::now();
        // The sensor's timer counts whole milliseconds.
        let is_early = self.failed_at + Duration::from_millis(2) < end;
        self.modem.pass(if is_early { REFUSAL_PAUSE } else { FLUSH_PAUSE });
    }

    fn poll_until(&mut self, end: Duration) -> Verdict {
        let mut wake = self.wake.take().unwrap_or_else(|| Wake {
            end: clock::now() + self.wake_time(),
            listens: self.listens(),
            login: self.login()(),
            input: Vec::new(),
            read_end: None,
        });
        while clock::now() < wake.end {
            if clock::now() >= end || self.modem.is_at_cue() {
                self.wake = Some(wake);
                return Ok(());
            }
            match self.step(&mut wake, end) {
                Ok(Step::Working) => {}
                Ok(Step::Command(verdict)) => {
                    verdict?;
                    wake.listens = self.obey()?;
                }
                Ok(Step::Done) => {
                    ensure!(
                        !self.modem.is_connected(),
                        "cost: the sensor is done with an open connection",
                        ""
                    );
                    self.check_flush(Ok(()))?;
                    if !wake.listens {
                        return Ok(());
                    }
                    let cause = self.listener.cause();
                    ensure!(
                        cause.is_none(),
                        "truth: the sensor is done before its commands",
                        "{cause:?}"
                    );
                    return self.end_wake();
                }
                Err(_) if clock::now() >= wake.end => break,
                Err(_) => {
                    self.modem.close();
                    let now = self.modem.now();
                    match self.parties(&wake) {
                        (sensor, Some(commands)) => commands.disconnected(sensor, now),
                        (sensor, None) => sensor.disconnected(now),
                    }
                }
            }
        }
        trace!("story", "the program gives up");
        self.modem.close();
        let now = self.modem.now();
        match self.parties(&wake) {
            (sensor, Some(commands)) => commands.stop(sensor, now),
            (sensor, None) => sensor.stop(now),
        }
        if wake.listens { self.end_wake() } else { Ok(()) }
    }

    /// Returns the sensor, and its commands if `wake` reads them.
    fn parties(&mut self, wake: &Wake<'w>) -> (&mut Device<'w, W, P>, Option<&mut Commands<'w>>) {
        let sensor = self.sensor.as_mut().expect("the power is on");
        (sensor, self.listener.commands.as_mut().filter(|_| wake.listens))
    }

    /// Takes one action, or continues a read.
    fn step(&mut self, wake: &mut Wake<'w>, end: Duration) -> Result<Step, ErrorKind> {
        let (login, end) = (self.login(), end.min(wake.end));
        let (sensor, modem) = (self.sensor.as_mut().expect("the power is on"), &mut self.modem);
        if let Some(read_end) = wake.read_end.take() {
            let mut buffer = [0; 1_460];
            match modem.read_until(read_end.min(end), &mut buffer) {
                Ok(0) => return Err(ErrorKind::ConnectionReset),
                Ok(len) => wake.input.extend(&buffer[..len]),
                Err(ErrorKind::TimedOut) => {
                    wake.read_end = Some(read_end).filter(|time| *time > clock::now())
                }
                Err(error) => return Err(error),
            }
            return Ok(Step::Working);
        }
        let left = |end: Duration| (end - clock::now()).as_nanos().div_ceil(1_000_000) as u32;
        let sasl = wake.login.as_mut().map(|login| login as _);
        let (now, input) = (modem.now(), std::mem::take(&mut wake.input));
        let event = match self.listener.commands.as_mut().filter(|_| wake.listens) {
            Some(commands) => commands.poll(sensor, now, &input, sasl),
            None => Event::Action(sensor.poll(now, &input, sasl)),
        };
        let action = match event {
            Event::Action(action) => action,
            Event::Command(command) => {
                return Ok(Step::Command(self.inbox.take(&modem.site, &command)));
            }
        };
        match action {
            Action::Connect { host, port, timeout_ms } => {
                wake.login = login();
                modem.set_timeout(timeout_ms.min(left(wake.end)));
                modem.connect(host, port)?;
            }
            Action::Write { bytes, .. } => modem.write_all(bytes)?,
            Action::Read { timeout_ms } => {
                wake.read_end = Some(clock::now() + Duration::from_millis(timeout_ms.into()))
            }
            Action::Close => modem.close(),
            Action::Sleep { millis } => modem.sleep(millis.min(left(end))),
            Action::Done => return Ok(Step::Done),
        }
        Ok(Step::Working)
    }
}
