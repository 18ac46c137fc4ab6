//! The causes for which `serve` returns.

use crate::error::{self, Error, ErrorCode, SessionFault};
use crate::gateway::Stop;
use crate::gateway::brokers::{MAX_HOST, Overflow};
use core::fmt;
use embedded_io_async::ErrorKind;

/// The cause for which [`Gateway::serve`](crate::gateway::Gateway::serve) has returned. Log it, since the client sees only
/// a closed connection. [`Closed`](Self::Closed) and [`Idle`](Self::Idle) are the normal ones.
///
/// [`Site::handle_response_end`](super::Site::handle_response_end) also gets three of these variants, as the reason to
/// disconnect one of several clients that share a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum End {
    /// The client has closed its side. The broker has read all its requests, and it has got the responses that it could
    /// still take.
    Closed,
    /// The client has sent no request for [`idle_ms`](super::Timeouts::idle_ms), or [`Site::evict`](super::Site::evict)
    /// has returned.
    Idle,
    /// The client has closed its side in the middle of a request, of which the broker carries out nothing.
    Truncated,
    /// The client's transport has failed, or the client has stalled, which is [`TimedOut`](ErrorKind::TimedOut). A client
    /// that has given up before a broker has responded is [`ConnectionAborted`](ErrorKind::ConnectionAborted).
    Client(ErrorKind),
    /// No address has accepted a connection, or the port's own broker has not. This is the error of the last attempt.
    Unreachable(ErrorKind),
    /// The broker has closed the connection.
    BrokerClosed,
    /// The broker has closed the connection before it has listed the brokers, as it does if it expects TLS or a login.
    BrokerClosedEarly,
    /// The broker's transport has failed, or the broker has stalled, which is [`TimedOut`](ErrorKind::TimedOut).
    Broker(ErrorKind),
    /// The client means another broker, and finds it when it connects again. Either the port has a new broker or has just
    /// lost its own, or the broker has responded with `NotLeaderOrFollower` or `NotCoordinator` for three seconds.
    WrongBroker,
    /// The client has named another broker or cluster than the one that it has reached (KIP-1242), as it can after a
    /// change of ports. It does not get the broker's `RebootstrapRequired`, and connects again.
    UnexpectedBroker,
    /// The gateway's login has failed. A wrong password is a [`Refused`](crate::SessionFault::Refused).
    /// [`BufferTooSmall`](crate::ErrorKind::BufferTooSmall) has a size for the gateway's whole buffer.
    Login(Error),
    /// The gateway does not log in or renew its session, since its last login at this broker has failed. All connections
    /// to the broker share this backoff, which grows from 1 to 30 seconds.
    LoginBackoff,
    /// The cluster has more brokers than the table has ports for them, which is this number.
    TooManyBrokers(u16),
    /// The host of the broker with this id has more than 253 bytes.
    HostTooLong(i32),
    /// A frame cannot pass.
    Stopped(Stop),
}

/// The refusal of a listener without SASL.
const NO_SASL: error::ErrorKind =
    error::ErrorKind::Session(SessionFault::Refused(ErrorCode::IllegalSaslState));

impl End {
    /// Returns `true` if the program should reset the client's connection (TCP's RST) instead of closing it, since the
    /// client should try again. franz-go takes an early close for a wrong setting, and fails the records that wait.
    /// kafka-go does not notice the close of an idle connection, and would lose its next record with acks 0.
    ///
    /// A reset discards unsent bytes, so let the last response leave first. `serve` has flushed it, which is enough on
    /// embassy-net. On tokio, a flush does not wait, and the example `firmware_proxy` shows what to do.
    pub const fn needs_reset(self) -> bool {
        matches!(
            self,
            Self::Idle
                | Self::Unreachable(_)
                | Self::BrokerClosedEarly
                | Self::Broker(_)
                | Self::WrongBroker
                | Self::UnexpectedBroker
                | Self::Login(_)
                | Self::LoginBackoff
        )
    }

    pub(super) fn of(overflow: Overflow) -> Self {
        match overflow {
            Overflow::Ports(count) => Self::TooManyBrokers(count),
            Overflow::Host(id) => Self::HostTooLong(id),
        }
    }
}

impl fmt::Display for End {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Closed => f.write_str("the client has closed the connection"),
            Self::Idle => f.write_str("the connection was idle"),
            Self::Truncated => f.write_str("the client has left in the middle of a request"),
            Self::Client(ErrorKind::TimedOut) => f.write_str("the client has stalled"),
Self::Client(ErrorKind::ConnectionAborted) => f.write_str("the client has given up"),
            Self::Client(kind) => write!(f, "the connection to the client has failed: {kind:?}"),
            Self::Unreachable(kind) => write!(f, "cannot connect to a broker: {kind:?}"),
            Self::BrokerClosed => f.write_str("the broker has closed the connection"),
            Self::BrokerClosedEarly => f.write_str(
                "the broker has closed the connection at its start: it may expect TLS or a login",
            ),
            Self::Broker(ErrorKind::TimedOut) => f.write_str("the broker has not responded in time"),
            Self::Broker(kind) => write!(f, "the connection to the broker has failed: {kind:?}"),
            Self::WrongBroker => f.write_str(
                "the port has another broker, or this one keeps saying that it is not the leader or coordinator",
            ),
            Self::UnexpectedBroker => {
                f.write_str("the client expects another broker or cluster id, and has to connect again")
            }
            Self::Login(Error { kind: NO_SASL, .. }) => {
                f.write_str("the gateway's login has failed: this port of the broker takes no login")
            }
            Self::Login(error) => write!(f, "the gateway's login has failed: {}", error.kind),
            Self::LoginBackoff => f.write_str("the gateway waits before it tries its login again"),
            Self::TooManyBrokers(ports) => {
                write!(f, "the cluster has more brokers than the gateway's {ports} ports for them")
            }
            Self::HostTooLong(id) => {
                write!(f, "the host name of broker {id} is too long: the limit is {MAX_HOST} bytes")
            }
            Self::Stopped(stop) => stop.fmt(f),
        }
    }
}

impl core::error::Error for End {}
