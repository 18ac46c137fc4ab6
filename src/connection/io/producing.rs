//! `Producing` and `AsyncProducing`, which take the value of `produce_large` in chunks.

use super::Result;
use crate::connection::calls::OffsetReply;
use crate::error::{Error, ErrorKind, SessionFault};
use crate::session::fault;
use core::fmt;

/// Defines the result of `produce_large`. `[async]` and `[.await]` are empty for the type that blocks.
macro_rules! producing {
    ($name:ident of $connection:ident over $io:ident, [$($async:ident)?], [$($await:tt)*]) => {
        #[doc = concat!("A record whose value is being written, from [`produce_large`](super::", stringify!($connection), "::produce_large).")]
        ///
        /// The broker stores nothing before [`finish`](Self::finish). If this is dropped instead, or a write fails or is
        /// cancelled, the connection is closed. Connect again then, and write the value from its start.
        #[must_use = "the connection is closed unless the record is finished"]
        pub struct $name<'c, 'b, T, const N: usize = 4> {
            kafka: &'c mut super::$connection<'b, T, N>,
            value: Value,
        }

        impl<'c, 'b, T: $io::Read + $io::Write, const N: usize> $name<'c, 'b, T, N> {
            pub(super) const fn new(kafka: &'c mut super::$connection<'b, T, N>, length: u32) -> Self {
                Self { kafka, value: Value { length, written: Some(0) } }
            }

            /// Sends the next chunk of the value. Each chunk goes straight to the transport, so prefer chunks of some kilobytes
            /// if you have the memory.
            ///
            /// # Errors
            /// [`ErrorKind::GapLength`] if the value gets longer than its sum says, and the errors of the transport. Each ends
            /// the record, and later calls return [`SessionFault::Closed`].
            pub $($async)? fn write_all(&mut self, chunk: &[u8]) -> Result<(), T::Error> {
                let written = self.value.begin_write(chunk.len(), 0)?;
                super::$connection::write_all(&mut self.kafka.io, chunk)$($await)*?;
                self.value.written = Some(written);
                Ok(())
            }

            /// Sends the end of the record, and returns its offset once all in-sync replicas have it.
            ///
            /// # Errors
            /// - [`ErrorKind::GapLength`] if the value is incomplete.
            /// - The broker's error code, such as [`MessageTooLarge`](crate::ErrorCode::MessageTooLarge), and the errors of the
            ///   transport. After these or a cancellation, the record may still be stored, so **a retry can write it twice.**
            pub $($async)? fn finish(mut self) -> Result<i64, T::Error> {
                self.value.begin_write(0, self.value.length)?;
                self.kafka.exchange_offset(OffsetReply::PRODUCE)$($await)*
            }
        }

        impl<T, const N: usize> fmt::Debug for $name<'_, '_, T, N> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($name))
                    .field("length", &self.value.length)
                    .field("written", &self.value.written)
                    .finish_non_exhaustive()
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
producing!(Producing of Connection over embedded_io, [], []);
#[cfg(feature = "embedded-io-async")]
producing!(AsyncProducing of AsyncConnection over embedded_io_async, [async], [.await]);

/// The progress in a value.
struct Value {
    length: u32,
    /// The number of bytes that have been sent. `None` during a write, and so after one that has failed or was cancelled.
    written: Option<u32>,
}

impl Value {
    /// Begins to write `len` bytes, and returns the value of `written` after them. That has to be from `least` to the length.
    fn begin_write(&mut self, len: usize, least: u32) -> crate::Result<u32> {
        let written = self.written.take().ok_or(fault(SessionFault::Closed))?;
        let (length, given) =
            (self.length, written.saturating_add(len.try_into().unwrap_or(u32::MAX)));
        if !(least..=length).contains(&given) {
            return Err(Error::new(ErrorKind::GapLength { length, given }, length.min(given)));
        }
        Ok(given)
    }
}
