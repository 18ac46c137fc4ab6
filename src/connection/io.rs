//! Connections over a transport: `Connection` over `embedded-io`, `AsyncConnection` over
//! `embedded-io-async`.
//!
//! To close the socket, use the transport itself. `Timed` adds a timeout to an async one. For the sockets of the standard library,
//! and TLS streams over them, there is `StdStream`.
//!
//! The calls `find_leader`, `produce`, `deliver`, `produce_large`, `find_offset`, `fetch` and `download` each do a whole job for
//! one partition. The other methods send any request, and the rest of this page is about those.
//!
//! # When something goes wrong
//! After any error of the transport, connect again. After other errors, `is_open` tells if the connection can still be used.
//! With `restart` or `reconnect`, a connection goes on over a new transport, with the same buffers:
//!
//! ```no_run
//! # #[cfg(feature = "std")]
//! # mod example {
//! use kafka_codec::api::metadata::MetadataRequest;
//! use kafka_codec::session::io::{Error, StdStream};
//! use kafka_codec::{Connection, compose};
//! use std::net::TcpStream;
//!
//! struct Monitor {
//!     kafka: Connection<'static, StdStream<TcpStream>>,
//! }
//!
//! impl Monitor {
//!     /// Creates a monitor, even if the broker cannot be reached yet.
//!     fn new() -> Self {
//!         let (incoming, outgoing) = (vec![0; 16_384].leak(), vec![0; 1_024].leak());
//!         Self { kafka: Connection::closed("monitor", incoming, outgoing) }
//!     }
//!
//!     fn is_there(&mut self, topic: &str) -> Result<bool, Box<dyn std::error::Error>> {
//!         if !self.kafka.is_open() {
//!             self.kafka.reconnect("localhost:9092")?;
//!         }
//!         let metadata = self.kafka.call(&compose!(MetadataRequest { topics: None }));
//!         let is_there = metadata.map(|metadata| metadata.leader(topic, 0).is_ok());
//!         if let Err(Error::Io(_)) = is_there {
//!             self.kafka.session_mut().close();
//!         }
//!         Ok(is_there?)
//!     }
//! }
//! # }
//! ```
//!
//! After an error code of the broker, [`ErrorCode::remedy`](crate::ErrorCode::remedy) tells what to do next: send the
//! same request again, wait, find another broker, or give up.
//!
//! # Timeouts and cancellation
//! - **A write or flush that does not finish closes the connection,** whether it fails, times out or is cancelled. A modem may
//!   have sent bytes that it does not report, and a TLS library may use a nonce again.
//! - **A read can time out or be cancelled at any point,** provided that the transport loses no bytes then. The connection stays
//!   open, except during a login, and skips the rest of the response later. Only `receive` keeps its request, so that you can
//!   repeat it. To stop waiting for that response, call [`give_up`](crate::session::BufferedSession::give_up).
//!
//! # Stack
//! Each move of a large value can take its size in stack, or in a future. A [`compose!`](crate::compose!) that owns an array
//! takes up to three times its size, and a transport with buffers of its own up to twice. So let requests borrow large values,
//! and pass a large transport as `&mut transport`. The module [`capture`](mod@crate::capture#stack) has the figures for its structs.

// `connection` moves the bytes, `logins` and `requests` have the methods of both types of connections, and `tcp` the sockets
// of the standard library. `upload` sends a request that is larger than the buffer, and `keep` copies a response of any size
// into a vector. `events` reads a response field by field. `typed` gives the result of a future its type. `no_flush` adapts
// sockets whose `flush` waits, and `timed` those without a timeout. `calls` has the calls for one partition, with `producing` and
// `fetching` for their results.

mod calls;
mod connection;
mod events;
mod fetching;
#[cfg(feature = "std")]
mod keep;
mod logins;
#[cfg(feature = "embedded-io-async")]
mod no_flush;
mod producing;
mod requests;
#[cfg(feature = "std")]
mod tcp;
#[cfg(feature = "embedded-io-async")]
mod timed;
#[cfg(feature = "embedded-io-async")]
mod typed;
mod upload;

#[cfg(feature = "embedded-io-async")]
pub use connection::AsyncConnection;
#[cfg(feature = "embedded-io")]
pub use connection::Connection;
#[cfg(feature = "embedded-io-async")]
pub(crate) use connection::pause;
#[cfg(feature = "embedded-io-async")]
pub use events::AsyncEvents;
#[cfg(feature = "embedded-io")]
pub use events::Events;
#[cfg(feature = "embedded-io-async")]
pub use fetching::{AsyncDownload, AsyncFetching};
#[cfg(feature = "embedded-io")]
pub use fetching::{Download, Fetching};
#[cfg(feature = "embedded-io-async")]
pub use no_flush::NoFlush;
#[cfg(feature = "embedded-io-async")]
pub use producing::AsyncProducing;
#[cfg(feature = "embedded-io")]
pub use producing::Producing;
#[cfg(feature = "std")]
pub use tcp::StdStream;
#[cfg(feature = "embedded-io-async")]
pub use timed::{Timed, TimedError};
#[cfg(feature = "embedded-io-async")]
pub use typed::Typed;
#[cfg(feature = "embedded-io-async")]
pub use upload::asynchronous::AsyncUpload;
#[cfg(feature = "embedded-io")]
pub use upload::blocking::Upload;

use crate::api::fetch::{FetchResponse, PartitionData};
use crate::api::produce::PartitionProduceResponse;
use crate::error::{BatchFault, ErrorCode, ErrorKind, Remedy, SessionFault};
use crate::schema::FieldId;
use core::fmt;

/// An error on a connection. `{:?}` prints the same sentence as `{}`.
///
/// `Connection::is_open` tells if the connection can still be used.
#[derive(Clone, Copy, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Error<E> {
    /// The transport failed, so connect again. The connection is closed, except after a read that has timed out.
    Io(E),
    /// Any other error, such as malformed bytes, a buffer that is too small, or an error code of the broker.
    /// [`SessionFault::Closed`] means that the stream has ended.
    Kafka(crate::Error),
}

/// The result of a call on a connection.
pub type Result<T, E> = core::result::Result<T, Error<E>>;

impl<E> Error<E> {
    /// Returns what a program should do after this error of a call such as `produce` or `fetch`.
    ///
    /// | Error | Remedy |
    /// |---|---|
    /// | REQUEST_TIMED_OUT | [`Locate`](Remedy::Locate), since a leader that has been replaced responds with it for ever |
    /// | POLICY_VIOLATION for Produce or Fetch | [`Wait`](Remedy::Wait), since Azure Event Hubs throttles with it |
    /// | Any other error code of the broker | [That of the code](crate::ErrorCode::remedy) |
    /// | A quota is exceeded | [`Wait`](Remedy::Wait), for at least [`throttle_time_ms`](Self::throttle_time_ms) |
    /// | A response lists more aborted transactions than fit | [`Repeat`](Remedy::Repeat) |
    /// | The connection has failed or timed out, or bytes are damaged | [`Locate`](Remedy::Locate): connect again, and find the leader |
    /// | A buffer is too small, a batch cannot be decompressed, or the request is invalid | [`GiveUp`](Remedy::GiveUp) |
    ///
    /// If the same batch is damaged each time, the damage is on the broker. Only the `skip_batch` of a fetch gets past it.
    #[must_use]
    pub const fn remedy(&self) -> Remedy {
        use {BatchFault as B, ErrorKind as K, SessionFault as S};
        const RECORDS: &[FieldId] = &[
            PartitionProduceResponse::error_code.id(),
            FetchResponse::error_code.id(),
            PartitionData::error_code.id(),
        ];
        let Self::Kafka(error) = self else { return Remedy::Locate };
        match error.kind {
            K::Session(S::Refused(ErrorCode::RequestTimedOut)) => Remedy::Locate,
            K::Session(S::Refused(ErrorCode::PolicyViolation)) if error.field.is_among(RECORDS) => {
                Remedy::Wait
            }
            K::Session(S::Refused(code)) => code.remedy(),
            K::Throttled { .. } => Remedy::Wait,
            K::Batch(B::Transactions) => Remedy::Repeat,
            // These come from the program or the configuration, or from a batch whose checksum matches.
            K::BufferTooSmall { .. }
            | K::ResponseTooLarge { .. }
            | K::CaptureOverflow { .. }
            | K::CompressedBatch { .. }
            | K::TooLong { .. }
            | K::GapLength { .. }
            | K::TooManyGaps { .. }
            | K::NotInVersion
            | K::UnsupportedVersion { .. }
            | K::FieldOrder
            | K::FieldType
            | K::Structure
            | K::Batch(B::Delta | B::Codec | B::Compressed | B::Control)
            | K::Batch(B::Undelivered | B::Timestamp)
            | K::Session(
                S::Authentication | S::NoVersion(_) | S::UnidentifiedTopic | S::NoApiKey,
            ) => Remedy::GiveUp,
            _ => Remedy::Locate,
        }
    }

    /// Returns `true` if the records themselves are refused: they are too large, are invalid for the topic, or have a timestamp that
    /// is not accepted. Sending them again is of no use, but others would be stored. So a writer goes on after
    /// [`clear`](crate::record::PartitionWriter::clear), which drops the whole batch, even if only one of its records is at fault.
    ///
    /// After any other error, keep the records. Even if the remedy is [`GiveUp`](Remedy::GiveUp), they are stored once someone
    /// corrects the password or grants the permission.
    #[must_use]
    pub const fn refuses_records(&self) -> bool {
        use ErrorCode::{InvalidRecord, InvalidTimestamp, MessageTooLarge, RecordListTooLarge};
        let Self::Kafka(error) = self else { return false };
        matches!(
            error.kind,
            ErrorKind::Batch(BatchFault::Timestamp)
                | ErrorKind::Session(SessionFault::Refused(
                    MessageTooLarge | RecordListTooLarge | InvalidRecord | InvalidTimestamp
                ))
        )
    }

    /// Returns the least time to wait before the next call, in milliseconds. It is 0 unless a [quota](ErrorKind::Throttled)
    /// is exceeded.
    #[must_use]
    pub const fn throttle_time_ms(&self) -> u32 {
        match self {
            Self::Kafka(crate::Error { kind: ErrorKind::Throttled { time_ms }, .. }) => *time_ms,
            _ => 0,
        }
    }
}

impl<E> From<crate::Error> for Error<E> {
    fn from(error: crate::Error) -> Self {
        Self::Kafka(error)
    }
}

impl<E> From<crate::ErrorCode> for Error<E> {
    fn from(code: crate::ErrorCode) -> Self {
        Self::Kafka(code.into())
    }
}

impl<E: fmt::Debug> fmt::Display for Error<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            // `embedded-io` requires only `Debug` of its errors.
            Self::Io(error) => write!(f, "transport: {error:?}"),
            Self::Kafka(error) => write!(f, "{error}"),
        }
    }
}

impl<E: fmt::Debug> fmt::Debug for Error<E> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl<E: fmt::Debug> core::error::Error for Error<E> {}
