//! Sends requests to a cluster, and writes down what it answers.

use super::answer::Answer;
use kafka_codec::api::api_versions::ApiVersionsRequest;
use kafka_codec::frame::{RequestHeader, encode_request};
use kafka_codec::{ApiKey, Message, Uuid};
use std::collections::HashMap;
use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, SystemTime};

/// The cluster that is asked.
pub(crate) struct Cluster {
    /// The addresses of the brokers 1 and 2, and one at which clients have to log in.
    pub(crate) addresses: [String; 3],
    /// Begins the names of all topics and groups, so that they are new in each run.
    pub(crate) run: String,
    /// A time some hours ago, for records.
    pub(crate) time: i64,
    /// The time after which a broker without an answer is silent.
    pub(crate) patience: Duration,
}

impl Cluster {
    pub(crate) fn new(addresses: [String; 3], patience: Duration) -> Self {
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).expect("is later");
        let now = now.as_millis() as i64;
        Self {
            addresses,
            run: format!("{:x}-", now & 0xffff_ffff),
            time: now - 10_000_000,
            patience,
        }
    }
}

/// The correlation id of a request that only shows whether the broker still answers.
const MARKER: i32 = -1;
/// The correlation id of all other requests.
pub(crate) const ID: i32 = 7;

/// A run of one scenario, in one version of its API.
pub(crate) struct Probe<'c> {
    pub(crate) cluster: &'c Cluster,
    pub(crate) scenario: &'static str,
    /// The version in which the requests are sent.
    pub(crate) version: i16,
    /// The requests with their answers.
    pub(crate) lines: Vec<(String, String)>,
    pub(crate) names: Names,
    used_names: usize,
    /// The name of the connection in use, and the index of its address.
    current: (&'static str, usize),
    connections: HashMap<(&'static str, usize), Connection>,
}

impl<'c> Probe<'c> {
    pub(crate) fn new(cluster: &'c Cluster, scenario: &'static str, version: i16) -> Self {
        let names = Names { time: cluster.time, ids: HashMap::new() };
        Self {
            cluster,
            scenario,
            version,
            lines: vec![],
            names,
            used_names: 0,
            current: ("", 0),
            connections: HashMap::new(),
        }
    }

    /// Uses the connection with this name to the broker with this id from now on. The id 3 stands for the
    /// address at which clients have to log in.
    pub(crate) fn on(&mut self, connection: &'static str, broker: usize) -> &mut Self {
        self.current = (connection, broker - 1);
        self
    }

    /// Returns a name for a topic or group that this run has not used yet.
    pub(crate) fn unused_name(&mut self, kind: &str) -> String {
        self.used_names += 1;
        let scenario = self.scenario.replace(|c: char| !c.is_ascii_alphanumeric(), "");
        let Cluster { run, .. } = self.cluster;
        let name = format!("{run}{scenario}-{}-{kind}{}", self.version, self.used_names);
        self.names.ids.insert(name.clone(), format!("{kind}{}", self.used_names));
        name
    }

    /// Writes `name` instead of this id.
    pub(crate) fn call_it(&mut self, id: String, name: &str) {
        self.names.ids.insert(id, name.into());
    }

    /// Sends a request, and writes down the answer.
    pub(crate) fn ask<'a>(&mut self, label: &str, request: &impl Message<'a>) -> Answer {
        let version = self.version;
        self.ask_in(version, label, request)
    }

    /// Sends a request in this version, and writes down the answer.
    pub(crate) fn ask_in<'a>(
        &mut self,
        version: i16,
        label: &str,
        request: &impl Message<'a>,
    ) -> Answer {
        let answer = self.call(version, request);
        self.note(label, &answer);
        answer
    }

    /// Writes down an answer.
    pub(crate) fn note(&mut self, label: &str, answer: &Answer) {
        let text = answer.text(&mut self.names);
        assert!(self.lines.iter().all(|(other, _)| other != label), "{label} is there twice");
        self.lines.push((label.into(), text));
    }

    /// Sends a request, and returns the answer without writing it down.
    pub(crate) fn call<'a, R: Message<'a>>(&mut self, version: i16, request: &R) -> Answer {
        self.send(&frame(version, request));
        self.receive(R::SCHEMA.api_key, version)
    }

    /// Sends a frame on this connection, which is opened if necessary.
    pub(crate) fn send(&mut self, frame: &[u8]) {
        let address = &self.cluster.addresses[self.current.1];
        let connection = self.connections.entry(self.current).or_insert_with(|| {
            let stream = TcpStream::connect(address).expect("the broker is there");
            stream.set_nodelay(true).expect("is possible");
            Connection { stream, markers: 0 }
        });
        // If the broker has closed the connection, reading will show it.
        let _ = connection.stream.write_all(frame);
    }

    /// Waits for the answer to the oldest request on this connection that has none.
    pub(crate) fn receive(&mut self, api_key: ApiKey, version: i16) -> Answer {
        let Some(connection) = self.connections.get_mut(&self.current) else {
            return Answer::Closed;
        };
        // While clients log in, they may send nothing else.
        let logs_in = self.current.1 == 2;
        match connection.receive(self.cluster.patience, !logs_in) {
            Ok(frame) => Answer::new(api_key, version, &frame),
            Err(Answer::None) => Answer::None,
            Err(answer) => {
                self.connections.remove(&self.current);
                answer
            }
        }
    }
}

struct Connection {
    stream: TcpStream,
    /// The number of markers whose answers have not come yet.
    markers: usize,
}

impl Connection {
    /// Reads the next response. If it does not come soon and `with_marker` is `true`, sends another request to find
    /// out whether the broker has left this one out.
    fn receive(&mut self, patience: Duration, with_marker: bool) -> Result<Vec<u8>, Answer> {
        let mut is_marked = !with_marker;
        loop {
            let wait = if is_marked { patience } else { Duration::from_millis(50) };
            match read(&mut self.stream, wait) {
                Ok(frame) if frame.starts_with(&MARKER.to_be_bytes()) => {
                    self.markers -= 1;
                    // The broker answers in order, so it has left out the request before the last marker.
                    if is_marked && self.markers == 0 {
                        return Err(Answer::None);
                    }
                }
                Err(Answer::Silence) if !is_marked => {
                    let marker = frame_with_id(0, MARKER, &ApiVersionsRequest::default());
                    let _ = self.stream.write_all(&marker);
                    (self.markers, is_marked) = (self.markers + 1, true);
                }
                result => return result,
            }
        }
    }
}

/// Reads a frame without its size. Returns [`Answer::Silence`] if it does not begin in time.
fn read(stream: &mut TcpStream, patience: Duration) -> Result<Vec<u8>, Answer> {
    stream.set_read_timeout(Some(patience)).expect("is possible");
    match stream.peek(&mut [0]) {
        Ok(_) => {}
        Err(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => {
            return Err(Answer::Silence);
        }
        Err(_) => return Err(Answer::Closed),
    }
    stream.set_read_timeout(None).expect("is possible");
    let mut size = [0; 4];
    stream.read_exact(&mut size).map_err(|_| Answer::Closed)?;
    let size = u32::from_be_bytes(size);
    assert!(size < 10_000_000, "a response of {size} bytes");
    let mut frame = vec![0; size as usize];
    stream.read_exact(&mut frame).map_err(|_| Answer::Closed)?;
    Ok(frame)
}

/// Returns the frame of a request. If the message does not have this version, only the header has it, and the
/// body is in the nearest version.
pub(crate) fn frame<'a>(version: i16, request: &impl Message<'a>) -> Vec<u8> {
    frame_with_id(version, ID, request)
}

fn frame_with_id<'a, R: Message<'a>>(version: i16, id: i32, request: &R) -> Vec<u8> {
    let versions = R::SCHEMA.versions;
    let nearest = version.clamp(versions.first.into(), versions.last.into());
    let header = RequestHeader::of(&R::SCHEMA, nearest, id, Some("probes"));
    let mut buffer = vec![0; 1 << 21];
    let len = encode_request(&header, request, &mut buffer).expect("fits").len();
    buffer.truncate(len);
    buffer[6..8].copy_from_slice(&version.to_be_bytes());
    buffer
}

/// Names for ids that differ in each run.
pub(crate) struct Names {
    time: i64,
    ids: HashMap<String, String>,
}

impl Names {
    /// Returns a name for an id, such as `member-1`, which is the same each time. Returns `None` for
    /// ids that mean "none".
    pub(crate) fn id(&mut self, kind: &str, id: String) -> Option<String> {
        if ["", "-1", &Uuid::default().to_string()].contains(&&*id) {
            return None;
        }
        let count = self.ids.values().filter(|name| name.starts_with(kind)).count();
        let name = self.ids.entry(id).or_insert_with(|| format!("{kind}-{}", count + 1));
        Some(name.clone())
    }

    /// Returns a number. If it can only be a time, returns how it relates to the time of the records.
    pub(crate) fn number(&self, value: i64) -> String {
        match value - self.time {
            after @ 0..10_000 => format!("time+{after}"),
            10_000..20_000_000 => "now".into(),
            _ => value.to_string(),
        }
    }

    /// Returns the name that a topic or group has in the answers.
    pub(crate) fn text(&self, text: String) -> String {
        self.ids.get(&text).cloned().unwrap_or(text)
    }
}
