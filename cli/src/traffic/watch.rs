//! Turns what connections find into events.

use super::side::Frame;
use super::{Client, Context, Direction, Event, Message, Notice, Ports, State, Time};
use kafka_codec::frame::RequestIds;
use kafka_codec::schema::MessageSchema;

/// Passes on what connections find.
pub(super) struct Watch<'w> {
    pub(super) ports: &'w Ports,
    pub(super) state: &'w mut State,
    pub(super) each: &'w mut dyn FnMut(Event<'_>),
}

impl Watch<'_> {
    /// Passes on a message. `context` is that of the request that it answers. Returns the context of a request.
    pub(super) fn message(
        &mut self,
        client: &mut Client,
        seen: &Seen<'_>,
        context: Option<&Context>,
    ) -> Option<Box<Context>> {
        self.number(client);
        let State { topics, unsure, gist, .. } = &mut *self.state;
        gist.read(seen.schema, seen.version, seen.body, seen.frame.missing(), topics);
        if gist.topic_ids.iter().filter(|id| topics.look_up(**id)).count() > 0 {
            gist.read(seen.schema, seen.version, seen.body, seen.frame.missing(), topics);
        }
        let unknown = Context::default();
        let context = context.unwrap_or(&unknown);
        gist.add(context);
        unsure.answer(context, gist);
        unsure.compare(gist);
        (self.each)(Event::Message(Message {
            time: seen.time,
            client,
            direction: seen.direction,
            ids: seen.ids,
            schema: seen.schema,
            version: seen.version,
            size: seen.frame.len,
            frame: seen.frame.bytes,
            body: seen.body,
            missing: seen.frame.missing(),
            latency: seen.latency,
            is_answered: seen.is_answered,
            gist,
            topics,
        }));
        gist.context()
    }

    /// Passes on a notice. Connections to ports that the user has not given are only counted if they are foreign.
    pub(super) fn notice(&mut self, time: Time, client: &mut Client, notice: Notice) {
        let totals = &mut self.state.totals;
        let has_ports = !self.ports.0.is_empty();
        let count = match notice {
            Notice::Tls => Some(&mut totals.tls),
            Notice::Foreign | Notice::Unrecognized => Some(&mut totals.foreign),
            Notice::Unasked { .. } if !has_ports => Some(&mut totals.foreign),
            _ => None,
        };
        let is_shown = has_ports || count.is_none();
        if let Some(count) = count {
            *count += 1;
        }
        if is_shown {
            self.number(client);
            (self.each)(Event::Notice(time, client, notice));
        }
    }

    fn number(&mut self, client: &mut Client) {
        if client.connection == 0 {
            self.state.shown += 1;
            client.connection = self.state.shown;
        }
    }

    /// Notes that a request will get no response.
    pub(super) fn give_up(&mut self, request: &Context) {
        self.state.unsure.add(request);
    }

    /// Counts bytes that the capture lacks.
    pub(super) fn count_lost(&mut self, len: usize) {
        self.state.totals.lost += len as u64;
    }
}

/// A message without its gist.
pub(super) struct Seen<'a> {
    pub(super) time: Time,
    pub(super) direction: Direction,
    pub(super) ids: Option<RequestIds>,
    pub(super) schema: Option<&'static MessageSchema>,
    pub(super) version: i16,
    pub(super) frame: Frame<'a>,
    pub(super) body: &'a [u8],
    pub(super) latency: Option<i64>,
    pub(super) is_answered: bool,
}
