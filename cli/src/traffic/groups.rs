//! The history of consumer groups: who joined and left, why, and what the group did then.

mod group;

use super::lines::printable;
use super::order::Order;
use super::{Client, Direction, Event, Gist, Notice, Time};
use group::Group;
use kafka_codec::ApiKey;
use std::collections::{BTreeMap, HashMap, HashSet};
use std::fmt;

/// The number of groups that are remembered.
const MAX_GROUPS: usize = 1_000;

/// Collects what happened to consumer groups, and prints it: a few lines for each group that rebalanced.
#[derive(Clone, Debug, Default)]
pub struct Groups {
    /// The last steps, which wait for earlier ones. Causes can only be found in the order of time.
    steps: Order<Step>,
    /// The times of the last request and the last response in each open connection that members use, by its number.
    seen: HashMap<u32, [Time; 2]>,
    history: History,
}

/// Something that happened in a connection that members use.
#[derive(Clone, Debug)]
enum Step {
    Message(Box<Message>),
    /// The capture lacks messages, or they cannot be read.
    Missing {
        connection: u32,
        direction: Direction,
    },
    Closed {
        time: Time,
        connection: u32,
        by_client: bool,
    },
}

/// A message to or from a member of a group.
#[derive(Clone, Debug)]
struct Message {
    time: Time,
    client: Client,
    direction: Direction,
    api: ApiKey,
    version: i16,
    gist: Gist,
    /// `true` to print the group.
    is_chosen: bool,
}

impl Groups {
    /// Adds what an event says about a group.
    ///
    /// To print only some groups, pass `false` for events that are not about them. They are needed too: a member that
    /// seems to be silent may have sent other requests.
    pub fn add(&mut self, event: &Event<'_>, is_chosen: bool) {
        match *event {
            // The member may have sent a heartbeat, or have left.
            Event::Message(super::Message {
                time,
                client,
                direction,
                ids: Some(ids),
                schema: None,
                ..
            }) if is_for_members(ids.api_key) => {
                self.steps.push(time, Step::Missing { connection: client.connection, direction });
            }
            Event::Message(message) => {
                let Some(ids) = message.ids.filter(|ids| is_for_members(ids.api_key)) else {
                    return;
                };
                if message.gist.group.is_empty() {
                    return;
                }
                let seen = self.seen.entry(message.client.connection);
                seen.or_insert([message.time; 2])[message.direction as usize] = message.time;
                let mut gist = message.gist.clone();
                // Partitions can be missing.
                gist.is_assignment &= message.missing == 0;
                let step = Step::Message(Box::new(Message {
                    time: message.time,
                    client: message.client.clone(),
                    direction: message.direction,
                    api: ids.api_key,
                    version: message.version,
                    gist,
                    is_chosen,
                }));
                self.steps.push(message.time, step);
            }
            Event::Notice(_, &Client { connection, .. }, Notice::Passed { direction, .. }) => {
                if let Some(last) = self.seen.get(&connection) {
                    let step = Step::Missing { connection, direction };
                    self.steps.push(last[direction as usize], step);
                }
            }
            Event::Notice(time, &Client { connection, .. }, Notice::Closed { by_client, .. }) => {
                if self.seen.remove(&connection).is_some() {
                    self.steps.push(time, Step::Closed { time, connection, by_client });
                }
            }
            Event::Notice(..) => {}
        }
        while let Some(step) = self.steps.next() {
            self.history.add(step);
        }
    }
}

/// Returns `true` if members of groups use an API.
const fn is_for_members(api: ApiKey) -> bool {
    matches!(
        api,
        ApiKey::JOIN_GROUP
            | ApiKey::SYNC_GROUP
            | ApiKey::HEARTBEAT
            | ApiKey::LEAVE_GROUP
            | ApiKey::OFFSET_COMMIT
            | ApiKey::CONSUMER_GROUP_HEARTBEAT
    )
}

/// The history of all groups.
#[derive(Clone, Debug, Default)]
struct History {
    groups: BTreeMap<String, Group>,
    /// The groups to print.
    chosen: HashSet<String>,
    /// The group of each connection that members use, by its number. `None` if the connection is closed.
    connections: HashMap<u32, Option<String>>,
}

impl History {
    /// Adds a step. The steps before it have been added.
    fn add(&mut self, step: Step) {
        match step {
            Step::Message(message) => self.message(&message),
            Step::Missing { connection, direction } => {
                let name = self.connections.get(&connection).and_then(Option::as_ref);
                if let Some(group) = name.and_then(|name| self.groups.get_mut(name)) {
                    group.miss(connection, direction);
                }
            }
            Step::Closed { time, connection, by_client } => {
                let name = self.connections.insert(connection, None).flatten();
                if let Some(group) = name.and_then(|name| self.groups.get_mut(&name)) {
                    group.close(time, connection, by_client);
                }
            }
        }
    }

    fn message(&mut self, message: &Message) {
        let name = &message.gist.group;
        let group = self.connections.entry(message.client.connection);
        if group.or_insert_with(|| Some(name.clone())).is_none() {
            // The client does not read this response any more.
            return;
        }
        if self.groups.len() < MAX_GROUPS || self.groups.contains_key(name) {
            if message.is_chosen {
                self.chosen.insert(name.clone());
            }
            self.groups.entry(name.clone()).or_default().add(message);
        }
    }
}

impl fmt::Display for Groups {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { mut steps, mut history, .. } = self.clone();
        while let Some(step) = steps.rest() {
            history.add(step);
        }
        let is_shown =
            |(name, group): &(&String, &Group)| history.chosen.contains(*name) && !group.is_quiet();
        for (index, (name, group)) in history.groups.iter().filter(is_shown).enumerate() {
            let line = if index > 0 { "\n" } else { "" };
            write!(f, "{line}Group {}\n{group}", printable(name))?;
        }
        Ok(())
    }
}
