//! Takes one frame through a pipe: decodes it, and decides when its bytes may leave.

use super::editor::{Editor, max_growth};
use super::filter::Query;
use super::pipe::{Pipe, Room};
use super::policy::{Policy, Program};
use super::stop::StopReason;
use crate::frame::fixed::CORRELATION_ID;
use crate::frame::{RequestHeader, RequestIds, ResponseHeader, SIZE};
use crate::message::Message;
use crate::schema::{MessageSchema, Role};
use crate::stream::{Decoder, EventKind};

/// A frame that is passing.
pub(super) struct Transit {
    /// The ids of the frame's request.
    pub(super) ids: RequestIds,
    /// Decodes the header, and then the body. A header can be larger than the buffer too.
    decoder: Decoder,
    editor: Editor,
    /// The size with which the frame arrives.
    size: usize,
    /// The size of the header, or 0 while it passes.
    header_len: usize,
}

impl Transit {
    /// Begins the frame of `size` bytes at the start of the pipe's input, which has arrived up to its correlation id.
    /// For a response, `query` is that of its request.
    // Writes to `place`, since returning a value of this size would leave two copies of it on the stack.
    pub(super) fn begin(
        place: &mut Option<Self>,
        pipe: &mut Pipe<'_>,
        size: usize,
        ids: RequestIds,
        (schema, version): (&'static MessageSchema, i16),
        query: Query,
    ) -> Result<(), StopReason> {
        let (header, id, id_end) = match schema.role {
            Role::Request => (
                const { &RequestHeader::SCHEMA },
                RequestHeader::correlation_id,
                CORRELATION_ID.end,
            ),
            _ => (
                const { &ResponseHeader::SCHEMA },
                ResponseHeader::correlation_id,
                size_of::<i32>(),
            ),
        };
        let header_version =
            schema.header_version(version).ok_or(StopReason::UnsupportedVersion)?;
        let decoder = Decoder::new(header, header_version, size).map_err(StopReason::Malformed)?;
        let mut editor = Editor::new(schema, version, size);
        editor.filter.query = query;
        place
            .insert(Self { ids, decoder, editor, size, header_len: 0 })
            .decoder
            .start_after(id.id(), id_end);
        pipe.consume(SIZE.end + id_end);
        pipe.settle();
        Ok(())
    }

    /// Returns `false` for a Produce request with acks 0.
    pub(super) fn is_answered(&self) -> bool {
        self.editor.is_answered
    }

    /// Returns `true` if no byte of the frame has become output.
    #[cfg(feature = "embedded-io-async")]
    pub(super) fn is_held(&self) -> bool {
        self.editor.outgoing.is_held()
    }

    /// Returns the facts of a request that the filter needs for its response.
    pub(super) fn query(&self) -> Query {
        self.editor.filter.query
    }

    /// Turns as much of the pipe's input into output as it can. Returns `true` at the end of the frame.
    ///
    /// The filter relies on this rule: the last byte of a frame becomes output only after all its events have been checked.
    /// A broker ignores an incomplete frame, so it never carries out a request that the filter refuses.
    ///
    /// The rule holds because bytes are released only after [`run`](Self::run) has returned `Ok`. Before the end of the
    /// frame, it does so in two cases. If it needs input, the last byte has not arrived. If it needs room, which only
    /// responses do, the frame is either still held, or its announced size includes padding that has not been written yet.
    pub(super) fn pass(
        &mut self,
        pipe: &mut Pipe<'_>,
        policy: &Policy<'_>,
        program: &mut Program<'_>,
    ) -> Result<bool, StopReason> {
        loop {
            let is_done = self.run(pipe, policy, program).map_err(|reason| match reason {
                StopReason::Malformed(error) => {
                    StopReason::Malformed(error.at(self.header_len as u32))
                }
                other => other,
            })?;
            if is_done {
                self.editor.outgoing.announce(pipe, 0)?;
            }
            let is_held = self.editor.outgoing.is_held();
            if !is_held {
                pipe.release();
            }
            if is_done {
                return Ok(true);
            }
            match pipe.make_room() {
                Room::Made => {}
                Room::Wait => return Ok(false),
                Room::Full if is_held => {
                    let growth = self.editor.growth_left(policy.host);
                    self.editor.outgoing.announce(pipe, growth)?;
                }
                Room::Full => return Err(StopReason::BufferTooSmall),
            }
        }
    }

    /// Handles events until the frame ends, or the pipe lacks input or room. Returns `true` in the first case.
    fn run(
        &mut self,
        pipe: &mut Pipe<'_>,
        policy: &Policy<'_>,
        program: &mut Program<'_>,
    ) -> Result<bool, StopReason> {
        'frame: loop {
            if self.editor.can_grow() {
                if pipe.room() < max_growth(policy.host) {
                    return Ok(false);
                }
                // The zeros come last, so that a peer has to send a large frame to get many of them.
                if self.editor.outgoing.slack() > 0 && self.decoder.is_done() {
                    self.editor.outgoing.pad(pipe)?;
                    continue;
                }
            }
            // The inner loop runs until an event can change something. Only then does the pipe learn how far it has come.
            let (mut unsettled, mut input) = (pipe.unsettled(), pipe.input());
            let (value, change) = loop {
                // Moving the event out of the result would copy it in small pieces.
                let next = self.decoder.next(&mut input);
                let event = match next {
                    Ok(Some(ref event)) => event,
                    Ok(None) => {
                        pipe.set_remaining(unsettled.len(), input.len());
                        self.editor.discard_removed(pipe)?;
                        return Ok(self.decoder.is_done());
                    }
                    // The client has to learn why its login has failed, and a refusal has nothing to change or to hide.
                    Err(_) if self.editor.is_sasl_refusal => {
                        self.decoder.resume_as_trailing();
                        pipe.set_remaining(unsettled.len(), unsettled.len());
                        continue 'frame;
                    }
                    Err(error) => return Err(StopReason::Malformed(error)),
                };
                if self.header_len == 0 {
                    self.editor.check_tag(event, policy)?;
                    if matches!(event.kind, EventKind::StructEnd(_)) {
                        self.begin_body()?;
                    }
                } else {
                    // After `inspect`, the kind of the event would have to be read from memory again.
                    let is_ignored = self.editor.ignores(event);
                    let answer = (program.inspect)(event);
                    if !is_ignored || !matches!(answer, Ok(None)) {
                        let value = answer.map_err(StopReason::Refused)?;
                        let open =
                            unsettled.get(..unsettled.len() - input.len()).unwrap_or_default();
                        break (
                            value,
                            self.editor.decide(event, value, open, policy, program.route)?,
                        );
                    }
                    debug_assert!(self.editor.is_unaffected_by(event, policy));
                }
                if !self.editor.is_removing() {
                    unsettled = input;
                }
            };
            pipe.set_remaining(unsettled.len(), input.len());
            self.editor.apply(value, change, pipe, policy.host)?;
        }
    }

    fn begin_body(&mut self) -> Result<(), StopReason> {
        self.header_len = self.decoder.position();
        let (schema, version, len) =
            (self.editor.schema, self.editor.version, self.size - self.header_len);
        self.decoder.restart(schema, version, len).map_err(StopReason::Malformed)
    }
}
