//! A device in simulated time.

use kafka_codec::api;
use kafka_codec::inspect::{self, Framing, Json, Subject};
use kafka_codec::schema::{ApiKey, Role};
use kafka_edge::{Kafka, Line, Memory, Options, Steps};
use kafka_sim::{Cluster, Stream};
use serde_json::Value;
use std::io::{ErrorKind, Read, Write};
use std::time::Duration;

/// The time for which a device has run when its client starts. 5 seconds later, the client counts its time anew.
pub const UPTIME: Duration = Duration::from_millis((1 << 31) - 5_000);

/// A device: a client, its connection, and the time since its start.
pub struct Device<'d> {
    pub kafka: Kafka<'d>,
    pub steps: Steps<'d>,
    /// The number of bytes that it has sent.
    pub sent: usize,
    /// The number of connections that it has opened.
    pub opened: u32,
    pub traffic: Traffic,
    /// The time for which it had run when its client started.
    pub uptime: Duration,
    /// The most bytes that a step reads or writes.
    pub chunk: usize,
    /// The ports to which a firewall drops all packets.
    pub blocked_ports: Vec<u16>,
    cluster: Cluster,
    /// `false` if attempts to connect fail.
    is_online: bool,
    start: Duration,
    stream: Option<Stream>,
    /// The bytes that have arrived and that the client has not read yet.
    unread: Vec<u8>,
}

/// The traffic of a device, for tests that ask for it.
#[derive(Default)]
pub struct Traffic {
    pub is_wanted: bool,
    pub lines: Vec<String>,
    /// The requests without their sizes, unless this is `None`.
    pub frames: Option<Vec<Vec<u8>>>,
    /// The beginning of a request that has not been sent to its end.
    request: Vec<u8>,
}

impl<'d> Device<'d> {
    pub fn new<'o, const N: usize, const PARTITIONS: usize, const FOLLOWED: usize>(
        cluster: &Cluster,
        memory: &'d mut Memory<'d, N, PARTITIONS, FOLLOWED>,
        options: impl Into<Options<'o>>,
    ) -> Self {
        let (kafka, runner) = kafka_edge::with_options(memory, options.into());
        let (cluster, start) = (cluster.clone(), cluster.now());
        let (steps, unread, traffic) = (runner.into_steps(), Vec::new(), Traffic::default());
        Self {
            kafka,
            steps,
            sent: 0,
            opened: 0,
            traffic,
            uptime: UPTIME,
            chunk: 300,
            blocked_ports: Vec::new(),
            cluster,
            is_online: true,
            start,
            stream: None,
            unread,
        }
    }

    /// Cuts the connection. Later ones go to `cluster`, or fail if there is none.
    pub fn reroute(&mut self, cluster: Option<&Cluster>) {
        if self.stream.take().is_some() {
            self.unread.clear();
            self.steps.connected(self.now(), false);
        }
        self.is_online = cluster.is_some();
        if let Some(cluster) = cluster {
            (self.uptime, self.start, self.cluster) = (self.now(), cluster.now(), cluster.clone());
        }
    }

    /// Returns the reading of the clock that the client gets.
    pub fn now(&self) -> Duration {
        self.cluster.now() - self.start + self.uptime
    }

    /// Does one step, and lets time pass until the next one, but not more than `pause`.
    pub fn step(&mut self, pause: Duration) {
        let mut buffer = vec![0; self.chunk];
        let now = self.now();
        let step = self.steps.poll(now, &self.unread, &mut buffer);
        self.unread.drain(..step.read);
        match step.line {
            Line::Keep => {}
            Line::Open { host, port } => {
                self.unread.clear();
                self.opened += 1;
                self.traffic.request.clear();
                self.traffic.note(now - self.uptime, &format!("opens {host}:{port}"));
                if self.blocked_ports.contains(&port) {
                    self.stream = None;
                    return;
                }
                // The cluster has a second name, which its brokers do not use themselves.
                let host = if host.contains(':') { &format!("[{host}]") } else { host };
                let address = format!("{host}:{port}").replace("kafka.local", "localhost");
                self.stream = self.is_online.then(|| self.cluster.connect(&address).ok()).flatten();
                return self.steps.connected(now, self.stream.is_some());
            }
            Line::Close => {
                self.traffic.note(now - self.uptime, "closes");
                (self.stream, self.unread) = (None, Vec::new());
            }
        }
        let pause = step.wake.saturating_sub(now).min(pause);
        // If bytes are left, the program has to read records before more can arrive.
        let Some(stream) = self.stream.as_mut().filter(|_| self.unread.is_empty()) else {
            return self.cluster.advance(pause);
        };
        self.sent += step.write;
        self.traffic.send(now - self.uptime, &buffer[..step.write]);
        stream.set_read_timeout(pause);
        let read = stream.write_all(&buffer[..step.write]).and_then(|()| stream.read(&mut buffer));
        match read {
            Ok(len) if len > 0 => self.unread.extend_from_slice(&buffer[..len]),
            Err(error) if error.kind() == ErrorKind::TimedOut => {}
            _ => {
                self.stream = None;
                self.steps.connected(self.now(), false);
            }
        }
    }
}

impl Traffic {
    /// Adds a line about what happens `time` after the start.
    pub fn note(&mut self, time: Duration, text: &str) {
        if self.is_wanted {
            self.lines.push(format!("{:7} ms {text}", time.as_millis()));
        }
    }

    /// Adds the requests that end in `bytes`.
    fn send(&mut self, time: Duration, bytes: &[u8]) {
        if !self.is_wanted && self.frames.is_none() {
            return;
        }
        self.request.extend_from_slice(bytes);
        while let Some((size, rest)) = self.request.split_first_chunk()
            && let size = u32::from_be_bytes(*size) as usize
            && size <= rest.len()
        {
            let request: Vec<u8> = self.request.drain(..4 + size).collect();
            if self.is_wanted {
                self.note(time, &describe(&request));
            }
            if let Some(frames) = &mut self.frames {
                frames.push(request[4..].to_vec());
            }
        }
    }
}

/// Returns the name, the version and the content of a request. Fields that are zero, -1 or empty are left out.
fn describe(request: &[u8]) -> String {
    let [key, version] = [4, 6].map(|at| i16::from_be_bytes([request[at], request[at + 1]]));
    let message = api::find(ApiKey(key), Role::Request).unwrap();
    let subject = Subject::new(message, version, Framing::Size, request).unwrap();
    let json = Json::new(subject).unpacked(|_, _| Ok(())).to_string();
    let content = shorten(serde_json::from_str(&json).unwrap());
    format!("{} {version} {content}", inspect::api_name(message))
}

fn shorten(value: Value) -> Value {
    let is_useful = |value: &Value| match value {
        Value::Null => false,
        Value::Bool(value) => *value,
        Value::Number(number) => !matches!(number.as_i64(), Some(0 | -1)),
        Value::String(text) => !text.is_empty(),
        Value::Array(items) => !items.is_empty(),
        Value::Object(_) => true,
    };
    match value {
        Value::Array(items) => items.into_iter().map(shorten).collect(),
        Value::Object(members) => {
            let members = members.into_iter().map(|(name, value)| (name, shorten(value)));
            Value::Object(members.filter(|(_, value)| is_useful(value)).collect())
        }
        other => other,
    }
}
