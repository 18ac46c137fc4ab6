//! The causes of problems.

use crate::status::report::Trouble;
use kafka_codec::ErrorCode;

/// The cause of a problem.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Cause {
    Unreachable(embedded_io_async::ErrorKind),
    InvalidAddress,
    TimedOut,
    Disconnected,
    Refused(ErrorCode),
    Authentication(ErrorCode),
    UnsupportedApi,
    Limit(Limit),
    Unreadable(kafka_codec::ErrorKind),
    StoreFailed,
    RecordsLost,
}

/// A capacity of the client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Limit {
    Topics,
    ProducerPartitions,
    ConsumerPartitions,
    Strings,
    RequestBuffer,
    FetchBuffer,
}

impl From<Cause> for Trouble {
    fn from(cause: Cause) -> Self {
        match cause {
            Cause::Unreachable(kind) => Self::Unreachable(kind),
            Cause::InvalidAddress => Self::Address,
            Cause::TimedOut => Self::NoAnswer,
            Cause::Disconnected => Self::Disconnected,
            Cause::Refused(error) => Self::Refused(error),
            Cause::Authentication(error) => Self::Login(error),
            Cause::UnsupportedApi => Self::Unsupported,
            Cause::Limit(Limit::Topics | Limit::ProducerPartitions | Limit::ConsumerPartitions) => {
                Self::Partitions
            }
            Cause::Limit(Limit::Strings | Limit::RequestBuffer | Limit::FetchBuffer) => {
                Self::Memory
            }
            Cause::Unreadable(kind) => Self::Unreadable(kind),
            Cause::StoreFailed | Cause::RecordsLost => Self::Store,
        }
    }
}
