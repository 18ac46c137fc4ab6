//! The summary of a capture: its APIs, its clients, and the errors of each client.

use super::clients::{Clients, name_of};
use super::signs::Signs;
use super::waiting::Waiting;
use super::{Direction, Duration, Event, Message, Notice, Size, Time, Totals};
use kafka_codec::{ApiKey, ErrorCode};
use std::collections::{BTreeMap, HashMap};
use std::fmt;

/// Counts messages, and prints tables of them: for each API the number of requests, the bytes in both directions and the
/// latency, and for each client its topics and the errors that brokers have sent to it.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    apis: BTreeMap<Option<ApiKey>, Api>,
    clients: Clients,
    signs: Signs,
    /// The number of errors that are usual steps.
    steps: BTreeMap<(Option<ApiKey>, ErrorCode), u64>,
    /// The number of requests that get no response.
    unanswered: u64,
    waiting: Waiting,
    /// The number of requests that waited in each connection when it was closed.
    closed: HashMap<u32, usize>,
    /// The times of the first and the last message.
    times: Option<(Time, Time)>,
    /// `true` for the number of each connection with messages.
    connections: Vec<bool>,
    /// The maximum width of the table of clients.
    width: Option<usize>,
}

#[derive(Clone, Debug, Default)]
struct Api {
    requests: u64,
    bytes: u64,
    latencies: Latencies,
    /// The time of the response with the longest latency, and the number of its connection.
    slowest: (Time, u32),
}

impl Summary {
    /// Returns the summary of no messages. Its table of clients will have at most `width` characters in a line.
    pub fn new(width: Option<usize>) -> Self {
        Self { width, ..Self::default() }
    }

    /// Returns `true` if there were no messages.
    pub fn is_empty(&self) -> bool {
        self.times.is_none()
    }

    /// Counts an event.
    pub fn add(&mut self, event: &Event<'_>) {
        self.signs.add(event);
        let message = match event {
            Event::Message(message) => message,
            Event::Notice(_, client, notice) => {
                let unanswered = match notice {
                    Notice::Closed { unanswered, .. } => *unanswered,
                    Notice::TlsExpected => self.waiting.in_connection(client.connection),
                    _ => 0,
                };
                if unanswered > 0 {
                    self.closed.insert(client.connection, unanswered);
                }
                return;
            }
        };
        match message.direction {
            Direction::Request => self.waiting.add(message),
            Direction::Response => drop(self.waiting.remove(message)),
        }
        let connection = message.client.connection as usize;
        if connection >= self.connections.len() {
            self.connections.resize(connection + 1, false);
        }
        self.connections[connection] = true;
        let times = self.times.get_or_insert((message.time, message.time));
        times.1 = times.1.max(message.time);
        let key = message.ids.map(|ids| ids.api_key);
        self.apis.entry(key).or_default().add(message);
        self.unanswered += u64::from(!message.is_answered);
        self.clients.add(message);
        for fault in message.gist.errors.iter().filter(|fault| fault.is_step) {
            *self.steps.entry((key, fault.code)).or_default() += 1;
        }
    }
}

impl Api {
    fn add(&mut self, message: &Message<'_>) {
        self.requests += u64::from(message.direction == Direction::Request);
        self.bytes += message.size as u64;
        if let Some(latency) = message.latency {
            let latency = latency as u64;
            if latency >= self.latencies.longest {
                self.slowest = (message.time, message.client.connection);
            }
            self.latencies.add(latency);
        }
    }
}

impl fmt::Display for Summary {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some((first, last)) = self.times else { return writeln!(f, "No messages of Kafka.") };
        let requests: u64 = self.apis.values().map(|api| api.requests).sum();
        let responses: u64 = self.apis.values().map(|api| api.latencies.total).sum();
        let connections = self.connections.iter().filter(|is_seen| **is_seen).count();
        writeln!(f, "Requests: {requests}, responses: {responses}, connections: {connections},")?;
        writeln!(f, "from {first} to {last}")?;
        // Some are still answered, and the capture can lack other responses.
        let closed = self.closed.iter().map(|(connection, unanswered)| {
            self.waiting.in_connection(*connection).min(*unanswered) as u64
        });
        let closed = closed.sum();
        for (count, requests) in [
            (self.unanswered, "Requests with acks 0, which get no response"),
            (closed, "Requests whose connection was closed before the response"),
            (self.waiting.len() as u64 - closed, "Requests whose response is not in the capture"),
        ] {
            if count > 0 {
                writeln!(f, "{requests}: {count}")?;
            }
        }
        self.apis(f)?;
        writeln!(f)?;
        self.clients.table(self.width, f)?;
        self.clients.errors(f)?;
        write!(f, "{}", self.signs)?;
        if !self.steps.is_empty() {
            writeln!(f, "\nUsual answers that are no errors, with their number")?;
        }
        for ((key, code), count) in &self.steps {
            writeln!(f, "{count:>6} {} {}", name_of(*key), code.name())?;
        }
        Ok(())
    }
}

impl Summary {
    /// Prints the table of APIs.
    fn apis(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.apis.keys().map(|key| name_of(*key).len()).max().unwrap_or(0);
        writeln!(f, "\n{:width$} requests bytes median  99 % longest, at", "")?;
        let mut apis: Vec<_> = self.apis.iter().collect();
        apis.sort_by_key(|(_, api)| std::cmp::Reverse(api.requests));
        for (key, api) in apis {
            write!(f, "{:width$} {:>8} {:>#5}", name_of(*key), api.requests, Size(api.bytes))?;
            let latency = |share| api.latencies.percentile(share).map(Duration);
            if let (Some(median), Some(most), Some(longest)) =
                (latency(50), latency(99), latency(100))
            {
                let (time, connection) = api.slowest;
                write!(
                    f,
                    " {median:>#6} {most:>#5} {longest:>#7}, {} #{connection}",
                    time.of_day()
                )?;
            }
            writeln!(f)?;
        }
        Ok(())
    }
}

/// Prints a sentence for each number that is not 0.
impl fmt::Display for Totals {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { tls, foreign, lost, cut, unknown_links } = *self;
        if lost > 0 {
            writeln!(f, "The capture lacks {} of these connections.", Size(lost))?;
        }
        if cut > 0 {
            writeln!(
                f,
                "Packets of which only the start was captured: {cut}. `tcpdump -s 0` keeps all, unless a mirror truncates them."
            )?;
        }
        if tls > 0 {
            writeln!(
                f,
                "Connections that are encrypted with TLS, so that they cannot be read: {tls}."
            )?;
        }
        if foreign > 0 {
            writeln!(
                f,
                "Connections with other protocols, or without a complete message: {foreign}."
            )?;
        }
        if unknown_links > 0 {
            writeln!(f, "Packets from interfaces of an unknown kind: {unknown_links}.")?;
        }
        Ok(())
    }
}

/// The number of ranges into which each power of two is divided.
const RANGES: u64 = 16;

/// Latencies in microseconds, counted in ranges that are at most 6 % wide.
#[derive(Clone, Debug, Default)]
struct Latencies {
    counts: Vec<u64>,
    total: u64,
    longest: u64,
}

impl Latencies {
    fn add(&mut self, nanos: u64) {
        let index = range_of(nanos / 1_000);
        if index >= self.counts.len() {
            self.counts.resize(index + 1, 0);
        }
        self.counts[index] += 1;
        self.total += 1;
        self.longest = self.longest.max(nanos);
    }

    /// Returns the latency in nanoseconds that `share` percent do not exceed.
    fn percentile(&self, share: u64) -> Option<u64> {
        let rank = (self.total * share).div_ceil(100).max(1);
        let mut seen = 0;
        let index = self.counts.iter().position(|count| {
            seen += count;
            seen >= rank
        })?;
        Some(((start_of(index + 1) - 1) * 1_000).min(self.longest))
    }
}

/// Returns the index of the range that contains `micros`.
fn range_of(micros: u64) -> usize {
    let power = micros.max(RANGES).ilog2() - RANGES.ilog2();
    (u64::from(power) * RANGES + (micros >> power)) as usize
}

/// Returns the smallest number of a range.
fn start_of(index: usize) -> u64 {
    let index = index as u64;
    match (index / RANGES).checked_sub(1) {
        Some(power) => (index % RANGES + RANGES) << power,
        None => index,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ranges_are_narrow_and_without_gaps() {
        for index in 0..500 {
            let (start, end) = (start_of(index), start_of(index + 1));
            assert_eq!((range_of(start), range_of(end - 1)), (index, index));
            assert!((end - start - 1) * RANGES <= start);
        }
    }

    #[test]
    fn percentiles_are_close() {
        let mut latencies = Latencies::default();
        assert_eq!(latencies.percentile(50), None);
        (1..=1_000).for_each(|millis| latencies.add(millis * 1_000_000));
        let median = latencies.percentile(50).unwrap();
        assert!((500_000_000..=530_000_000).contains(&median), "{median}");
        assert_eq!(latencies.percentile(100), Some(1_000_000_000));
    }
}
