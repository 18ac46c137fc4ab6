//! The cursors of `fetch` and `download`, which read a Fetch response in the program's own loop.

use super::Result;
use crate::connection::calls::Fetch;
use crate::record::{Page, PageFeed, RecordFeed, StreamedRecord, TransactionSlot};
use core::fmt;

/// Defines both cursors of a type of connection. `[async]` and `[.await]` are empty for the type that blocks.
macro_rules! cursors {
    ($fetching:ident, $download:ident of $connection:ident over $io:ident, $async:tt, $await:tt) => {
        cursor! {
            #[doc = concat!("The records from [`fetch`](super::", stringify!($connection), "::fetch).")]
            ///
            /// The reader moves past a record only at the following [`next`](Self::next) or at [`finish`](Self::finish). So if
            /// handling a record fails or is cancelled, the next fetch begins with that record.
            ///
            /// No record is returned before a checksum has vouched for its bytes. So a batch that is larger than the connection's
            /// incoming buffer is fetched at least twice: first to verify it, and then to return its records. One response can
            /// return up to 32 times the size of that buffer. A larger buffer avoids the repetition, and
            /// so does [`without_crc_checks`](crate::record::PartitionReader::without_crc_checks). If a batch is damaged or
            /// cannot be decompressed, `next` fails, and the reader stays after the last record that was verified.
            ///
            /// The first records of a new leader take two more requests, which check for
            /// [offsets that are used again](crate::record::PartitionReader#offsets-that-are-used-again). If that leader lacks
            /// records that the reader has passed, the reader goes back, so offsets that you have seen come again with other
            /// records. If the leader has never had the reader's epoch, `next` fails once, with the remedy
            /// [`Seek`](crate::Remedy::Seek).
            $fetching of $connection over $io, $async, $await, RecordFeed => StreamedRecord
        }
        cursor! {
            #[doc = concat!("The pages from [`download`](super::", stringify!($connection), "::download).")]
            ///
            /// **A value counts only after [`Page::Verified`].** The reader moves past its batch only at the following
            /// [`next`](Self::next) or at [`finish`](Self::finish). So if installing a value fails or is cancelled, the next
            /// download repeats it. A download does not notice
            /// [offsets that are used again](crate::record::PartitionReader#offsets-that-are-used-again).
            ///
            /// The reader stays borrowed until `finish`, so that a program cannot save an offset before the value by mistake:
            ///
            /// ```compile_fail,E0502
            #[doc = concat!("# fn update<T: ", stringify!($io), "::Read + ", stringify!($io), "::Write>(")]
            #[doc = concat!("#     kafka: &mut kafka_codec::", stringify!($connection), "<'_, T>,")]
            /// # ) {
            /// # let (mut reader, mut page) = (kafka_codec::record::PartitionReader::new(0), [0; 256]);
            /// let pages = kafka.download("images", 0, &mut reader, &mut page);
            /// let saved = reader.next_offset(); // This compiles only after `pages.finish()`.
            /// # }
            /// ```
            $download of $connection over $io, $async, $await, PageFeed => Page
        }
    };
}

macro_rules! cursor {
    (
        $(#[$about:meta])*
        $name:ident of $connection:ident over $io:ident, [$($async:ident)?], [$($await:tt)*], $feed:ident => $item:ident
    ) => {
        $(#[$about])*
        ///
        /// This can be dropped at any time. The connection's next call then waits for the rest of the response, and skips it, so on
        /// a slow link it can be faster to connect again.
        #[must_use = "nothing is sent until `next` is called"]
        pub struct $name<'c, 'b, 'r, T, const N: usize = 4> {
            pub(super) kafka: &'c mut super::$connection<'b, T, N>,
            pub(super) fetch: Fetch<'r>,
            pub(super) feed: $feed<'r>,
        }

        impl<'r, T: $io::Read + $io::Write, const N: usize> $name<'_, '_, 'r, T, N> {
            /// Sets the time for which the broker waits if there is no record, in milliseconds. The default is 500.
            pub const fn max_wait_ms(mut self, time_ms: i32) -> Self {
                self.fetch.max_wait_ms = time_ms;
                self
            }

            /// Keeps the response's aborted transactions in `table`, as
            /// [`StreamedRecords::with_transactions`](crate::record::StreamedRecords::with_transactions) does. Without it, there
            /// is room for 8. With too few slots, nothing is lost, but batches can be fetched many times.
            pub fn with_transactions(mut self, table: &'r mut [TransactionSlot]) -> Self {
                self.feed.set_transactions(table);
                self
            }

            /// Decompresses batches with `unpacker`, which can also be used for the next responses.
            #[cfg(any(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
            pub fn with_unpacker(mut self, unpacker: &'r mut crate::record::Unpacker<'_>) -> Self {
                self.feed.set_unpacker(unpacker);
                self
            }

            /// Waits for the next item, and returns `None` at the end of the response. The first call sends the request.
            ///
            /// After `None`, the reader has moved, or [is at the end](Self::is_at_end). If a response brings neither, as when a
            /// broker waits for tiered storage, this sends the request again. So a later call can write too, and a cancellation
            /// during that write closes the connection.
            ///
            /// If reading times out or is cancelled, call this again to continue. A new fetch would have to receive the batch from
            /// its start, so with a timer that is shorter than a batch takes, it might never get further.
            ///
            /// # Errors
            /// - [`ErrorKind::Throttled`](crate::ErrorKind::Throttled) if the previous response was throttled, or a quota has
            ///   emptied this one. After the wait, another call sends the request again. Kafka never sends a batch above ten
            ///   seconds of `consumer_byte_rate`, so for such a batch this repeats until the quota is raised.
            /// - [`ErrorCode::OffsetNotAvailable`](crate::ErrorCode::OffsetNotAvailable), whose remedy is to wait, after ten
            ///   responses that have not moved the reader. Another call goes on trying.
            /// - The errors of the transport.
            /// - The errors of [`StreamedRecords::next`](crate::record::StreamedRecords::next), which include the broker's error
            ///   code. Each later call returns the same error, so fetch again with the same reader.
            #[allow(clippy::should_implement_trait, reason = "the items of an iterator cannot borrow it")]
            pub $($async)? fn next(&mut self) -> Result<Option<$item<'_>>, T::Error> {
                self.feed.pass();
                loop {
                    if self.fetch.is_unsent() {
                        self.kafka.settle()$($await)*?;
                        self.fetch.submit(&mut self.kafka.session, &mut self.feed)?;
                        self.kafka.finish_write()$($await)*?;
                    }
                    if self.kafka.until(|session| self.fetch.step(session, &mut self.feed))$($await)*? {
                        return Ok(Some(self.feed.take()?));
                    } else if self.feed.is_at_end() || !self.fetch.repeats(self.feed.next_offset())? {
                        return Ok(None);
                    }
                }
            }

            /// Returns `true` if the reader has reached the end of the committed records, as the response states it.
            ///
            /// **That is also so at an open transaction,** even if records follow it. Call this after [`next`](Self::next) has
            /// returned `None`, which only means that this response has ended.
            ///
            /// Event Hubs states an end that is one too low, which looks like an open transaction of one record. So at such a
            /// transaction, this is `true` only after a response without records.
            pub fn is_at_end(&self) -> bool {
                self.feed.is_at_end()
            }

            /// Returns the offset after the committed records, or `None` until [`next`](Self::next) has got that from the broker.
            /// It does no I/O.
            ///
            /// The lag is this offset minus the reader's [`next_offset`](crate::record::PartitionReader::next_offset), which
            /// you can ask for after [`finish`](Self::finish). It is never negative, and is 0 exactly if the reader
            /// [is at the end](Self::is_at_end). It also counts offsets without a record for the program, such as the markers of
            /// transactions.
            #[doc(alias("lag", "high_watermark"))]
            pub fn end_offset(&self) -> Option<i64> {
                self.feed.end_offset()
            }

            /// Counts the last item as handled, and frees the reader and the connection. It does no I/O.
            ///
            /// The reader moves past the last record, or past the batch if the last page was [`Page::Verified`]. After any
            /// other page or an error, it stays where it is.
            pub fn finish(mut self) {
                self.feed.pass();
            }

            /// Moves the reader past the batch of the last item or, after an error in a batch, past that batch. It does no I/O.
            ///
            /// This loses the records of the batch. So use it for one that is damaged on the broker or cannot be decompressed, and
            /// never after an error of the transport or [`BatchFault::Transactions`](crate::BatchFault::Transactions). The end
            /// of a damaged batch is uncertain, so this may skip only a part of it, but at least one offset.
            pub fn skip_batch(mut self) {
                self.feed.skip_batch();
            }
        }

        // Without this, the compiler would end the borrow of the reader at the last `next`. A program could then save an offset
        // that is still before the last item.
        impl<T, const N: usize> Drop for $name<'_, '_, '_, T, N> {
            fn drop(&mut self) {}
        }

        impl<T, const N: usize> fmt::Debug for $name<'_, '_, '_, T, N> {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.debug_struct(stringify!($name))
                    .field("topic", &self.fetch.topic)
                    .field("partition", &self.fetch.partition)
                    .field("next_offset", &self.feed.next_offset())
                    .finish_non_exhaustive()
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
cursors!(Fetching, Download of Connection over embedded_io, [], []);
#[cfg(feature = "embedded-io-async")]
cursors!(AsyncFetching, AsyncDownload of AsyncConnection over embedded_io_async, [async], [.await]);
