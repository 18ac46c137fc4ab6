//! Translates between the client's causes and the codes.

use crate::code::*;
use core::ffi::c_int;
use embedded_io_async::ErrorKind;
use kafka_edge::{Cause, Limit, SelectionFault, StoreFault, TlsFault};

const TLS_FAULTS: [(c_int, TlsFault); 10] = [
    (KAFKA_EDGE_ERROR_TLS, TlsFault::Other),
    (KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA, TlsFault::UnknownCa),
    (KAFKA_EDGE_ERROR_TLS_WRONG_NAME, TlsFault::WrongName),
    (KAFKA_EDGE_ERROR_TLS_EXPIRED, TlsFault::Expired),
    (KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE, TlsFault::BadCertificate),
    (KAFKA_EDGE_ERROR_TLS_VERSION, TlsFault::ProtocolVersion),
    (KAFKA_EDGE_ERROR_TLS_ALGORITHM, TlsFault::UnsupportedAlgorithm),
    (KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE, TlsFault::NoHandshake),
    (KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED, TlsFault::ClientCertificateRequired),
    (KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REFUSED, TlsFault::ClientCertificateRefused),
];

/// Returns the cause for the error of a transport. Any other code means that the broker is unreachable.
pub(crate) fn cause_of(code: c_int) -> Cause {
    match code {
        KAFKA_EDGE_ERROR_HOST_NOT_FOUND => Cause::Unreachable(ErrorKind::AddrNotAvailable),
        KAFKA_EDGE_ERROR_CONNECTION_REFUSED => Cause::Unreachable(ErrorKind::ConnectionRefused),
        KAFKA_EDGE_ERROR_TIMED_OUT => Cause::TimedOut,
        KAFKA_EDGE_ERROR_DISCONNECTED => Cause::Disconnected,
        _ => match TLS_FAULTS.iter().find(|(known, _)| *known == code) {
            Some((_, fault)) => Cause::Tls(*fault, ErrorKind::InvalidData),
            None => Cause::Unreachable(ErrorKind::NotConnected),
        },
    }
}

/// Returns the code for the result of a call, which is `None` while the call has to be repeated.
pub(crate) fn code_of_result(result: Option<core::result::Result<(), Cause>>) -> Result<c_int> {
    Ok(ok_if(result.transpose().map_err(code_of)?.is_some()))
}

pub(crate) fn code_of(cause: Cause) -> c_int {
    match cause {
        Cause::Unreachable(ErrorKind::AddrNotAvailable) => KAFKA_EDGE_ERROR_HOST_NOT_FOUND,
        Cause::Unreachable(ErrorKind::ConnectionRefused) => KAFKA_EDGE_ERROR_CONNECTION_REFUSED,
        Cause::Unreachable(_) => KAFKA_EDGE_ERROR_UNREACHABLE,
        Cause::TimedOut => KAFKA_EDGE_ERROR_TIMED_OUT,
        Cause::Disconnected => KAFKA_EDGE_ERROR_DISCONNECTED,
        Cause::Tls(fault, _) => {
            let known = TLS_FAULTS.iter().find(|(_, known)| *known == fault);
            known.map_or(KAFKA_EDGE_ERROR_TLS, |(code, _)| *code)
        }
        Cause::InvalidAddress => KAFKA_EDGE_ERROR_ADDRESS,
        Cause::TlsRequired | Cause::TlsExpected => KAFKA_EDGE_ERROR_TLS_REQUIRED,
        Cause::Authentication(_) => KAFKA_EDGE_ERROR_AUTHENTICATION,
        Cause::Refused(_) => KAFKA_EDGE_ERROR_BROKER,
        Cause::UnsupportedApi => KAFKA_EDGE_ERROR_UNSUPPORTED_API,
        Cause::Undecodable(..) => KAFKA_EDGE_ERROR_UNDECODABLE,
        Cause::ClusterReplaced => KAFKA_EDGE_ERROR_CLUSTER_REPLACED,
        Cause::InvalidTopicName => KAFKA_EDGE_ERROR_TOPIC_NAME,
        Cause::Limit(Limit::Topics | Limit::ProducerPartitions) => KAFKA_EDGE_ERROR_PRODUCER_SLOTS,
        Cause::Limit(Limit::ConsumerPartitions) => KAFKA_EDGE_ERROR_CONSUMER_SLOTS,
        Cause::Limit(Limit::SaslChallenge) => KAFKA_EDGE_ERROR_AUTHENTICATION,
        Cause::Limit(_) => KAFKA_EDGE_ERROR_BUFFERS,
        Cause::Unreadable(_) => KAFKA_EDGE_ERROR_UNREADABLE,
        Cause::TopicRecreated => KAFKA_EDGE_ERROR_TOPIC_RECREATED,
        Cause::LogTruncated => KAFKA_EDGE_ERROR_LOG_TRUNCATED,
        Cause::Selection(SelectionFault::InGroup) => KAFKA_EDGE_ERROR_IN_GROUP,
        Cause::Selection(SelectionFault::Conflict) => KAFKA_EDGE_ERROR_OTHER_PARTITIONS,
        Cause::Selection(SelectionFault::NotAssigned) => KAFKA_EDGE_ERROR_NOT_ASSIGNED,
        Cause::Selection(_) => KAFKA_EDGE_ERROR_ARGUMENT,
        Cause::PartitionLost => KAFKA_EDGE_ERROR_PARTITION_LOST,
        Cause::UnreadRecord => KAFKA_EDGE_ERROR_UNREAD_RECORD,
        Cause::IncompleteValue => KAFKA_EDGE_ERROR_INCOMPLETE_VALUE,
        Cause::KeyMayHaveMoved => KAFKA_EDGE_ERROR_KEY_MAY_HAVE_MOVED,
        Cause::NoOffsetStore => KAFKA_EDGE_ERROR_NO_OFFSET_STORE,
        Cause::SessionExpired | Cause::PollIntervalExceeded => KAFKA_EDGE_ERROR_MEMBERSHIP_ENDED,
        Cause::Throttled | Cause::Rebalancing => KAFKA_EDGE_ERROR_CONNECTION_BLOCKED,
        Cause::RebalanceHeldUp => KAFKA_EDGE_ERROR_REBALANCE_HELD_UP,
        Cause::StoreFailed => KAFKA_EDGE_ERROR_FLASH,
        Cause::RecordsLost => KAFKA_EDGE_ERROR_RECORDS_LOST,
        Cause::StateLost => KAFKA_EDGE_ERROR_STATE_LOST,
        Cause::Store(StoreFault::NewerFormat) => KAFKA_EDGE_ERROR_STORE_FORMAT,
        Cause::Store(StoreFault::RegionChanged) => KAFKA_EDGE_ERROR_STORE_REGION,
        Cause::Store(StoreFault::BufferTooSmall) => KAFKA_EDGE_ERROR_STORE_BUFFER,
        Cause::Store(StoreFault::NoRoomForValues) => KAFKA_EDGE_ERROR_STORE_TOO_SMALL,
        Cause::Store(StoreFault::WornOut) => KAFKA_EDGE_ERROR_FLASH_WORN_OUT,
        Cause::ClockNotSet => KAFKA_EDGE_ERROR_CLOCK_NOT_SET,
        Cause::InheritedRecords => KAFKA_EDGE_ERROR_INHERITED,
        _ => KAFKA_EDGE_ERROR_OTHER,
    }
}
