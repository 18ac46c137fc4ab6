//! Sends a request whose gap the program fills from chunks.

use super::{Error, Result};
use crate::connection::upload::Submitted;
use crate::connection::{BufferedSession, Encoded, Sent};
use crate::error::{ErrorKind, SessionFault};
use crate::message::Request;
use crate::pinned::{Pinned, Source};
use crate::session::fault;
use crate::wire::{Place, WithGaps};
use core::fmt;
use core::marker::PhantomData;

/// Defines a type of upload, and the method of its connection. The other arguments are those of `requests!`.
macro_rules! upload {
    (
        $(#[$about:meta])*
        $upload:ident of $name:ident over $io:ident, [$($async:ident)?], [$($await:tt)*],
        typed = $typed:path, returns = $returns:ident
    ) => {
        $(#[$about])*
        #[must_use = "the connection is closed unless the upload is finished"]
        pub struct $upload<'c, T, R> {
            state: State<'c, T>,
            response: PhantomData<R>,
        }

        impl<T: $io::Read + $io::Write, const N: usize> crate::$name<'_, T, N> {
            /// Begins to send a request that is larger than the outgoing buffer.
            ///
            /// In `request`, the large value is a placeholder: a [`gap`](crate::pinned::gap()) or a
            /// [`large_batch`](crate::record::large_batch). This method sends the bytes before the gap, and returns an
            /// upload to which you write the content of the gap in chunks. See `large_batch` for an example.
            ///
            /// The rest of the request has to fit in the outgoing buffer. The version is pinned, as for
            /// [`send_pinned`](Self::send_pinned).
            ///
            /// # Errors
            /// The connection stays open after these errors, and nothing has been sent:
            /// - The errors of [`send_pinned`](Self::send_pinned) for a request that cannot be encoded, or finds no room.
            /// - [`ErrorKind::TooManyGaps`] if the request has more than one gap.
            /// - [`SessionFault::Full`] if a request other than Produce is in flight. Its response may be large, and a
            ///   broker does not read while it writes a response, so the upload could deadlock. Receive that response
            ///   first, or [give up](BufferedSession::give_up) on it.
            ///
            /// Once the request has begun, any error of the transport closes the connection, even a timeout.
            #[doc(alias("stream", "large"))]
            pub fn upload<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
                &mut self,
                pinned: Pinned<M, FIRST, LAST>,
                request: impl Source<M::With<'a>, WithGaps<Pinned<M, FIRST, LAST>>>,
            ) -> $returns!(Result<$upload<'_, T, M::Response<'static>>, T::Error>) {
                let state = self.begin_upload(move |session| session.encode_upload(pinned, request));
                $typed(state, |state| Ok($upload { state: state?, response: PhantomData }))
            }

            $($async)? fn begin_upload(
                &mut self,
                encode: impl FnOnce(&mut BufferedSession<'_, N>) -> crate::Result<(Encoded, Place)>,
            ) -> Result<State<'_, T>, T::Error> {
                let (request, gap) = encode(&mut self.session)?;
                while !self.session.make_room(&request, usize::MAX)? {
                    self.fill()$($await)*?;
                }
                let Submitted { sent, head, tail, is_closed } = self.session.admit_upload(request, gap)?;
                crate::$name::write_all(&mut self.io, head)$($await)*?;
                Ok(State { io: &mut self.io, sent, gap_len: gap.len, written: Some(0), last: None, tail, is_closed })
            }
        }

        impl<T: $io::Write, R> $upload<'_, T, R> {
            /// Sends the next chunk of the gap's content. The chunk goes straight to the transport, so on a computer
            /// prefer chunks of some kilobytes.
            ///
            /// # Errors
            /// - [`ErrorKind::GapLength`] if the chunk is longer than the rest of the gap. None of it is sent.
            /// - The errors of the transport. They end the upload, even a timeout, since it is not known how much of the
            ///   chunk was sent. Later calls return [`SessionFault::Closed`].
            pub $($async)? fn write_all(&mut self, chunk: &[u8]) -> Result<(), T::Error> {
                let (written, chunk) = self.state.begin_chunk(chunk)?;
                crate::$name::write_all(self.state.io, chunk)$($await)*?;
                self.state.written = Some(written);
                Ok(())
            }

            /// Sends the rest of the request, and frees the connection to receive the response. The request is incomplete
            /// until this call, so the broker ignores an upload that ends earlier.
            ///
            /// # Errors
            /// - [`ErrorKind::GapLength`] if the gap is not full.
            /// - The errors of the transport. The broker may have received the whole request then.
            ///
            /// The connection is closed after any error.
            pub $($async)? fn finish(self) -> Result<Sent<R>, T::Error> {
                self.state.check_full()?;
                let State { io, sent, last, tail, is_closed, .. } = self.state;
                crate::$name::write_all(io, if tail.is_empty() { last.as_slice() } else { tail })$($await)*?;
                io.flush()$($await)*.map_err(Error::Io)?;
                *is_closed = false;
                Ok(sent.typed())
            }
        }

        impl<T, R> fmt::Debug for $upload<'_, T, R> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($upload))
                    .field("gap_len", &self.state.gap_len)
                    .field("written", &self.state.written)
                    .finish_non_exhaustive()
            }
        }
    };
}

/// A request that has been sent up to a place in its gap.
struct State<'c, T> {
    io: &'c mut T,
    sent: Sent<()>,
    gap_len: usize,
    /// The number of bytes of the gap that have been sent. `None` during a write, and so after one that has failed or
    /// was cancelled.
    written: Option<usize>,
    /// The last byte of the gap, if it also ends the request. Only `finish` may complete the request.
    last: Option<u8>,
    /// The bytes after the gap.
    tail: &'c [u8],
    is_closed: &'c mut bool,
}

impl<T> State<'_, T> {
    /// Begins to write a chunk. Returns the value of `written` after it, and the bytes to send now.
    fn begin_chunk<'k>(&mut self, chunk: &'k [u8]) -> crate::Result<(usize, &'k [u8])> {
        let written = self.written.ok_or(fault(SessionFault::Closed))?.saturating_add(chunk.len());
        if written > self.gap_len {
            return Err(self.wrong_length(written));
        }
        self.written = None;
        match chunk {
            [rest @ .., last] if written == self.gap_len && self.tail.is_empty() => {
                self.last = Some(*last);
                Ok((written, rest))
            }
            _ => Ok((written, chunk)),
        }
    }

    fn check_full(&self) -> crate::Result<()> {
        match self.written.ok_or(fault(SessionFault::Closed))? {
            written if written == self.gap_len => Ok(()),
            written => Err(self.wrong_length(written)),
        }
    }

    fn wrong_length(&self, given: usize) -> crate::Error {
        let (length, given) = (self.gap_len as u32, given.try_into().unwrap_or(u32::MAX));
        crate::Error::new(ErrorKind::GapLength { length, given }, length.min(given))
    }
}

#[cfg(feature = "embedded-io")]
pub(super) mod blocking {
    use super::*;
    use crate::connection::io::requests::blocking::{finish, result};

    upload! {
        /// A request that has been sent up to its gap. [`Connection::upload`](crate::Connection::upload) returns it,
        /// and the response is an `R`.
        ///
        /// Pass the content of the gap to [`write_all`](Self::write_all), and then call [`finish`](Self::finish). If the
        /// upload is dropped instead, the connection is closed, since the broker would take the next request for the
        /// rest of this one. Connect again then, and begin a new upload.
        Upload of Connection over embedded_io, [], [], typed = finish, returns = result
    }
}

#[cfg(feature = "embedded-io-async")]
pub(super) mod asynchronous {
    use super::*;
    use crate::connection::io::Typed;
    use crate::connection::io::requests::asynchronous::future;

    upload! {
        /// A request that has been sent up to its gap. [`AsyncConnection::upload`](crate::AsyncConnection::upload)
        /// returns it, and the response is an `R`.
        ///
        /// Pass the content of the gap to [`write_all`](Self::write_all), and then call [`finish`](Self::finish). If the
        /// upload or one of its futures is dropped before it is done, the connection is closed, since the broker would
        /// take the next request for the rest of this one. Connect again then, and begin a new upload.
        ///
        /// The upload and its futures are `Send` if the transport is.
        AsyncUpload of AsyncConnection over embedded_io_async, [async], [.await],
        typed = Typed::new, returns = future
    }
}
