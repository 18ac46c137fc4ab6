//! The calls of a connection for one partition. `producing` and `fetching` have the types that three of them return.

use super::{Result, fetching, producing};
use crate::api::constants::ListOffsetsTimestamp;
use crate::connection::calls::{ClusterReply, Fetch, Leader, LeaderSearch, OffsetReply};
use crate::error::{BatchFault, ErrorCode, ErrorKind};
use crate::record::{PageFeed, PartitionReader, PartitionWriter, Record, RecordFeed, ValueSum};
#[cfg(doc)]
use crate::{Remedy, record::Page, record::StreamedRecord, session::io::Error};

/// Defines the calls of a type of connection. `[async]` and `[.await]` are empty for the type that blocks.
macro_rules! calls {
    (
        $connection:ident over $io:ident, [$($async:ident)?], [$($await:tt)*],
        $fetching:ident, $download:ident, $producing:ident
    ) => {
        /// # Calls for one partition
        /// These work on Kafka 2.1 and newer, and read responses of any size through a buffer of any size. All but `find_leader`
        /// and `find_leader_for` need a connection to the partition's leader. After an error, wait for at least
        /// [`Error::throttle_time_ms`], and do what [`Error::remedy`] says.
        ///
        /// Each call first gives up all earlier requests, and waits for their responses. So on an [open](Self::is_open)
        /// connection, any call can follow a timeout or a cancellation, provided that the transport loses no bytes when a read
        /// is cancelled.
        ///
        /// After a response with a throttle time, the broker ignores the connection for that time. The next call therefore
        /// sends nothing, and fails once with [`ErrorKind::Throttled`]. Only within `find_leader`, `find_offset` and `deliver`, a
        /// further request follows at once, since Kafka holds it back for at most a second.
        impl<'b, T: $io::Read + $io::Write, const N: usize> super::$connection<'b, T, N> {
            /// Returns the leader of a partition. Any broker can tell it.
            ///
            /// This takes the same memory for any number of brokers and partitions, and up to two requests. It does not create
            /// the topic.
            ///
            /// # Errors
            /// - [`ErrorCode::UnknownTopicOrPartition`], or another error code for the topic.
            /// - [`ErrorCode::LeaderNotAvailable`] during an election.
            #[doc(alias = "Metadata")]
            pub $($async)? fn find_leader(&mut self, topic: &str, partition: i32) -> Result<Leader, T::Error> {
                self.search_leader(topic, LeaderSearch::new(partition, None))$($await)*
            }

            /// Returns the leader of the partition of `writer`, as [`find_leader`](Self::find_leader) does. No other partition
            /// needs a leader.
            ///
            /// A writer [for a key](PartitionWriter::for_key) first moves to the partition that the key has now. A batch that has
            /// been sent stays in its partition while that exists.
            ///
            /// # Errors
            /// Those of `find_leader`.
            pub $($async)? fn find_leader_for(&mut self, writer: &mut PartitionWriter<'_>) -> Result<Leader, T::Error> {
                let search = LeaderSearch::new(writer.kept_partition(), writer.key_hash);
                let leader = self.search_leader(writer.topic, search)$($await)*?;
                writer.partition = leader.partition;
                Ok(leader)
            }

            $($async)? fn search_leader(&mut self, topic: &str, mut search: LeaderSearch) -> Result<Leader, T::Error> {
                for is_first in [true, false] {
                    self.settle()$($await)*?;
                    self.session.submit_metadata(topic)?;
                    self.finish_write()$($await)*?;
                    if self.until(|session| search.step(session))$($await)*? {
                        return Ok(search.finish()?);
                    } else if is_first {
                        self.session.continue_call();
                    }
                }
                Err(ErrorCode::LeaderNotAvailable.into())
            }

            /// Writes records as one batch, and returns the offset of the first once all in-sync replicas have them. Without
            /// records, it sends nothing, and returns -1.
            ///
            /// The broker waits up to 10 seconds for the replicas, so a timeout has to be longer.
            ///
            /// ```
            #[doc = concat!("# ", stringify!($($async)?), " fn report<T>(kafka: &mut kafka_codec::", stringify!($connection), "<'_, T>, timestamp: i64)")]
            /// # -> kafka_codec::session::io::Result<(), T::Error>
            #[doc = concat!("# where T: ", stringify!($io), "::Read + ", stringify!($io), "::Write {")]
            /// use kafka_codec::record::Record;
            ///
            /// let record = Record { timestamp, value: Some(b"21.5"), ..Default::default() };
            #[doc = concat!("let offset = kafka.produce(\"readings\", 0, [record])", $(stringify!($await),)* "?;")]
            /// # Ok(())
            /// # }
            /// ```
            ///
            /// # Errors
            /// - [`ErrorKind::BufferTooSmall`] if the request does not fit in the outgoing buffer, and
            ///   [`ErrorKind::Throttled`]. Nothing has been sent then.
            /// - [`BatchFault::Timestamp`], also before anything is sent, for a time before September 2001 other than -1. Retention
            ///   would delete such a record at once. To write records that really are so old, pass a Produce request to
            ///   [`call`](Self::call).
            /// - The broker's error code, and the errors of the transport. After these or a cancellation, the records may still
            ///   be stored, so **a retry can write them twice.** [`deliver`](Self::deliver) prevents that.
            pub $($async)? fn produce<'r>(
                &mut self,
                topic: &str,
                partition: i32,
                records: impl IntoIterator<Item = Record<'r>>,
            ) -> Result<i64, T::Error> {
                self.settle()$($await)*?;
                if !self.session.submit_produce(topic, partition, records)? {
                    return Ok(-1);
                }
                self.exchange_offset(OffsetReply::PRODUCE)$($await)*
            }

            /// Writes the records of `writer` as one batch, and empties it once all in-sync replicas have them. Returns the offset
            /// of the first, or -1 if there is no record or the broker does not tell the offset.
            ///
            /// After an error or a cancellation, the writer keeps the records. Call this again, on any connection to the leader.
            /// The broker stores them only once, except in [a few cases](PartitionWriter#duplicates).
            ///
            /// The first call on a connection asks for the cluster's id, and the first for a writer takes a producer id. Each of
            /// these takes a round trip. The broker waits up to 10 seconds for the replicas, so a timeout has to be longer. The
            /// outgoing buffer needs no room for the batch. One that does not fit takes two writes, so turn Nagle's algorithm off
            /// for it.
            ///
            /// # Errors
            /// - [`ErrorKind::Throttled`], the broker's error code, and the errors of the transport.
            /// - A code with the remedy [`Settle`](Remedy::Settle), once, if the writer's producer id no longer holds: the broker
            ///   has lost it, or the batch has been sent to another cluster or to a partition that is gone. The next call takes a
            ///   new id, so it stores the records again if an earlier attempt has stored them.
            /// - [`BatchFault::NoPartition`], with the remedy [`Locate`](Remedy::Locate), if a writer for a key has not been passed
            ///   to [`find_leader_for`](Self::find_leader_for).
            #[doc(alias("idempotent", "enable.idempotence"))]
            pub $($async)? fn deliver(&mut self, writer: &mut PartitionWriter<'_>) -> Result<i64, T::Error> {
                if writer.is_empty() {
                    return Ok(-1);
                } else if writer.partition < 0 {
                    return Err(crate::Error::new(ErrorKind::Batch(BatchFault::NoPartition), 0).into());
                }
                // Each round sends one request.
                loop {
                    self.settle()$($await)*?;
                    let Some(cluster) = self.session.cluster() else {
                        self.session.submit_cluster_metadata()?;
                        self.finish_write()$($await)*?;
                        let mut reply = ClusterReply::NEW;
                        self.until(|session| reply.step(session))$($await)*?;
                        self.session.continue_call();
                        continue;
                    };
                    writer.enter(cluster)?;
                    if writer.has_producer() {
                        break;
                    }
                    self.session.submit_init_producer_id()?;
                    let id @ 0.. = self.exchange_offset(OffsetReply::PRODUCER_ID)$($await)*? else {
                        return Err(ErrorCode::UnknownProducerId.into());
                    };
                    writer.set_producer(id, self.session.producer_epoch());
                    self.session.continue_call();
                }
                let rest = self.session.submit_batch(writer)?;
                for bytes in [self.session.unsent.take_front(usize::MAX), rest] {
                    super::$connection::write_all(&mut self.io, bytes)$($await)*?;
                }
                let offset = match self.exchange_offset(OffsetReply::PRODUCE)$($await)* {
                    Err(super::Error::Kafka(error)) => writer.handle_error(error)?,
                    result => result?,
                };
                writer.confirm();
                Ok(offset)
            }

            /// Begins to write one record whose value can be larger than memory.
            ///
            /// `record` has the key, the timestamp and the headers, and its own value is ignored. `sum` is the length and the
            /// checksum of the bytes that you then write in chunks. If they differ, the broker refuses the record.
            ///
            /// # Errors
            /// [`ErrorKind::BufferTooSmall`] if the request without the value does not fit in the outgoing buffer,
            /// [`BatchFault::Timestamp`] as for [`produce`](Self::produce), [`ErrorKind::Throttled`], and the errors of the transport.
            pub $($async)? fn produce_large(
                &mut self,
                topic: &str,
                partition: i32,
                record: Record<'_>,
                sum: ValueSum,
            ) -> Result<producing::$producing<'_, 'b, T, N>, T::Error> {
                self.settle()$($await)*?;
                let head = self.session.submit_produce_large(topic, partition, record, sum)?;
                super::$connection::write_all(&mut self.io, self.session.unsent.take_front(head))$($await)*?;
                Ok(producing::$producing::new(self, sum.len))
            }

            /// Returns the offset of the first record since `timestamp`, in milliseconds since 1970. If there is none, returns
            /// the partition's end.
            ///
            /// [`ListOffsetsTimestamp::EARLIEST`] returns the first offset that the partition still has, and
            /// [`LATEST`](ListOffsetsTimestamp::LATEST) its end. That is the offset of the next record, or of the oldest open
            /// transaction. These two take one request, and a time takes two.
            ///
            /// # Errors
            /// The broker's error code, and the errors of the transport.
            #[doc(alias("ListOffsets", "offsets_for_times"))]
            pub $($async)? fn find_offset(&mut self, topic: &str, partition: i32, timestamp: i64) -> Result<i64, T::Error> {
                // The end comes first. Otherwise, it could be after a record that is appended between the two requests.
                let mut end = None;
                loop {
                    let needs_end = timestamp >= 0 && end.is_none();
                    let asked = if needs_end { ListOffsetsTimestamp::LATEST } else { timestamp };
                    self.settle()$($await)*?;
                    self.session.submit_list_offsets(topic, partition, asked)?;
                    let offset = self.exchange_offset(OffsetReply::LIST_OFFSETS)$($await)*?;
                    if !needs_end {
                        let offset = Some(offset).filter(|offset| *offset >= 0).or(end);
                        return Ok(offset.ok_or(ErrorCode::OffsetNotAvailable)?);
                    }
                    self.session.continue_call();
                    end = Some(offset);
                }
            }

            /// Returns the next committed records of a partition.
            ///
            /// It asks for as many bytes as the incoming buffer has, but at least 16 KB and at most 1 MB. It asks for less after a
            /// response that a quota has emptied, or that had more aborted transactions than fit. The broker sends the first batch
            /// even if that is larger.
            ///
            /// A record that does not fit in `buffer` is returned as [`StreamedRecord::TooLarge`], and skipped. Keep `reader` for
            /// the next call, also after an error.
            ///
            /// ```
            #[doc = concat!("# ", stringify!($($async)?), " fn read<T>(kafka: &mut kafka_codec::", stringify!($connection), "<'_, T>)")]
            /// # -> kafka_codec::session::io::Result<(), T::Error>
            #[doc = concat!("# where T: ", stringify!($io), "::Read + ", stringify!($io), "::Write {")]
            /// let (mut reader, mut buffer) = (kafka_codec::record::PartitionReader::new(0), [0; 256]);
            /// let mut records = kafka.fetch("commands", 0, &mut reader, &mut buffer);
            #[doc = concat!("while let Some(record) = records.next()", $(stringify!($await),)* "? {")]
            ///     println!("{record:?}");
            /// }
            /// records.finish();
            /// println!("continues at {}", reader.next_offset());
            /// # Ok(())
            /// # }
            /// ```
            #[doc(alias("consume", "poll"))]
            pub fn fetch<'c, 'r>(
                &'c mut self,
                topic: &'r str,
                partition: i32,
                reader: &'r mut PartitionReader,
                buffer: &'r mut [u8],
            ) -> fetching::$fetching<'c, 'b, 'r, T, N> {
                let fetch = Fetch::new(topic, partition);
                fetching::$fetching { kafka: self, fetch, feed: RecordFeed::new(reader, buffer) }
            }

            /// Returns the values in the next committed batch of a partition, as [`Page`]s of the size of `page`. The values can
            /// be larger than memory.
            ///
            /// Keep `reader` for the next call, also after an error. A download cannot resume within a batch, so the batch then
            /// begins again. Its checksum is compared even [without checks](PartitionReader::without_crc_checks). A message in a
            /// format before Kafka 0.11 is an error.
            #[doc(alias("OTA", "firmware update"))]
            pub fn download<'c, 'r>(
                &'c mut self,
                topic: &'r str,
                partition: i32,
                reader: &'r mut PartitionReader,
                page: &'r mut [u8],
            ) -> fetching::$download<'c, 'b, 'r, T, N> {
                let fetch = Fetch::new(topic, partition);
                fetching::$download { kafka: self, fetch, feed: PageFeed::new(reader, page) }
            }

            /// Waits until a call can write its request.
            pub(super) $($async)? fn settle(&mut self) -> Result<(), T::Error> {
                while !self.session.settle()? {
                    self.fill()$($await)*?;
                }
                Ok(())
            }

            /// Writes the rest of a call's request, and returns the offset in its response.
            pub(super) $($async)? fn exchange_offset(&mut self, mut reply: OffsetReply) -> Result<i64, T::Error> {
                self.finish_write()$($await)*?;
                self.until(|session| reply.step(session))$($await)*
            }
        }
    };
}

#[cfg(feature = "embedded-io")]
calls!(Connection over embedded_io, [], [], Fetching, Download, Producing);
#[cfg(feature = "embedded-io-async")]
calls!(AsyncConnection over embedded_io_async, [async], [.await], AsyncFetching, AsyncDownload, AsyncProducing);
