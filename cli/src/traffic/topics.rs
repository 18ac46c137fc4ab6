//! The names of topics by their ids. In new versions, some messages contain only ids.

use super::{Packets, Ports, Traffic};
use base64ct::{Base64UrlUnpadded, Encoding as _};
use kafka_codec::Uuid;
use std::borrow::Cow;
use std::collections::HashMap;
use std::fmt;
use std::io::Read;

/// The number of topics whose names are remembered.
const MAX_TOPICS: usize = 100_000;

/// The names that a capture has told.
#[derive(Debug, Default)]
pub(super) struct Topics {
    names: HashMap<[u8; 16], Box<str>>,
    /// A second reader of the capture, until it has read all of it.
    scout: Option<Box<Scout>>,
}

impl Topics {
    /// Lets [`look_up`](Self::look_up) search `capture`.
    pub(super) fn look_ahead(&mut self, capture: Box<dyn Read>, ports: Ports) {
        let (packets, traffic) = (Packets::new(), Traffic::new(ports));
        self.scout = Some(Box::new(Scout { capture, packets, traffic }));
    }

    pub(super) fn learn(&mut self, id: Uuid, name: &str) {
        if self.names.len() < MAX_TOPICS && !self.has(id) {
            self.names.insert(id.0, name.into());
        }
    }

    /// Returns `true` if the name of the topic is known.
    pub(super) fn has(&self, id: Uuid) -> bool {
        self.names.contains_key(&id.0)
    }

    /// Returns the name of a topic, or its id if the name is unknown.
    pub(super) fn label(&self, id: Uuid) -> Cow<'_, str> {
        self.names.get(&id.0).map_or_else(|| in_base64(id).into(), |name| (&**name).into())
    }

    /// Reads ahead until the name of a topic is known, or the capture ends. Returns `true` if it had to read.
    ///
    /// Each search continues where the last one has ended, so all of them together read the capture at most once.
    pub(super) fn look_up(&mut self, id: Uuid) -> bool {
        let mut has_read = false;
        while self.scout.is_some()
            && !self.has(id)
            && let Some(mut scout) = self.scout.take()
        {
            has_read = true;
            let goes_on = scout.advance();
            if !goes_on {
                scout.traffic.finish_connections(&mut |_| {});
            }
            for (id, name) in scout.traffic.state.topics.names.drain() {
                self.learn(Uuid(id), &name);
            }
            self.scout = goes_on.then_some(scout);
        }
        has_read
    }
}

/// Returns an id in the form in which Kafka's tools print it.
pub(super) fn in_base64(id: Uuid) -> String {
    Base64UrlUnpadded::encode_string(&id.0)
}

/// Reads a capture only for the names of its topics.
struct Scout {
    capture: Box<dyn Read>,
    packets: Packets,
    traffic: Traffic,
}

impl Scout {
    /// Reads some packets. Returns `false` at the end of the capture or at a fault, which the first reader reports.
    fn advance(&mut self) -> bool {
        let has_more = self.packets.fill(&mut self.capture).unwrap_or(false);
        loop {
            match self.packets.next() {
                Ok(Some(packet)) => self.traffic.read(&packet, &mut |_| {}),
                end => return has_more && end.is_ok(),
            }
        }
    }
}

impl fmt::Debug for Scout {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Scout").finish_non_exhaustive()
    }
}
