//! The history of one consumer group.

use super::Message;
use crate::traffic::lines::printable;
use crate::traffic::{Direction, Duration, Gist, Time};
use kafka_codec::{ApiKey, ErrorCode};
use std::collections::{HashMap, VecDeque};
use std::fmt;

/// The number of lines that are remembered.
const MAX_LINES: usize = 100;

/// A consumer group, with its members and its history.
#[derive(Clone, Debug, Default)]
pub(super) struct Group {
    lines: VecDeque<(Time, String)>,
    /// The number of lines that were removed since there were too many.
    removed: usize,
    /// The members by their names if they are static, and otherwise by their ids.
    members: HashMap<String, Member>,
    /// The last generation, or the last epoch in the protocol of KIP-848.
    generation: i32,
    /// The timeouts of the last member that joined.
    timeouts: Timeouts,
    /// The events since the last generation began that make another one necessary.
    causes: Vec<String>,
}

/// A member, as its client's requests show it.
#[derive(Clone, Debug)]
struct Member {
    /// The id of its client, and the number of the connection.
    name: String,
    /// The time of its last request to the coordinator.
    seen: Time,
    /// The number of the connection of that request.
    connection: u32,
    /// `true` if the connection was closed after that request.
    is_gone: bool,
    /// `true` if requests after that one are missing, or cannot be read.
    is_unsure: bool,
    timeouts: Timeouts,
    /// `true` if the coordinator has told it to join again, or may have done so.
    is_called: bool,
}

#[derive(Clone, Copy, Debug)]
struct Timeouts {
    /// The time in nanoseconds after which the coordinator removes a silent member.
    session: i64,
    /// The time in milliseconds that a consumer may take to process records, if it is known.
    poll: Option<i32>,
}

impl Default for Timeouts {
    /// Returns the session timeout that Java's consumers have by default.
    fn default() -> Self {
        Self { session: 45_000_000_000, poll: None }
    }
}

impl Group {
    fn say(&mut self, time: Time, line: String) {
        if self.lines.len() == MAX_LINES {
            self.lines.pop_front();
            self.removed += 1;
        }
        self.lines.push_back((time, line));
    }

    fn add_cause(&mut self, cause: String) {
        if self.causes.len() < MAX_LINES {
            self.causes.push(cause);
        }
    }

    /// Adds what a message says about the group.
    pub(super) fn add(&mut self, message: &Message) {
        match message.direction {
            Direction::Request => self.request(message.api, message),
            Direction::Response => self.response(message.api, message),
        }
    }

    /// Returns `true` if nothing has happened.
    pub(super) fn is_quiet(&self) -> bool {
        self.lines.is_empty()
    }

    fn request(&mut self, api: ApiKey, message: &Message) {
        let Gist { member, instance, generation, .. } = &message.gist;
        if let Some(member) = self.members.get_mut(message.gist.member()) {
            (member.seen, member.connection) = (message.time, message.client.connection);
            (member.is_gone, member.is_unsure) = (false, false);
        }
        match (api, generation) {
            // New members first ask for an id, since version 4, and join when they have it.
            (ApiKey::JOIN_GROUP, _)
                if message.version >= 4 && member.is_empty() && instance.is_empty() => {}
            (ApiKey::JOIN_GROUP, _) | (ApiKey::CONSUMER_GROUP_HEARTBEAT, Some(0)) => {
                self.join(message)
            }
            (ApiKey::LEAVE_GROUP, _) | (ApiKey::CONSUMER_GROUP_HEARTBEAT, Some(..=-1)) => {
                // Administrators can remove several members at once.
                let ids = instance.split(' ').chain(member.split(' '));
                let left = ids.filter_map(|id| self.members.remove(id));
                let mut left: Vec<_> =
                    left.map(|member| (member.name, member.timeouts.poll)).collect();
                if left.is_empty() {
                    left.push((name(message), None));
                }
                for (name, poll) in left {
                    let reason = match (message.gist.reason.as_str(), poll) {
                        // The text of Java's consumers does not name the setting.
                        ("consumer poll timeout has expired.", Some(millis)) => {
                            format!(": no poll within max.poll.interval.ms={millis}")
                        }
                        _ => reason(message),
                    };
                    self.say(message.time, format!("{name} leaves{reason}"));
                    self.add_cause(format!("{name} has left"));
                }
            }
            // The capture may lack the requests with which the member has joined.
            (_, Some(generation)) if !member.is_empty() => {
                let new = Member { is_called: true, ..self.member(message, name(message)) };
                self.members.entry(message.gist.member().to_owned()).or_insert(new);
                self.generation = self.generation.max(*generation);
            }
            _ => {}
        }
    }

    fn join(&mut self, message: &Message) {
        let (gist, time, name) = (&message.gist, message.time, name(message));
        let session = gist.session_timeout.map(|millis| i64::from(millis) * 1_000_000);
        self.timeouts = Timeouts {
            session: session.unwrap_or(Timeouts::default().session),
            poll: gist.rebalance_timeout,
        };
        let member = self.member(message, name.clone());
        let known = match gist.member() {
            "" => None,
            id => self.members.insert(id.to_owned(), member),
        };
        match known {
            // The reason of Java's consumers if the coordinator has called them.
            _ if gist.reason == "group is already rebalancing" => {}
            None => {
                let address = message.client.address.ip();
                self.say(time, format!("{name} at {address} joins{}", reason(message)));
                self.add_cause(format!("{name} has joined"));
            }
            Some(Member { is_called: false, .. }) => {
                self.say(time, format!("{name} joins again{}", reason(message)));
                self.add_cause(format!("{name} has joined again"));
            }
            Some(_) => {}
        }
    }

    /// Returns a member that sends or receives its first message.
    fn member(&self, message: &Message, name: String) -> Member {
        Member {
            name,
            seen: message.time,
            connection: message.client.connection,
            is_gone: false,
            is_unsure: false,
            timeouts: self.timeouts,
            is_called: false,
        }
    }

    /// Notes that the capture lacks messages in a connection.
    pub(super) fn miss(&mut self, connection: u32, direction: Direction) {
        for member in self.members.values_mut().filter(|member| member.connection == connection) {
            match direction {
                Direction::Request => member.is_unsure = true,
                Direction::Response => member.is_called = true,
            }
        }
    }

    /// Notes that a connection was closed. Members that have left before are not there any more.
    pub(super) fn close(&mut self, time: Time, connection: u32, by_client: bool) {
        let mut closed = Vec::new();
        for member in self.members.values_mut().filter(|member| member.connection == connection) {
            member.is_gone = true;
            closed.push((member.name.clone(), member.is_unsure));
        }
        for (name, is_unsure) in closed {
            let line = match by_client {
                true if is_unsure => format!("{name} closes its connection"),
                true => format!("{name} closes its connection without leaving the group"),
                false => format!("{name} is disconnected by the broker"),
            };
            self.say(time, line);
        }
    }

    fn response(&mut self, api: ApiKey, message: &Message) {
        let (gist, time, name) = (&message.gist, message.time, self.name(message));
        for fault in &gist.errors {
            let error = fault.code.name();
            match fault.code {
                // An answer to each new member.
                ErrorCode::MemberIdRequired => {}
                ErrorCode::RebalanceInProgress => {
                    self.end_sessions(time);
                    self.say(time, format!("{name} has to join again ({error})"));
                    if let Some(member) = self.members.get_mut(gist.member()) {
                        member.is_called = true;
                    }
                }
                ErrorCode::UnknownMemberId | ErrorCode::FencedMemberEpoch => {
                    self.members.remove(gist.member());
                    self.end_sessions(time);
                    let what = match api {
                        ApiKey::OFFSET_COMMIT => "cannot commit, as it is no longer a member",
                        _ => "is no longer a member",
                    };
                    self.say(time, format!("{name} {what} ({error})"));
                }
                _ => self.say(time, format!("{name} gets the error {error}")),
            }
        }
        if api == ApiKey::JOIN_GROUP && gist.errors.is_empty() && !gist.member().is_empty() {
            // Before version 4, members join without an id.
            let member = self.member(message, name.clone());
            self.members.entry(gist.member().to_owned()).or_insert(member);
        }
        match (api, gist.generation) {
            (ApiKey::JOIN_GROUP, Some(generation)) if generation > self.generation => {
                self.end_sessions(time);
                if generation > self.generation + 1 {
                    // They can be those of a generation that the capture lacks.
                    self.causes.clear();
                }
                self.generation = generation;
                let causes = self.causes();
                self.say(time, format!("generation {generation} begins{causes}"));
            }
            (ApiKey::CONSUMER_GROUP_HEARTBEAT, Some(epoch)) if epoch > self.generation => {
                self.end_sessions(time);
                self.generation = epoch;
                let causes = self.causes();
                self.say(time, format!("epoch {epoch} begins{causes}"));
            }
            _ => {}
        }
        if gist.is_assignment && gist.errors.is_empty() {
            self.say(time, format!("{name} gets{}", gist.partitions()));
        }
    }

    /// Returns the causes of the generation that begins, as far as they are known.
    fn causes(&mut self) -> String {
        let causes = std::mem::take(&mut self.causes);
        match &causes[..] {
            [] => String::new(),
            [first] => format!(", since {first}"),
            [first, second] => format!(", since {first} and {second}"),
            [first, others @ ..] => format!(", since {first}, and {} other changes", others.len()),
        }
    }

    /// Returns the name under which a member has joined. Some clients use several connections.
    fn name(&self, message: &Message) -> String {
        match self.members.get(message.gist.member()) {
            Some(member) => member.name.clone(),
            None => name(message),
        }
    }

    /// Reports members that were silent for so long that the coordinator has removed them.
    fn end_sessions(&mut self, now: Time) {
        let is_over = |member: &Member| now.since(member.seen) > member.timeouts.session;
        let ended: Vec<_> = self.members.extract_if(|_, member| is_over(member)).collect();
        for (_, Member { name, seen, is_gone, is_unsure, .. }) in ended {
            let why = match (is_gone, is_unsure) {
                (true, false) => "has not come back".to_owned(),
                (false, false) => {
                    format!("is connected, but silent for {}", Duration(now.since(seen) as u64))
                }
                (_, true) => {
                    self.say(now, format!("{name} is silent, or the capture lacks its requests, or they cannot be read"));
                    continue;
                }
            };
            self.say(now, format!("{name} {why}: its session has ended"));
            self.add_cause(format!("the session of {name} has ended"));
        }
    }
}

/// Returns the reason that a member gives, after a colon.
fn reason(message: &Message) -> String {
    match message.gist.reason.as_str() {
        "" => String::new(),
        // Java's consumers send this whenever they join.
        reason if reason.starts_with("need to re-join with the given member-id") => String::new(),
        reason => format!(": {reason}"),
    }
}

/// Returns the client id and the number of the connection.
fn name(message: &Message) -> String {
    let client = &message.client;
    format!("{}#{}", client.name(), client.connection)
}

impl fmt::Display for Group {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.removed > 0 {
            writeln!(f, "({} earlier events)", self.removed)?;
        }
        for (time, line) in &self.lines {
            // Clients have chosen parts of the text.
            writeln!(f, "{} {}", time.of_day(), printable(line))?;
        }
        Ok(())
    }
}
