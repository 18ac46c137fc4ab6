//! A device with one connection, and a store in flash.

use super::cluster::unix_ms;
use super::{PAUSE, Problems, retry};
use embassy_futures::block_on;
use kafka_edge::{ApiKey, FlashStore, Kafka, Line, Memory, Options, Steps};
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Instant;

pub(crate) type Flash = test_support::chip::Flash<4, 4_096>;

pub(crate) fn erased() -> Flash {
    Flash::blank(8)
}

/// A running device. Dropping it cuts its power.
pub(crate) struct Device {
    pub(crate) kafka: Kafka<'static>,
    pub(super) problems: Problems,
    steps: Steps<'static>,
    store: FlashStore<Flash, 256>,
    start: Instant,
    stream: Option<TcpStream>,
    /// The bytes that the client has written, and that the next step sends.
    unsent: Vec<u8>,
    unread: Vec<u8>,
}

impl Device {
    pub(crate) fn boot(flash: &Flash, options: Options<'_>) -> Self {
        let memory = Box::leak(Box::new(Memory::<8_192>::new()));
        let (kafka, runner) = kafka_edge::with_options(memory, options);
        let (mut steps, start) = (runner.into_steps(), Instant::now());
        steps.set_time(start.elapsed(), unix_ms());
        let (problems, unsent, unread) = Default::default();
        Self { kafka, problems, steps, store: flash.boot(), start, stream: None, unsent, unread }
    }

    #[track_caller]
    pub(crate) fn run_until(&mut self, event: &str, mut has_happened: impl FnMut(&Self) -> bool) {
        retry(|| {
            self.step();
            has_happened(self)
                .then_some(())
                .ok_or_else(|| format!("{event}: {}", self.kafka.status()))
        })
    }

    /// Returns `true` if the next step sends a Produce request.
    pub(super) fn is_about_to_produce(&self) -> bool {
        let mut requests = &self.unsent[..];
        while let Some((size, rest)) = requests.split_first_chunk() {
            if rest.starts_with(&ApiKey::PRODUCE.0.to_be_bytes()) {
                return true;
            }
            requests = &rest[u32::from_be_bytes(*size) as usize..];
        }
        false
    }

    /// Sends what the client has written, and cuts the power before the client gets the response.
    pub(super) fn lose_response(self) {
        let mut stream = self.stream.unwrap();
        stream.write_all(&self.unsent).unwrap();
        stream.set_read_timeout(Some(super::PATIENCE)).unwrap();
        stream.read_exact(&mut [0]).unwrap();
    }

    /// Sends what the client has written, or else waits a moment for bytes. Then lets the client work.
    pub(super) fn step(&mut self) {
        if self.exchange().is_err() {
            self.stream = None;
            self.steps.connected(self.start.elapsed(), false);
        }
        block_on(self.steps.keep(&mut self.store));
        let mut out = [0; 8_192];
        let step = self.steps.poll(self.start.elapsed(), &self.unread, &mut out);
        self.unread.drain(..step.read);
        self.unsent = out[..step.write].to_vec();
        match step.line {
            Line::Keep => {}
            Line::Open { host, port } => {
                (self.stream, self.unread) = (TcpStream::connect((host, port)).ok(), Vec::new());
                self.steps.connected(self.start.elapsed(), self.stream.is_some());
            }
            Line::Close => (self.stream, self.unread) = (None, Vec::new()),
        }
        self.problems.note(self.kafka.problems());
    }

    fn exchange(&mut self) -> std::io::Result<()> {
        let Some(stream) = &mut self.stream else {
            std::thread::sleep(PAUSE);
            return Ok(());
        };
        if !self.unsent.is_empty() {
            return stream.write_all(&self.unsent);
        }
        stream.set_read_timeout(Some(PAUSE))?;
        let mut chunk = [0; 2_048];
        match stream.read(&mut chunk) {
            Ok(0) => return Err(ErrorKind::UnexpectedEof.into()),
            Ok(len) => self.unread.extend_from_slice(&chunk[..len]),
            Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {}
            Err(error) => return Err(error),
        }
        Ok(())
    }
}
