//! `Connection` and `AsyncConnection`, and how they move bytes. Their methods for requests are in `requests`.

use super::{Error, Result};
use crate::connection::{BufferedSession, Encoded, Progress, Sent, Turn};
use crate::error::{SessionFault, Subject};
use crate::session::{ApiVersions, Session, fault};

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
            pub(super) io: T,
            pub(super) session: BufferedSession<'b, N>,
        }

        impl<'b, T> $name<'b, T> {
            /// Returns a connection over a transport that has just been opened.
            ///
            /// Brokers show `client_id` in their logs and use it for quotas. Requests are encoded into
            /// `outgoing`, which has to hold the largest request, without the gap of an [`upload`](Self::upload).
            /// Responses are read into `incoming`, which has to hold the largest response that is not read in chunks.
            /// Up to 4 requests can be in flight.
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
                Self { io, session }
            }

            /// Replaces the transport with `io`, which has just been opened, and returns the previous transport. Drops
            /// all requests in flight.
            pub fn restart(&mut self, io: T) -> T {
                self.session.restart();
                core::mem::replace(&mut self.io, io)
            }

            /// Returns `true` if the connection can still be used, for example after a timeout or an error code
            /// of the broker. If not, connect again and call [`restart`](Self::restart).
            pub fn is_open(&self) -> bool {
                self.session.is_open()
            }

            /// Returns the versions of Kafka's APIs that the broker supports. Before [`negotiate`](Self::negotiate),
            /// none are known. For other APIs, see [`BufferedSession::versions_of`].
            pub const fn versions(&self) -> &ApiVersions {
                self.session.session().versions()
            }

            /// Returns the versions that the broker supports, to limit the versions in which requests are sent.
            pub const fn versions_mut(&mut self) -> &mut ApiVersions {
                self.session.session_mut().versions_mut()
            }

            /// Returns the throttle time of the last response in milliseconds, once that field has been read. It is 0 unless a quota
            /// is exceeded. The broker ignores the connection for that time, so wait before you `send` the next request.
            ///
            /// The calls for one partition do not need this. After a throttled response, the next one fails once with the time.
            #[doc(alias = "quota")]
            pub const fn throttle_time_ms(&self) -> u32 {
                match self.session.session().throttle_time_ms() {
                    time_ms @ 0.. => time_ms as u32,
                    _ => 0,
                }
            }

            /// Returns the session with its buffers.
            pub const fn session(&self) -> &BufferedSession<'b, N> {
                &self.session
            }

            /// Returns the session with its buffers, to [give up](BufferedSession::give_up) waiting for responses, or to
            /// [assign a key](BufferedSession::assign_key) to a request that has none.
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

        impl<T: $io::Write> $name<'_, T> {
            /// Writes all `bytes`, and ends at any error, even at `Interrupted`.
            // The transport's own `write_all` panics if a write returns 0.
            pub(super) $($async)? fn write_all(io: &mut T, mut bytes: &[u8]) -> Result<(), T::Error> {
                while !bytes.is_empty() {
                    match io.write(bytes)$($await)*.map_err(Error::Io)? {
                        0 => return Err(fault(SessionFault::Closed).into()),
                        len => bytes = bytes.get(len..).unwrap_or_default(),
                    }
                }
                Ok(())
            }
        }

        impl<T: $io::Read + $io::Write, const N: usize> $name<'_, T, N> {
            /// Reads until `step` returns a result.
            pub(super) $($async)? fn until<X>(
                &mut self,
                mut step: impl FnMut(&mut BufferedSession<'_, N>) -> crate::Result<Progress<X>>,
            ) -> Result<X, T::Error> {
                loop {
                    if let Progress::Done(output) = step(&mut self.session)? {
                        return Ok(output);
                    }
                    self.fill()$($await)*?;
                }
            }

            /// Does what `step` asks for, until it returns a result. All requests count as given up, also those of `step`.
            pub(super) $($async)? fn converse<X>(
                &mut self,
                mut step: impl FnMut(&mut BufferedSession<'_, N>) -> crate::Result<Turn<X>>,
            ) -> Result<X, T::Error> {
                loop {
                    self.session.give_up();
                    match step(&mut self.session)? {
                        Turn::Done(output) => return Ok(output),
                        Turn::Waiting => self.fill()$($await)*?,
                        Turn::Busy => $pause,
                        Turn::Send(request) => _ = self.write_request(Ok(request))$($await)*?,
                    }
                }
            }

            /// Waits for room, and writes a request.
            // It takes a `Result`, so that all requests share the code that passes errors on.
            pub(super) $($async)? fn write_request(&mut self, request: crate::Result<Encoded>) -> Result<Sent<()>, T::Error> {
                let request = request?;
                while !self.session.make_room(&request, request.len)? {
                    self.fill()$($await)*?;
                }
                let sent = self.session.admit(request)?;
                self.finish_write()$($await)*?;
                Ok(sent)
            }

            /// Writes and flushes the rest of a request. Only its success opens the session again.
            pub(super) $($async)? fn finish_write(&mut self) -> Result<(), T::Error> {
                $name::write_all(&mut self.io, self.session.unsent.take_front(usize::MAX))$($await)*?;
                self.io.flush()$($await)*.map_err(Error::Io)?;
                self.session.end_write();
                Ok(())
            }

            /// Reads some bytes from the transport.
            pub(super) $($async)? fn fill(&mut self) -> Result<(), T::Error> {
                let space = self.session.arrived.space();
                if space.is_empty() {
                    // Reading 0 bytes would look like the end of the stream.
                    let need = self.session.arrived.capacity() as u32 + 1;
                    return Err(Subject::Incoming.too_small(need).into());
                }
                match self.io.read(space)$($await)* {
                    Ok(0) => Err(self.ended()),
                    Ok(len) => {
                        self.session.arrived.fill(len);
                        Ok(())
                    }
                    Err(error) => self.failed(error),
                }
            }

            /// Ends the session, as the stream has ended.
            #[cold]
            fn ended(&mut self) -> Error<T::Error> {
                self.session.close();
                fault(SessionFault::Closed).into()
            }

            /// Returns the error of a read, unless the read was only interrupted. Ends the session except after a timeout.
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
    /// The connection stays [open](Self::is_open) after a read that times out, and closes after a write that does not finish.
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
    /// let mut events = kafka.events(sent);
    /// while let Some(event) = events.next()? {
    ///     if let Some(port) = event.get(MetadataResponseBroker::port) {
    ///         println!("a broker at port {port}");
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    Connection over embedded_io, [], [], pause = {}
}

#[cfg(feature = "embedded-io-async")]
connection! {
    /// A connection over an asynchronous transport, with at most `N` requests in flight.
    ///
    /// A method can be cancelled by dropping its future. The connection closes if the method was writing or logging in, and
    /// otherwise stays [open](Self::is_open).
    ///
    /// The futures are `Send` if the transport and the arguments are, so `tokio::spawn` accepts them. Transports and
    /// arguments that are not `Send` work too.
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
    /// let mut events = kafka.events(sent);
    /// while let Some(event) = events.next().await? {
    ///     if let Some(port) = event.get(MetadataResponseBroker::port) {
    ///         println!("a broker at port {port}");
    ///     }
    /// }
    /// # Ok(())
    /// # }
    /// ```
    AsyncConnection over embedded_io_async, [async], [.await], pause = pause().await
}

/// Lets other tasks run once.
#[cfg(feature = "embedded-io-async")]
pub(crate) async fn pause() {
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
