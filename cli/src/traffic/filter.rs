//! Choosing events by what they are about.

use super::topics::in_base64;
use super::waiting::Waiting;
use super::{Direction, Event, Message};
use anyhow::{Result, bail};
use kafka_codec::schema::Role;
use kafka_codec::{ApiKey, Uuid, inspect};
use std::str::FromStr;

/// Conditions on events, such as `client=web-3,api=Produce,Fetch`.
///
/// An event has to fit each condition, which means one of its values. An empty list is no condition.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Filter {
    /// APIs, given by name or key.
    apis: Vec<ApiKey>,
    /// Client ids, addresses with or without port, or numbers of connections, as in `#7`.
    clients: Vec<String>,
    groups: Vec<String>,
    topics: Vec<Topic>,
}

/// A topic, given by name or id.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Topic {
    text: String,
    /// The id, if the text has the form of one. It can be a name all the same.
    id: Option<Uuid>,
}

impl Topic {
    fn is_in(&self, message: &Message<'_>) -> bool {
        let is_named = |name: &str| message.gist.topics().any(|topic| topic == name);
        // A topic that has been deleted and created again has the same name, but another id.
        let ids = &message.gist.topic_ids;
        let id = self.id.filter(|id| ids.is_empty() || ids.contains(id));
        is_named(&self.text) || id.is_some_and(|id| is_named(&message.topics.label(id)))
    }
}

impl FromStr for Filter {
    type Err = anyhow::Error;

    fn from_str(text: &str) -> Result<Self> {
        let (mut filter, mut name) = (Self::default(), "");
        for part in text.split(',') {
            // A part without a name is another value of the condition before it.
            let value = match part.split_once('=') {
                Some((next, value)) => {
                    name = next;
                    value
                }
                None => part,
            };
            if name.is_empty() || value.is_empty() {
                bail!("a filter has names and values, as in client=web-3,api=Produce,Fetch");
            }
            match name {
                "api" => filter.apis.push(api(value)?),
                "client" => filter.clients.push(value.to_owned()),
                "group" => filter.groups.push(value.to_owned()),
                "topic" => {
                    filter.topics.push(Topic { text: value.to_owned(), id: value.parse().ok() })
                }
                _ => bail!("there are filters for api, client, group and topic, not for {name}"),
            }
        }
        Ok(filter)
    }
}

fn api(name: &str) -> Result<ApiKey> {
    match inspect::find(name).find(|message| message.role == Role::Request) {
        Some(message) => Ok(message.api_key),
        // A capture can contain APIs that are newer than this crate.
        None => match name.parse() {
            Ok(key @ 0..) => Ok(ApiKey(key)),
            _ => bail!("{name}: no API of this name or key"),
        },
    }
}

/// Chooses the events that fit several filters.
#[derive(Clone, Debug, Default)]
pub struct Selection {
    filters: Vec<Filter>,
    /// The requests that fit.
    waiting: Waiting,
    /// The ids in the filters that a message has had, which proves that they are no names.
    seen_ids: Vec<Uuid>,
    /// The number of messages that do not fit, but might if the names of their topics were known.
    unnamed: u64,
    /// The first ids of those topics.
    unnamed_ids: Vec<Uuid>,
}

impl Selection {
    /// Returns a selection of events that fit all of `filters`.
    pub fn new(filters: Vec<Filter>) -> Self {
        Self { filters, ..Self::default() }
    }

    /// Returns `true` if the event fits. Responses also fit if their requests do, and notices if such a request waits for
    /// its response.
    pub fn fits(&mut self, event: &Event<'_>) -> bool {
        if self.filters.is_empty() {
            return true;
        }
        let fits_rest = self.filters.iter().all(|filter| filter.fits_without_topics(event));
        let message = match event {
            Event::Message(message) => message,
            Event::Notice(_, client, _) => {
                return fits_rest && self.topics().next().is_none()
                    || self.waiting.in_connection(client.connection) > 0;
            }
        };
        let fits = fits_rest && self.filters.iter().all(|filter| filter.fits_topics(message));
        let is_awaited = message.direction == Direction::Response && self.waiting.remove(message);
        if fits && message.direction == Direction::Request {
            self.waiting.add(message);
        }
        let is_new = |id: &Uuid| message.gist.topic_ids.contains(id) && !self.seen_ids.contains(id);
        let seen: Vec<_> = self.topic_ids().filter(is_new).collect();
        self.seen_ids.extend(seen);
        if fits_rest && !fits && !is_awaited {
            self.count_unnamed(message);
        }
        fits || is_awaited
    }

    /// Returns the ids of topics in the filters.
    pub fn topic_ids(&self) -> impl Iterator<Item = Uuid> {
        self.topics().filter_map(|topic| topic.id)
    }

    /// Returns a warning if messages may have been left out, since the names of their topics were unknown.
    pub fn warning(&self) -> Option<String> {
        let is_id = |topic: &Topic| topic.id.is_some_and(|id| self.seen_ids.contains(&id));
        if self.unnamed == 0 || self.topics().all(is_id) {
            return None;
        }
        let ids: Vec<_> = self.unnamed_ids.iter().copied().map(in_base64).collect();
        let (count, s) = (self.unnamed, if self.unnamed == 1 { "" } else { "s" });
        Some(format!(
            "warning: the filter has left out {count} message{s} with a topic id whose name was unknown\n\
             help: filter by id, as in topic={}. `kafka-topics.sh --describe` prints the id of a topic",
            ids.join(",")
        ))
    }

    fn topics(&self) -> impl Iterator<Item = &Topic> {
        self.filters.iter().flat_map(|filter| &filter.topics)
    }

    fn count_unnamed(&mut self, message: &Message<'_>) {
        /// The number of ids in the warning.
        const SHOWN: usize = 3;
        let Some(id) = message.gist.topic_ids.iter().find(|id| !message.topics.has(**id)) else {
            return;
        };
        self.unnamed += 1;
        if self.unnamed_ids.len() < SHOWN && !self.unnamed_ids.contains(id) {
            self.unnamed_ids.push(*id);
        }
    }
}

impl Filter {
    fn fits_topics(&self, message: &Message<'_>) -> bool {
        self.topics.is_empty() || self.topics.iter().any(|topic| topic.is_in(message))
    }

    /// Returns `true` if the event itself fits the other conditions. Notices are only about a client.
    fn fits_without_topics(&self, event: &Event<'_>) -> bool {
        let Self { apis, clients, groups, .. } = self;
        let (client, message) = match event {
            Event::Message(message) => (message.client, Some(message)),
            Event::Notice(_, client, _) => (*client, None),
        };
        let is_client = |value: &String| {
            client.id.as_ref() == Some(value)
                || *value == client.address.to_string()
                || *value == client.address.ip().to_string()
                || value.strip_prefix('#') == Some(&client.connection.to_string())
        };
        if !clients.is_empty() && !clients.iter().any(is_client) {
            return false;
        }
        let Some(message) = message else {
            return apis.is_empty() && groups.is_empty();
        };
        (apis.is_empty() || message.ids.is_some_and(|ids| apis.contains(&ids.api_key)))
            && (groups.is_empty() || groups.contains(&message.gist.group))
    }
}
