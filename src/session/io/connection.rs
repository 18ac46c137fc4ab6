//! `Connection` and `AsyncConnection`, which have the same methods.

use super::{Error, Result};
use crate::api::sasl_handshake::SaslHandshakeRequest;
use crate::capture::Capture;
use crate::error::{ErrorKind, SessionFault};
use crate::message::{Message, Request};
use crate::schema::MessageSchema;
use crate::session::sasl::Mechanism;
use crate::session::{
    Accepted, ApiVersions, BufferedSession, Captured, Login, Negotiate, Progress, Sent, Session,
    Task, Walk,
};
use crate::stream::{Encoder, Event};

/// Defines a type of connection. `[async]` and `[.await]` are empty for the type that blocks. `pause` lets other
/// tasks run.
macro_rules! connection {
    (
        $(#[$about:meta])*
        $name:ident over $io:ident, [$($async:ident)?], [$($await:tt)*], pause = $pause:expr
    ) => {
        $(#[$about])*
        #[derive(Debug)]
        pub struct $name<'b, T, const N: usize = 4> {
            io: T,
            session: BufferedSession<'b, N>,
            /// `true` if bytes were written since the transport was last flushed.
            is_dirty: bool,
        }

        impl<'b, T> $name<'b, T> {
            /// Returns a connection over a transport that has just been opened.
            ///
            /// Brokers show `client_id` in their logs and use it for quotas. Requests are encoded into
            /// `outgoing`, which has to hold the largest request. Responses are read into `incoming`, which
            /// has to hold the largest response that is not read in chunks. Up to 4 requests can be in flight.
            pub const fn new(
                io: T,
                client_id: &'b str,
                incoming: &'b mut [u8],
                outgoing: &'b mut [u8],
            ) -> Self {
                let session = Session::new(i32::MAX as u32);
                Self::with_session(io, BufferedSession::new(session, Some(client_id), incoming, outgoing))
            }
        }

        impl<'b, T, const N: usize> $name<'b, T, N> {
            /// Returns a connection over a transport that has just been opened, with this session. Use this to
            /// limit the size of responses, or to choose `N`.
            pub const fn with_session(io: T, session: BufferedSession<'b, N>) -> Self {
                Self { io, session, is_dirty: false }
            }

            /// Goes on with another transport that has just been opened, and returns the last one. Drops all
            /// requests in flight.
            pub fn restart(&mut self, io: T) -> T {
                self.session.restart();
                self.is_dirty = false;
                core::mem::replace(&mut self.io, io)
            }

            /// Returns `true` if the connection can still be used, for example after a timeout or an error code
            /// of the broker. If not, connect again and call [`restart`](Self::restart).
            pub fn is_open(&self) -> bool {
                self.session.is_open()
            }

            /// Returns the versions that the broker supports. Before [`negotiate`](Self::negotiate), none are
            /// known.
            pub const fn versions(&self) -> &ApiVersions {
                self.session.session().versions()
            }

            /// Returns the versions that the broker supports, to limit the versions in which requests are sent.
            pub const fn versions_mut(&mut self) -> &mut ApiVersions {
                self.session.session_mut().versions_mut()
            }

            /// Returns the session with its buffers.
            pub const fn session(&self) -> &BufferedSession<'b, N> {
                &self.session
            }

            /// Returns the session with its buffers, to [submit](BufferedSession::submit) requests without
            /// writing them, or to [give up](BufferedSession::give_up) waiting for responses.
            pub const fn session_mut(&mut self) -> &mut BufferedSession<'b, N> {
                &mut self.session
            }

            /// Returns the transport, for example to set timeouts.
            pub const fn io_mut(&mut self) -> &mut T {
                &mut self.io
            }

            /// Returns the transport and the session.
            pub fn into_parts(self) -> (T, BufferedSession<'b, N>) {
                (self.io, self.session)
            }
        }

        impl<T: $io::Read + $io::Write, const N: usize> $name<'_, T, N> {
            /// Asks the broker which versions it supports. Methods that send a request do this themselves if it has
            /// not been done.
            ///
            /// # Errors
            /// - [`SessionFault::Refused`](crate::SessionFault::Refused) if the broker responds with an error code.
            /// - The errors of [`Negotiation::feed`](crate::session::Negotiation::feed) if the response is
            ///   malformed.
            #[doc(alias = "ApiVersions")]
            pub $($async)? fn negotiate(&mut self) -> Result<(), T::Error> {
                self.run(&mut Negotiate::new())$($await)*
            }

            /// Authenticates with SASL. Call it first on each connection if the broker requires SASL.
            ///
            /// If the broker limits the [lifetime](Accepted::session_lifetime_ms) of SASL sessions, call it again before
            /// that time is over. Receive all responses first, since this skips them.
            ///
            /// # Errors
            /// - [`SessionFault::Refused`](crate::SessionFault::Refused) if the broker refuses the authentication, for
            ///   example because of a wrong password. [`BufferedSession::refusal`] returns what it says.
            /// - [`SessionFault::Authentication`](crate::SessionFault::Authentication) if the broker cannot prove
            ///   that it knows the password, or breaks the rules of the mechanism.
            /// - The errors of [`receive`](Self::receive) if a response is malformed.
            ///
            /// An error closes the connection, even a timeout. To go on after a timeout, [`run`](Self::run) the
            /// task [`Login`] instead.
            #[doc(alias("SASL", "authenticate"))]
            pub $($async)? fn login(
                &mut self,
                mechanism: &mut dyn Mechanism,
            ) -> Result<Accepted, T::Error> {
                self.negotiate_for(const { &SaslHandshakeRequest::SCHEMA })$($await)*?;
                let accepted = self.run(&mut Login::new(mechanism))$($await)*;
                if accepted.is_err() {
                    self.session.close();
                }
                accepted
            }

            /// Negotiates if it is not known which versions of this request the broker supports.
            $($async)? fn negotiate_for(&mut self, request: &MessageSchema) -> Result<(), T::Error> {
                match self.session.session().version(request) {
                    Err(error) if error.kind == ErrorKind::Session(SessionFault::NotNegotiated) => {
                        self.negotiate()$($await)*
                    }
                    _ => Ok(()),
                }
            }

            /// Sends a request and waits for its response.
            ///
            /// If the response does not fit into the buffer for incoming bytes, the error is
            /// [`ErrorKind::ResponseTooLarge`]. Read such responses with [`walk`](Self::walk) or
            /// [`capture`](Self::capture).
            ///
            /// # Errors
            /// - The errors of [`BufferedSession::submit`] and [`receive`](Self::receive).
            /// - [`SessionFault::Unanswered`](crate::SessionFault::Unanswered) for a Produce request with acks 0,
            ///   to which brokers do not respond. Nothing is sent then. Use [`send`](Self::send) for such requests.
            pub $($async)? fn call<'a, 'r, Q: Request<'a>>(
                &'r mut self,
                request: &Q,
            ) -> Result<Q::Response<'r>, T::Error> {
                self.negotiate_for(const { &Q::SCHEMA })$($await)*?;
                self.run(&mut Call { request, sent: None })$($await)*?;
                Ok(self.session.take()?)
            }

            /// Sends a request in the newest stable version that both sides support. Several requests can be
            /// sent before their responses are received. Read the responses in the order of the requests.
            ///
            /// After a timeout, it is not known if the request will be sent. To be sure, use
            /// [`BufferedSession::submit`], which does not wait, and then [`flush`](Self::flush).
            ///
            /// # Errors
            /// The errors of [`BufferedSession::submit`] and of the transport.
            pub $($async)? fn send<'a, Q: Request<'a>>(
                &mut self,
                request: &Q,
            ) -> Result<Sent<Q::Response<'static>>, T::Error> {
                self.make_room(const { &Q::SCHEMA })$($await)*?;
                let sent = self.session.submit(request)?;
                self.flush()$($await)*?;
                Ok(sent)
            }

            /// Prepares the session for another request.
            $($async)? fn make_room(&mut self, request: &MessageSchema) -> Result<(), T::Error> {
                self.negotiate_for(request)$($await)*?;
                self.flush()$($await)*?;
                while self.session.waits_for_given_up()? {
                    self.fill()$($await)*?;
                }
                Ok(())
            }

            /// Sends a request whose fields `fill` writes, so record batches can be built without a copy.
            /// [`Session::fill`] has an example.
            ///
            /// # Errors
            /// The errors of [`BufferedSession::fill`] and of the transport.
            pub $($async)? fn send_with<'a, Q: Request<'a>>(
                &mut self,
                fill: impl FnOnce(&mut Encoder<'_>) -> crate::Result<()>,
            ) -> Result<Sent<Q::Response<'static>>, T::Error> {
                self.make_room(const { &Q::SCHEMA })$($await)*?;
                let sent = self.session.fill::<Q>(fill)?;
                self.flush()$($await)*?;
                Ok(sent)
            }

            /// Waits for the response to this request, and decodes it. Skips the responses to earlier requests.
            ///
            /// # Errors
            /// The errors of [`BufferedSession::receive`] and of the transport. After a timeout, call it again
            /// to wait longer.
            pub $($async)? fn receive<'r, R>(
                &'r mut self,
                sent: Sent<R>,
            ) -> Result<R::With<'r>, T::Error>
            where
                R: Message<'static>,
                R::With<'r>: Message<'r>,
            {
                self.run(&mut Arrival(sent.correlation_id))$($await)*?;
                Ok(self.session.take()?)
            }

            /// Waits for the response to this request, and calls `on_event` with each of its events. The
            /// response may be larger than any buffer.
            ///
            /// If this fails after some of the response has been read, the rest is skipped. Send the request
            /// again then. To go on after a timeout, [`run`](Self::run) the task [`Walk`] instead.
            ///
            /// # Errors
            /// - The errors of [`receive`](Self::receive) and of `on_event`.
            /// - The errors of [`Decoder::next`](crate::Decoder::next) if the body is malformed.
            pub $($async)? fn walk<R: Message<'static>>(
                &mut self,
                sent: Sent<R>,
                on_event: impl FnMut(&Event<'_, '_>) -> crate::Result<()>,
            ) -> Result<(), T::Error> {
                self.run(&mut Walk::new(sent, on_event))$($await)*
            }

            /// Waits for the response to this request, and keeps the fields that `C` declares. See
            /// [`capture!`](crate::capture!). The response may be larger than any buffer.
            ///
            /// If this fails after some of the response has been read, the rest is skipped. Send the request
            /// again then. To go on after a timeout, [`run`](Self::run) the task [`Captured`] instead.
            ///
            /// # Errors
            /// - The errors of [`receive`](Self::receive).
            /// - The errors of [`Capture::decode`] if a field is too large or the body is malformed.
            pub $($async)? fn capture<C>(&mut self, sent: Sent<C::Of>) -> Result<C, T::Error>
            where
                C: Capture<Of: Message<'static>>,
            {
                self.run(&mut Captured::new(sent))$($await)*
            }

            /// Runs a task until it returns a result.
            ///
            /// # Errors
            /// The errors of the task and of the transport. After a timeout, run the same task again to continue.
            pub $($async)? fn run<K: Task>(&mut self, task: &mut K) -> Result<K::Output, T::Error> {
                loop {
                    match task.step(&mut self.session)? {
                        Progress::Done(output) => return Ok(output),
                        Progress::Busy => $pause,
                        Progress::Waiting if self.is_dirty || !self.session.unsent().is_empty() => {
                            self.flush()$($await)*?;
                        }
                        Progress::Waiting => self.fill()$($await)*?,
                    }
                }
            }

            /// Writes all requests that have been submitted. While the broker owes a response, writes no more
            /// than 64 KiB of later requests. The next calls after the response write the rest.
            ///
            /// # Errors
            /// The errors of the transport. After a timeout, call it again to continue.
            pub $($async)? fn flush(&mut self) -> Result<(), T::Error> {
                self.session.session.check()?;
                while !self.session.unsent().is_empty() {
                    match self.io.write(self.session.unsent())$($await)* {
                        Ok(0) => return Err(self.ended()),
                        Ok(len) => self.session.sent(len),
                        Err(error) => self.failed(error)?,
                    }
                    self.is_dirty = true;
                }
                while self.is_dirty {
                    match self.io.flush()$($await)* {
                        Ok(()) => self.is_dirty = false,
                        Err(error) => self.failed(error)?,
                    }
                }
                Ok(())
            }

            /// Reads some bytes from the transport.
            $($async)? fn fill(&mut self) -> Result<(), T::Error> {
                if self.session.space().is_empty() {
                    // Reading 0 bytes would look like the end of the stream.
                    let need = self.session.arrived.bytes().len() as u32 + 1;
                    return Err(crate::Error::new(ErrorKind::BufferTooSmall { need }, 0).into());
                }
                match self.io.read(self.session.space())$($await)* {
                    Ok(0) => Err(self.ended()),
                    Ok(len) => {
                        self.session.received(len);
                        Ok(())
                    }
                    Err(error) => self.failed(error),
                }
            }

            /// Ends the session, as the stream has ended.
            #[cold]
            fn ended(&mut self) -> Error<T::Error> {
                self.session.close().into()
            }

            /// Returns an error of the transport, unless the transport was only interrupted. Ends the session
            /// except after a timeout.
            #[cold]
            fn failed(&mut self, error: T::Error) -> Result<(), T::Error> {
                use $io::Error as _;
                match error.kind() {
                    $io::ErrorKind::Interrupted => return Ok(()),
                    $io::ErrorKind::TimedOut => {}
                    _ => {
                        self.session.close();
                    }
                }
                Err(Error::Io(error))
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
connection! {
    /// A connection over a transport that blocks, with at most `N` requests in flight.
    ///
    /// If the transport reports a timeout, the connection can still be used: send another request, or call
    /// [`receive`](Self::receive) again to wait longer for the response to one that was sent.
    ///
    /// ```
    /// # fn ports<T>(mut kafka: kafka_codec::Connection<'_, T>) -> Result<(), Box<dyn std::error::Error>>
    /// # where
    /// #     T: embedded_io::Read + embedded_io::Write,
    /// #     T::Error: 'static,
    /// # {
    /// use kafka_codec::api::metadata::{MetadataRequest, MetadataResponseBroker};
    ///
    /// // A response that fits into the buffer:
    /// let response = kafka.call(&MetadataRequest::default())?;
    /// println!("{} brokers", response.brokers.len());
    ///
    /// // A response of any size:
    /// let sent = kafka.send(&MetadataRequest::default())?;
    /// kafka.walk(sent, |event| {
    ///     if let Some(port) = event.get(MetadataResponseBroker::port) {
    ///         println!("a broker at port {port}");
    ///     }
    ///     Ok(())
    /// })?;
    /// # Ok(())
    /// # }
    /// ```
    Connection over embedded_io, [], [], pause = {}
}

#[cfg(feature = "embedded-io-async")]
connection! {
    /// A connection over an asynchronous transport, with at most `N` requests in flight.
    ///
    /// Any call can be cancelled by dropping its future, provided that the transport's own `read` and `write` lose
    /// no bytes when they are dropped. Otherwise, or if the call was [`login`](Self::login),
    /// [`restart`](Self::restart) the connection.
    ///
    /// A request that was submitted before its future was dropped will still be sent, once. To know which ones
    /// these are, submit them with [`BufferedSession::submit`], which does not wait. Then call
    /// [`receive`](Self::receive) as often as you like.
    ///
    /// ```
    /// # async fn ports<T>(mut kafka: kafka_codec::AsyncConnection<'_, T>) -> Result<(), Box<dyn std::error::Error>>
    /// # where
    /// #     T: embedded_io_async::Read + embedded_io_async::Write,
    /// #     T::Error: 'static,
    /// # {
    /// use kafka_codec::api::metadata::{MetadataRequest, MetadataResponseBroker};
    ///
    /// // A response that fits into the buffer:
    /// let response = kafka.call(&MetadataRequest::default()).await?;
    /// println!("{} brokers", response.brokers.len());
    ///
    /// // A response of any size:
    /// let sent = kafka.send(&MetadataRequest::default()).await?;
    /// kafka.walk(sent, |event| {
    ///     if let Some(port) = event.get(MetadataResponseBroker::port) {
    ///         println!("a broker at port {port}");
    ///     }
    ///     Ok(())
    /// }).await?;
    /// # Ok(())
    /// # }
    /// ```
    AsyncConnection over embedded_io_async, [async], [.await], pause = pause().await
}

/// Sends a request, and waits until the complete response has arrived.
struct Call<'q, Q> {
    request: &'q Q,
    /// The correlation id, once the request has been submitted.
    sent: Option<i32>,
}

impl<'a, Q: Request<'a>> Task for Call<'_, Q> {
    type Output = ();

    fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> crate::Result<Progress<()>> {
        let correlation_id = match self.sent {
            Some(correlation_id) => correlation_id,
            None => match kafka.submit_soon(self.request)? {
                Some(sent) => *self.sent.insert(sent.correlation_id),
                None => return Ok(Progress::Waiting),
            },
        };
        Arrival(correlation_id).step(kafka)
    }
}

/// Waits until the complete response to the request with this correlation id has arrived.
struct Arrival(i32);

impl Task for Arrival {
    type Output = ();

    fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> crate::Result<Progress<()>> {
        Ok(if kafka.has_arrived(self.0)? { Progress::Done(()) } else { Progress::Waiting })
    }
}

/// Lets other tasks run once.
#[cfg(feature = "embedded-io-async")]
async fn pause() {
    let mut is_first = true;
    core::future::poll_fn(|context| {
        if core::mem::take(&mut is_first) {
            context.waker().wake_by_ref();
            return core::task::Poll::Pending;
        }
        core::task::Poll::Ready(())
    })
    .await;
}
