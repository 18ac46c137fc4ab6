//! Runs the client's steps on a socket, and cuts the power at a chosen request.

use crate::device::modem::{Modem, requests};
use kafka_codec::ApiKey;
use kafka_edge::{Line, Steps};
use std::time::{Duration, Instant};

/// The least time that a round trip takes on the device's clock. Timers that end earlier fire before the responses arrive.
const ROUND_TRIP: Duration = Duration::from_millis(20);

/// The time after which a wake counts as stuck.
pub(crate) const PATIENCE: Duration = Duration::from_secs(180);

/// The client's steps, with their socket and their clock.
pub(super) struct Link<'d, 'p> {
    pub(super) steps: Steps<'d>,
    plan: Plan<'p>,
    pub(super) modem: Modem,
    boot: Instant,
    pub(super) now: Duration,
    /// The time at which the responses in flight arrive.
    arrival: Duration,
    /// `true` if the broker has closed the connection, and the client does not know yet.
    is_broken: bool,
    has_produce_response: bool,
}

impl<'d, 'p> Link<'d, 'p> {
    pub(super) fn new(steps: Steps<'d>, modem: Modem, plan: Plan<'p>) -> Self {
        let (boot, now) = (Instant::now(), Duration::ZERO);
        let (is_broken, has_produce_response) = (false, false);
        Self { steps, plan, modem, boot, now, arrival: now, is_broken, has_produce_response }
    }

    /// Does one step. Returns `false` if the power fails.
    pub(super) fn step(&mut self) -> bool {
        // It holds all that the client writes at once.
        let mut out = [0; 4096];
        let step = self.steps.poll(self.now, &self.modem.unread, &mut out);
        self.modem.unread.drain(..step.read);
        if self.has_produce_response && self.plan.cut == Some(Cut::BeforeSave) {
            return false;
        }
        let (read, write, wake) = (step.read, step.write, step.wake);
        match step.line {
            Line::Open { host, port } => {
                let is_open = self.modem.open(host, port);
                self.is_broken = false;
                self.steps.connected(self.now, is_open);
            }
            Line::Close => {
                self.modem.close();
                self.is_broken = false;
            }
            Line::Keep if write > 0 => return self.send(&out[..write]),
            Line::Keep if read > 0 => {}
            Line::Keep => self.wait(wake),
        }
        true
    }

    /// Returns `false` if the power fails.
    fn send(&mut self, frames: &[u8]) -> bool {
        if self.modem.in_flight.is_empty() {
            self.arrival = self.now + ROUND_TRIP;
        }
        let mut cut = None;
        if requests(frames).any(|(api, _)| api == ApiKey::PRODUCE) {
            self.plan.before_produce.take().inspect(|event| event());
            cut = self.plan.cut;
        }
        let (len, has_power) = match cut {
            Some(Cut::BeforeSend) => (0, false),
            Some(Cut::DuringSend) => (frames.len() - 1, false),
            cut => (frames.len(), cut != Some(Cut::AfterSend)),
        };
        self.modem.send(frames, len);
        has_power
    }

    /// Lets the next thing happen, when the client has nothing to read or write before `wake`.
    fn wait(&mut self, wake: Duration) {
        let wake = wake.max(self.now + Duration::from_millis(1));
        if std::mem::take(&mut self.is_broken) {
            self.modem.close();
            self.steps.connected(self.now, false);
        } else if self.modem.in_flight.is_empty() {
            // A backoff has to give the cluster real time. Short pauses, such as the linger, need not.
            if wake > self.now + ROUND_TRIP {
                std::thread::sleep(wake.min(PATIENCE).saturating_sub(self.now));
            }
            self.now = wake;
        } else if wake < self.arrival {
            self.now = wake;
        } else {
            self.has_produce_response |= self.modem.in_flight.contains(&ApiKey::PRODUCE);
            self.is_broken = !self.modem.receive();
            self.now = self.arrival.max(self.boot.elapsed());
        }
    }
}

/// The circumstances of a wake.
#[derive(Clone, Copy, Default)]
pub(crate) struct Plan<'p> {
    /// The device's clock is behind by this much, so that the wake seems long ago to later ones, and to brokers.
    pub(crate) ago: Duration,
    pub(crate) cut: Option<Cut>,
    /// Runs between the connection's opening and the first Produce.
    pub(crate) before_produce: Option<&'p dyn Fn()>,
}

/// The moment at which the power fails.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Cut {
    /// During a write or an erase, after this many others.
    Flash { after: u32, seed: u64 },
    /// When the first Produce is about to be sent.
    BeforeSend,
    /// When all of it is sent but the last byte.
    DuringSend,
    /// When it is sent. The broker may or may not handle it.
    AfterSend,
    /// When the client has read its response, and has not saved that.
    BeforeSave,
}
