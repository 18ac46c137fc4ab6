//! The parts of Kafka's traffic that were found, but could not be read.

use super::{Direction, Event, Message, Notice, Size, search};
use kafka_codec::frame::RequestIds;
use kafka_codec::{ApiKey, api};
use std::collections::BTreeMap;
use std::fmt;

/// The number of lines for single APIs and versions.
const MAX_KINDS: usize = 100;

/// Counts the messages that could not be decoded completely, and the bytes that were skipped. Prints them with the reasons,
/// or nothing if there are none.
///
/// Pass it all events, before any filter: a filter cannot tell which topic or group such a message is about.
#[derive(Clone, Debug, Default)]
pub struct Undecoded {
    /// The number of messages.
    messages: u64,
    /// The numbers of requests and responses, by reason, API and version.
    kinds: BTreeMap<(Reason, ApiKey, i16), [u64; 2]>,
    /// The numbers of bytes of requests and responses that belong to no message.
    skipped: [u64; 2],
    /// The number of messages with a subscription, an assignment or records that could not be read.
    opaque: u64,
}

/// The reason why a message could not be decoded completely.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Reason {
    UnknownVersion,
    UnknownApi,
    Incomplete,
    Malformed,
}

impl Undecoded {
    /// Counts an event.
    pub fn add(&mut self, event: &Event<'_>) {
        match *event {
            Event::Message(message) => {
                self.opaque += u64::from(message.gist.opaque.is_some());
                let (Some(ids), Some(reason)) = (message.ids, Reason::of(&message)) else { return };
                self.messages += 1;
                let kind = (reason, ids.api_key, message.version);
                if self.kinds.len() < MAX_KINDS || self.kinds.contains_key(&kind) {
                    self.kinds.entry(kind).or_default()[message.direction as usize] += 1;
                }
            }
            Event::Notice(
                ..,
                Notice::Passed { direction, bytes } | Notice::Unfinished { direction, bytes },
            ) => self.skipped[direction as usize] += bytes,
            Event::Notice(.., Notice::Unasked { bytes, .. }) => {
                self.skipped[Direction::Response as usize] += bytes;
            }
            Event::Notice(..) => {}
        }
    }
}

impl fmt::Display for Undecoded {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let count @ 1.. = self.messages {
            writeln!(
                f,
                "Messages that could not be read: {count}. Errors in them are unknown, and filters can miss them."
            )?;
        }
        let mut others = self.messages;
        for ((reason, api, version), [requests, responses]) in &self.kinds {
            let count = requests + responses;
            others -= count;
            let reason = match reason {
                Reason::UnknownVersion => "unknown version, newer than this program",
                Reason::UnknownApi => "unknown API, newer than this program",
                Reason::Incomplete => "incomplete",
                Reason::Malformed => "malformed",
            };
            writeln!(
                f,
                "{count:>6} {api} v{version} (requests: {requests}, responses: {responses}): {reason}"
            )?;
        }
        if others > 0 {
            writeln!(f, "{others:>6} of other APIs and versions")?;
        }
        if let count @ 1.. = self.opaque {
            writeln!(
                f,
                "Messages with a subscription, an assignment or records that could not be read: {count}. These are malformed, \
                 or of a group that has no consumers, as in Kafka Connect."
            )?;
        }
        let sides = [("Requests", ""), ("Responses", " or their requests")];
        for ((messages, also), bytes) in sides.into_iter().zip(self.skipped) {
            if bytes > 0 {
                writeln!(
                    f,
                    "{messages} that could not be read, since the capture lacks a part of them{also}: {}.",
                    Size(bytes)
                )?;
            }
        }
        Ok(())
    }
}

impl Reason {
    /// Returns the reason for a message, or `None` if all of it was decoded.
    pub(super) fn of(message: &Message<'_>) -> Option<Self> {
        match message.ids.map(|ids| RequestIds { api_version: message.version, ..ids }) {
            Some(ids) if api::find_api(ids.api_key).is_none() => Some(Self::UnknownApi),
            Some(ids) if !search::is_known(ids) => Some(Self::UnknownVersion),
            _ if message.gist.malformed.is_some() => Some(Self::Malformed),
            _ => (message.missing > 0).then_some(Self::Incomplete),
        }
    }
}
