//! A device's connection, and its cost.
//!
//! Responses reach the device only when it asks for them, and then all at once. Each time is a round trip, however fast the
//! broker is.

use crate::admin::read_frame;
use crate::device::socket::{Meter, Stream};
use crate::device::tls::Security;
use kafka_codec::ApiKey;
use std::fmt;
use std::io::Write;

/// The traffic of a wake. Bytes are TCP payload.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cost {
    pub(crate) connections: usize,
    /// The round trips, without the handshakes of TCP.
    pub(crate) round_trips: usize,
    pub(crate) up: usize,
    pub(crate) down: usize,
    /// The API and version of each request.
    pub(crate) requests: Vec<(ApiKey, i16)>,
}

impl Cost {
    pub(crate) fn bytes(&self) -> usize {
        self.up + self.down
    }
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} | {} | {} | {}", self.connections, self.round_trips, self.up, self.down)
    }
}

#[derive(Default)]
pub(super) struct Modem {
    meter: Meter,
    security: Option<Security>,
    stream: Option<Box<dyn Stream>>,
    /// The requests whose responses the device does not have.
    pub(super) in_flight: Vec<ApiKey>,
    pub(super) unread: Vec<u8>,
}

impl Modem {
    pub(super) fn new(security: Option<Security>) -> Self {
        Self { security, ..Self::default() }
    }

    pub(super) fn cost(&self) -> Cost {
        self.meter.cost()
    }

    /// Returns `true` if the connection is open.
    pub(super) fn open(&mut self, host: &str, port: u16) -> bool {
        self.close();
        self.stream = match self.security {
            Some(security) => Some(security.open(&self.meter, host, port)),
            None => self.meter.open(host, port).ok().map(|socket| Box::new(socket) as _),
        };
        self.stream.is_some()
    }

    pub(super) fn close(&mut self) {
        (self.stream, self.in_flight, self.unread) = Default::default();
    }

    /// Sends the first `len` bytes of `frames`.
    pub(super) fn send(&mut self, frames: &[u8], len: usize) {
        for (api, version) in requests(frames) {
            self.in_flight.push(api);
            self.meter.0.borrow_mut().requests.push((api, version));
        }
        // `receive` notices a failure.
        _ = self
            .stream
            .as_mut()
            .expect("the client writes when connected")
            .write_all(&frames[..len]);
    }

    /// Waits for the responses to all requests. Returns `false` if the connection ends before.
    pub(super) fn receive(&mut self) -> bool {
        let stream = self.stream.as_mut().expect("requests are in flight");
        self.in_flight.drain(..).all(|_| {
            let Ok(frame) = read_frame(stream) else { return false };
            self.unread.extend(frame);
            true
        })
    }
}

/// Returns the API and version of each request in whole frames.
pub(crate) fn requests(mut frames: &[u8]) -> impl Iterator<Item = (ApiKey, i16)> {
    std::iter::from_fn(move || {
        let (size, rest) = frames.split_first_chunk()?;
        let frame;
        (frame, frames) = rest.split_at(u32::from_be_bytes(*size) as usize);
        let [key, version] = [0, 2].map(|at| i16::from_be_bytes([frame[at], frame[at + 1]]));
        Some((ApiKey(key), version))
    })
}
