//! The methods with which both types of connections send requests and receive responses.

use super::Result;
#[cfg(feature = "std")]
use super::keep::{Keep, Kept};
use crate::capture::Capture;
use crate::connection::buffered::Received;
use crate::connection::negotiate::Negotiate;
use crate::connection::{BufferedSession, Encoded, Progress, Sent, steps};
use crate::error::SessionFault;
#[cfg(feature = "std")]
use crate::message::OwnedMessage;
use crate::message::{AsMessage, FieldType, Message, Request};
use crate::pinned::{Pinned, Source};
use crate::schema::MessageSchema;
use crate::session::fault;

/// The response to the request `Q`, which borrows bytes for `'r`.
type ResponseTo<'a, 'r, Q> = <<Q as AsMessage<'a>>::Message as Request<'a>>::Response<'r>;

/// Defines the methods. `[async]` and `[.await]` are empty for the type that blocks.
///
/// A method whose result depends on the type of a message has a part without that type, and `typed(part, finish)` adds
/// it. `Typed` has the reason. `returns!` is the type of such a method.
macro_rules! requests {
    (
        $name:ident over $io:ident, [$($async:ident)?], [$($await:tt)*],
        typed = $typed:path, returns = $returns:ident
    ) => {
        impl<T: $io::Read + $io::Write, const N: usize> crate::$name<'_, T, N> {
            /// Asks the broker which versions it supports. Methods that choose the version of a request do this themselves
            /// if it has not been done.
            ///
            /// # Errors
            /// - [`SessionFault::Refused`] if the broker responds with an error code.
            /// - The errors of [`Negotiation::feed`](crate::session::Negotiation::feed) if the response is
            ///   malformed.
            #[doc(alias = "ApiVersions")]
            pub $($async)? fn negotiate(&mut self) -> Result<(), T::Error> {
                let mut negotiation = Negotiate::new();
                self.converse(|session| negotiation.step(None, session))$($await)*
            }

            /// Sends a request as [`send`](Self::send) does, and waits for its response. Gives up all earlier requests.
            ///
            /// If the response does not fit into the buffer for incoming bytes, the error is
            /// [`ResponseTooLarge`](crate::ErrorKind::ResponseTooLarge). Read such responses with [`events`](Self::events) or
            /// [`capture`](Self::capture).
            ///
            /// # Errors
            /// - The errors of [`send`](Self::send) and [`receive`](Self::receive).
            /// - [`SessionFault::Unanswered`] for a Produce request with acks 0,
            ///   to which brokers do not respond. Nothing is sent then. Use [`send`](Self::send) for such requests.
            pub fn call<'a, 'r, Q: AsMessage<'a, Message: Request<'a>>>(
                &'r mut self,
                request: &Q,
            ) -> $returns!(Result<ResponseTo<'a, 'r, Q>, T::Error>) {
                let (message, response) = const { (&Q::Message::SCHEMA, &ResponseTo::<Q>::SCHEMA) };
                let received = self.call_untyped(message, response, |session| session.encode(request));
                $typed(received, |received| Ok(received?.decode()?))
            }

            /// Sends a request as [`send`](Self::send) does, and returns a copy of its response.
            ///
            /// # Errors
            /// The errors of [`call`](Self::call), but the response may be larger than the buffer.
            #[cfg(feature = "std")]
            pub fn call_owned<'a, Q: AsMessage<'a, Message: Request<'a>>>(
                &mut self,
                request: &Q,
            ) -> $returns!(Result<OwnedMessage<ResponseTo<'a, 'static, Q>>, T::Error>) {
                let (message, response) = const { (&Q::Message::SCHEMA, &ResponseTo::<Q>::SCHEMA) };
                let kept = self.call_and_keep(message, response, |session| session.encode(request));
                $typed(kept, |kept| Ok(kept?.check()?))
            }

            /// Sends a request: the struct of a message, a struct of [`capture!`](crate::capture!), or the result of
            /// [`compose!`](crate::compose!). Several requests can be sent before their responses are received. Read the
            /// responses in the order of the requests.
            ///
            /// The request is sent in the newest stable version that both sides support and that can [represent its
            /// values](crate::session::Session::version_for). For example, if you give only the names of topics,
            /// versions that need their ids are not used, and the reverse. Neither are those above the request's
            /// [`max_negotiated`](crate::schema::MessageSchema::max_negotiated).
            ///
            /// # Errors
            /// - The errors of [`Session::version_for`](crate::session::Session::version_for) and
            ///   [`encode_request`](crate::frame::encode_request). If the buffer is too small, the error has the request's size.
            /// - The errors of the transport, and the error that has closed the connection earlier.
            /// - [`SessionFault::NoApiKey`] if the request needs an [assigned](BufferedSession::assign_key) key, and has none.
            /// - [`SessionFault::Full`] if the program has to read a response first: `N` requests are in flight, or more than
            ///   64 KiB would be written while the broker owes a response that may be large. Nothing is sent then.
            /// - [`SessionFault::NotNegotiated`] if the connection first has to ask the broker for its versions while
            ///   an earlier request is in flight. Asking would discard the response to that request, so receive it
            ///   first.
            pub fn send<'a, Q: AsMessage<'a, Message: Request<'a>>>(
                &mut self,
                request: &Q,
            ) -> $returns!(Result<Sent<ResponseTo<'a, 'static, Q>>, T::Error>) {
                let sent = self.send_untyped(const { &Q::Message::SCHEMA }, |session| session.encode(request));
                $typed(sent, |sent| sent.map(Sent::typed))
            }

            /// Sends a request in a [`Pinned`] version, without asking the broker for its versions. If a program sends
            /// all of its requests with this method, it links no code for negotiation or for other versions.
            ///
            /// `request` is the result of [`compose!`](crate::compose!), a reference to the struct of the message, or a
            /// reference to a struct declared with [`capture!`](crate::capture!).
            ///
            /// Unlike [`send`](Self::send), this method does not check that each topic has the name or id that the
            /// version needs. If the broker does not support the version, it closes the connection.
            ///
            /// # Errors
            /// The errors of [`send`](Self::send), except for those of choosing a version.
            pub fn send_pinned<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
                &mut self,
                pinned: Pinned<M, FIRST, LAST>,
                request: impl Source<M::With<'a>, Pinned<M, FIRST, LAST>>,
            ) -> $returns!(Result<Sent<M::Response<'static>>, T::Error>) {
                let sent = self.send_encoded(move |session| session.encode_pinned(pinned, request));
                $typed(sent, |sent| sent.map(Sent::typed))
            }

            /// Waits for the response to this request, and decodes it. Skips the responses to earlier requests.
            ///
            /// # Errors
            /// - The errors of the transport. After a timeout or a cancellation, the request keeps its room. So call this again
            ///   to wait longer, or [give up](BufferedSession::give_up).
            /// - [`SessionFault::Unanswered`] if the response will not come: the request was sent with acks 0 or on an earlier
            ///   connection, or its response has been read or skipped.
            /// - [`ResponseTooLarge`](crate::ErrorKind::ResponseTooLarge) if the response is larger than the incoming buffer.
            ///   [`events`](Self::events) and [`capture`](Self::capture) can still read it.
            /// - [`SessionFault::PartlyRead`] if one of those has read a part of the response.
            /// - The errors of [`Session::receive`](crate::session::Session::receive) and [`Message::decode`]. The byte offset
            ///   counts from the start of the frame.
            pub fn receive<'r, R>(&'r mut self, sent: Sent<R>) -> $returns!(Result<R::With<'r>, T::Error>)
            where
                R: Message<'static>,
                R::With<'r>: Message<'r>,
            {
                let received = self.receive_untyped(const { &R::SCHEMA }, sent.correlation_id);
                $typed(received, |received| Ok(received?.decode()?))
            }

            /// Waits for the response to this request, and keeps the fields that `C` declares. See
            /// [`capture!`](crate::capture!). The response may be larger than any buffer.
            ///
            /// If this method fails or is cancelled, the rest of the response is skipped, so send the request again.
            ///
            /// Returning the struct [takes stack](mod@crate::capture#stack), so prefer [`capture_into`](Self::capture_into)
            /// for a large one.
            ///
            /// # Errors
            /// - The errors of [`receive`](Self::receive).
            /// - The errors of [`Capture::decode`] if a field is too large or the body is malformed.
            // With its own loop and inlined, the struct is on the caller's stack only twice. Through `capture_into` or `until`,
            // the size report shows a third copy for some structs.
            #[inline(always)]
            pub $($async)? fn capture<C>(&mut self, sent: Sent<C::Of>) -> Result<C, T::Error>
            where
                C: Capture<Of: Message<'static>>,
            {
                let mut kept = C::absent(C::Of::DEFAULT);
                let mut body = None;
                self.session.give_up_through(sent.correlation_id);
                while steps::capture(&mut body, sent.correlation_id, &mut self.session, &mut kept)? == Progress::Waiting {
                    self.fill()$($await)*?;
                }
                Ok(kept)
            }

            /// Captures a response as [`capture`](Self::capture) does, but into `kept`, whose earlier content is discarded.
            /// The struct is never moved, so it [takes no stack](mod@crate::capture#stack) if it is in a `static`.
            /// Give the struct `#[derive(Default)]` to create its first value.
            ///
            /// # Errors
            /// The errors of [`capture`](Self::capture). After an error, or if the call is cancelled, `kept` has the fields
            /// that were read until then, and Kafka's defaults in the others. Its last string or array may be incomplete, so
            /// do not use its content. It can be passed to the next call as it is.
            pub $($async)? fn capture_into<C>(&mut self, sent: Sent<C::Of>, kept: &mut C) -> Result<(), T::Error>
            where
                C: Capture<Of: Message<'static>>,
            {
                kept.__reset(C::Of::DEFAULT);
                let (correlation_id, mut body) = (sent.correlation_id, None);
                self.session.give_up_through(correlation_id);
                self.until(|session| steps::capture(&mut body, correlation_id, session, kept))$($await)*
            }

            /// Negotiates if it is not known which versions of this request the broker supports.
            $($async)? fn negotiate_for(&mut self, request: &MessageSchema) -> Result<(), T::Error> {
                let api_key = self.session.own_keys.of(request)?;
                // The first round asks for all APIs. If this one has found no room, a second asks only for it.
                while self.session.versions_of(api_key).is_none() {
                    if self.session.wanted > 0 && self.session.owed() > 0 {
                        return Err(fault(SessionFault::NotNegotiated).into());
                    }
                    let (mut negotiation, only) = (Negotiate::new(), self.versions().is_complete.then_some(api_key));
                    self.converse(|session| negotiation.step(only, session))$($await)*?;
                }
                Ok(())
            }

            /// Negotiates for `message` if necessary, and writes the request.
            $($async)? fn send_untyped(
                &mut self,
                message: &MessageSchema,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<Encoded>,
            ) -> Result<Sent<()>, T::Error> {
                self.negotiate_for(message)$($await)*?;
                self.send_encoded(encode)$($await)*
            }

            $($async)? fn send_encoded(
                &mut self,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<Encoded>,
            ) -> Result<Sent<()>, T::Error> {
                let request = encode(&mut self.session);
                self.write_request(request)$($await)*
            }

            /// Writes a request whose response the caller waits for next, and returns its correlation id.
            $($async)? fn begin_call(
                &mut self,
                message: &MessageSchema,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<Encoded>,
            ) -> Result<i32, T::Error> {
                self.session.give_up();
                let sent = self.send_untyped(message, |session| {
                    let request = encode(session)?;
                    if request.is_answered { Ok(request) } else { Err(fault(SessionFault::Unanswered)) }
                })$($await)*?;
                self.session.give_up();
                Ok(sent.correlation_id)
            }

            $($async)? fn call_untyped(
                &mut self,
                message: &MessageSchema,
                response: &MessageSchema,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<Encoded>,
            ) -> Result<Received<'_>, T::Error> {
                let correlation_id = self.begin_call(message, encode)$($await)*?;
                self.receive_untyped(response, correlation_id)$($await)*
            }

            #[cfg(feature = "std")]
            $($async)? fn call_and_keep(
                &mut self,
                message: &MessageSchema,
                response: &'static MessageSchema,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<Encoded>,
            ) -> Result<Kept, T::Error> {
                let correlation_id = self.begin_call(message, encode)$($await)*?;
                let mut keep = Keep::new(response, correlation_id);
                self.until(|session| keep.step(session))$($await)*
            }

            $($async)? fn receive_untyped(
                &mut self,
                response: &MessageSchema,
                correlation_id: i32,
            ) -> Result<Received<'_>, T::Error> {
                self.until(|session| match session.has_arrived(correlation_id)? {
                    true => Ok(Progress::Done(())),
                    false => Ok(Progress::Waiting),
                })$($await)*?;
                Ok(self.session.take(response)?)
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
pub(super) mod blocking {
    use super::*;

    macro_rules! result {
        ($result:ty) => {
            $result
        };
    }
    pub(in crate::connection::io) use result;

    #[inline(always)]
    pub(in crate::connection::io) fn finish<X, Y>(untyped: X, finish: impl FnOnce(X) -> Y) -> Y {
        finish(untyped)
    }

    requests! {
        Connection over embedded_io, [], [],
        typed = finish, returns = result
    }
}

#[cfg(feature = "embedded-io-async")]
pub(super) mod asynchronous {
    use super::*;
    use crate::connection::io::Typed;

    macro_rules! future { ($result:ty) => { Typed<impl Future, $result> }; }
    pub(in crate::connection::io) use future;

    requests! {
        AsyncConnection over embedded_io_async, [async], [.await],
        typed = Typed::new, returns = future
    }
}
