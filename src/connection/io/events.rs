//! `Events` and `AsyncEvents`, which read a response in the program's own loop.

use super::Result;
use crate::connection::{Sent, cursor::Cursor};
use crate::message::Message;
use crate::stream::Event;
use core::fmt;

/// Defines the events of a type of connection. `[async]` and `[.await]` are empty for the type that blocks.
macro_rules! events {
    ($events:ident of $connection:ident over $io:ident, [$($async:ident)?], [$($await:tt)*]) => {
        #[doc = concat!("The events of a response, from [`events`](super::", stringify!($connection), "::events).")]
        ///
        /// This can be dropped at any time, even if the response has not begun. The connection stays open, and later calls skip
        /// the rest of the response. Those bytes still have to arrive, so on a slow link it can be faster to connect again.
        #[must_use = "the response is skipped unless its events are read"]
        pub struct $events<'c, 'b, T, const N: usize = 4> {
            kafka: &'c mut super::$connection<'b, T, N>,
            cursor: Cursor,
        }

        impl<'b, T: $io::Read + $io::Write, const N: usize> super::$connection<'b, T, N> {
            /// Returns the events of the response to this request, which may be larger than any buffer. Skips the responses
            /// to earlier requests. [The connection](Self) has an example.
            pub fn events<R: Message<'static>>(&mut self, sent: Sent<R>) -> $events<'_, 'b, T, N> {
                self.session.give_up_through(sent.correlation_id);
                $events { kafka: self, cursor: Cursor::new(sent) }
            }
        }

        impl<T: $io::Read + $io::Write, const N: usize> $events<'_, '_, T, N> {
            /// Waits for the next event, and returns `None` after the last. Sets the connection's throttle time when it reads
            /// that field.
            ///
            /// After a timeout, or if an async call is cancelled, the next call continues. No event is lost or repeated,
            /// provided that the transport loses no bytes then.
            ///
            /// # Errors
            /// - The errors of the transport, and of [`Session::receive`](crate::session::Session::receive).
            /// - [`SessionFault::Unanswered`](crate::SessionFault::Unanswered) if the response will not come, and
            ///   [`SessionFault::PartlyRead`](crate::SessionFault::PartlyRead) if another method has read a part of it.
            /// - The errors of [`Decoder::next`](crate::Decoder::next) if the body is malformed. The byte offset counts from
            ///   the start of the frame, and each later call returns the same error.
            #[allow(clippy::should_implement_trait, reason = "the items of an iterator cannot borrow it")]
            pub $($async)? fn next(&mut self) -> Result<Option<Event<'_, '_>>, T::Error> {
                while !self.cursor.advance(&mut self.kafka.session)? {
                    self.kafka.fill()$($await)*?;
                }
                Ok(self.cursor.event(&self.kafka.session))
            }
        }

        impl<T, const N: usize> fmt::Debug for $events<'_, '_, T, N> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($events))
                    .field("correlation_id", &self.cursor.correlation_id())
                    .finish_non_exhaustive()
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
events!(Events of Connection over embedded_io, [], []);
#[cfg(feature = "embedded-io-async")]
events!(AsyncEvents of AsyncConnection over embedded_io_async, [async], [.await]);
