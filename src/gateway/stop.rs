//! The causes for which a gateway stops.

use crate::error::{Error, ErrorCode};
use crate::schema::{ApiKey, Role};
use core::fmt;

/// The cause for which a [`Gateway`](super::Gateway) has stopped. The program has to close both connections.
///
/// It prints as, for example, `Produce v9 request: the filter forbids one of its topics`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Stop {
    /// The API of the frame, or [`ApiKey::NONE`] if the gateway has stopped before it knew one.
    pub api_key: ApiKey,
    /// The version of the request, or -1 if the API is not known.
    pub version: i16,
    /// [`Role::Request`] for bytes from the client, and [`Role::Response`] for bytes from the broker.
    pub role: Role,
    /// The reason why the frame does not pass.
    pub reason: StopReason,
}

/// The reason for a [`Stop`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum StopReason {
    /// The frame is malformed. The byte offset counts from the start of its header.
    Malformed(Error),
    /// The peer speaks TLS, which has to end before the gateway.
    Tls,
    /// The API does not pass: the program's look-up function does not return it, or the filter cannot check it.
    UnsupportedApi,
    /// The API passes only in other versions.
    UnsupportedVersion,
    /// The filter forbids a topic of the message, or its name is not UTF-8.
    ForbiddenTopic,
    /// The filter cannot check the request, since it has a tagged field with this unknown tag.
    UnknownTag(u32),
    /// The program has refused the message with this code. The client does not get the code.
    Refused(ErrorCode),
    /// The program has returned a value that cannot replace the old one, as with [`patch`](crate::patch()).
    InvalidValue(Error),
    /// The program has changed `acks` to 0 or from 0, so the client and the broker would disagree on whether a response
    /// follows.
    ChangedAcks,
    /// The program has no port for the broker with this id.
    NoPort(i32),
    /// The response does not belong to the oldest request in flight, or there is no such request.
    UnexpectedResponse,
    /// The start of the frame, a host, or a name or id that the filter checks does not fit into its part of the buffer.
    BufferTooSmall,
    /// With the gateway's host, a string or the frame would be longer than Kafka allows.
    TooLong,
    /// The program has passed a length to [`received`](super::Pipe::received) or [`sent`](super::Pipe::sent) that is
    /// larger than the space or the output.
    Overrun,
    /// The request asks for the configs of a resource of this type, and the filter allows only those of topics.
    ForbiddenResource(i8),
    /// The filter forbids a group id or transactional id of the request, or that id is not UTF-8. A FindCoordinator request
    /// for any other type of key has this reason too.
    ForbiddenId,
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { api_key, version, role, reason } = *self;
        match api_key.name() {
            Some(name) => write!(f, "{name} v{version} ")?,
            None if api_key == ApiKey::NONE => {}
            None => write!(f, "API {api_key} v{version} ")?,
        }
        write!(f, "{}: {reason}", if role == Role::Request { "request" } else { "response" })
    }
}

impl fmt::Display for StopReason {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Malformed(error) => write!(f, "the frame is malformed: {error}"),
            Self::Tls => f.write_str("the peer speaks TLS, which has to end before the gateway"),
            Self::UnsupportedApi => f.write_str("the gateway does not pass this API"),
            Self::UnsupportedVersion => f.write_str("the gateway does not pass this version"),
            Self::ForbiddenTopic => f.write_str("the filter forbids one of its topics"),
            Self::ForbiddenId => f.write_str("the filter forbids its group id or transactional id"),
            Self::ForbiddenResource(kind) => {
                write!(f, "the filter allows only topics, and no resource of type {kind}")
            }
            Self::UnknownTag(tag) => write!(f, "the filter cannot check the unknown tag {tag}"),
            Self::Refused(code) => write!(f, "the program has refused it with {code}"),
            Self::InvalidValue(error) => write!(f, "the program's new value is invalid: {error}"),
            Self::ChangedAcks => f.write_str("the program cannot change acks to 0 or from 0"),
            Self::NoPort(broker) => write!(f, "the program has no port for broker {broker}"),
            Self::UnexpectedResponse => {
                f.write_str("it does not belong to the oldest request: is the peer a Kafka broker?")
            }
            Self::BufferTooSmall => f.write_str(
                "the start of the frame, a host, a topic's name or an id does not fit: use a larger buffer",
            ),
            Self::TooLong => f.write_str("it would be too long with the gateway's host"),
            Self::Overrun => {
                f.write_str("the program has reported more bytes than the space or the output had")
            }
        }
    }
}

impl core::error::Error for Stop {}
