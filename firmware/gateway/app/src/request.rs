//! The first bytes of a request, which tell how long it can keep a connection.

use crate::apis;
use core::fmt;
use core::pin::pin;
use core::task::{Context, Poll, ready};
use embassy_net::tcp::TcpSocket;
use kafka_codec::ApiKey;
use kafka_codec::gateway::StopReason;

/// The length of a request's size and API key.
pub const HEAD_LEN: usize = size_of::<i32>() + size_of::<i16>();
/// The length above which a request is an upload. A full batch of Java's producer stays below it.
const MAX_SHORT_LEN: usize = 20_000;
/// The sizes from that of the shortest header to a broker's default `socket.request.max.bytes`.
const SIZES: core::ops::RangeInclusive<u32> = 10..=100 << 20;

/// A request whose head has been taken from its socket.
#[derive(Clone, Copy)]
pub struct Request {
    pub head: [u8; HEAD_LEN],
    /// The length of the whole frame.
    pub len: usize,
    pub kind: Kind,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Kind {
    /// A short Produce. Several can share a turn.
    Produce,
    /// A request that takes many round trips to send.
    Upload,
    /// A Fetch, which can wait for records, and can get a batch of any size.
    Fetch,
    /// A Fetch that waits at its broker. The schedule decides that while the request passes.
    Poll,
    /// A request whose response has turned out to be long.
    Download,
    /// JoinGroup or SyncGroup, whose response waits for other members.
    Join,
    Other,
}

/// The head of a client's next request, as far as it has arrived.
#[derive(Default)]
pub struct Head {
    bytes: [u8; HEAD_LEN],
    len: u8,
}

/// The thing that follows a client's last request.
#[derive(Clone, Copy)]
pub enum Next {
    Request(Request),
    Refused(Refusal),
    End,
}

/// A reason to refuse a request by its start, which costs no connection.
#[derive(Clone, Copy)]
pub enum Refusal {
    Tls,
    Size(u32),
    Api(ApiKey),
    Unfinished,
}

impl Head {
    /// Reads the rest of the head. It returns the same until the head is replaced.
    pub fn poll(&mut self, socket: &mut TcpSocket<'_>, task: &mut Context<'_>) -> Poll<Next> {
        while let Some(space @ [_, ..]) = self.bytes.get_mut(self.len.into()..) {
            match ready!(pin!(socket.read(space)).poll(task)) {
                Ok(len @ 1..) => self.len += len as u8,
                Ok(0) | Err(_) => return Poll::Ready(Next::End),
            }
        }
        Poll::Ready(Request::parse(self.bytes).map_or_else(Next::Refused, Next::Request))
    }
}

impl Request {
    pub const fn api(&self) -> ApiKey {
        let [.., high, low] = self.head;
        ApiKey(i16::from_be_bytes([high, low]))
    }

    fn parse(head: [u8; HEAD_LEN]) -> Result<Self, Refusal> {
        let [size @ .., high, low] = head;
        if let [0x16, 3, ..] = size {
            return Err(Refusal::Tls);
        }
        let size = u32::from_be_bytes(size);
        if !SIZES.contains(&size) {
            return Err(Refusal::Size(size));
        }
        let len = size_of::<i32>() + size as usize;
        let kind = match ApiKey(i16::from_be_bytes([high, low])) {
            api if apis::find(api).is_none() => return Err(Refusal::Api(api)),
            ApiKey::JOIN_GROUP | ApiKey::SYNC_GROUP => Kind::Join,
            ApiKey::FETCH => Kind::Fetch,
            _ if len > MAX_SHORT_LEN => Kind::Upload,
            ApiKey::PRODUCE => Kind::Produce,
            _ => Kind::Other,
        };
        Ok(Self { head, len, kind })
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unfinished => f.write_str("the client has not finished its request"),
            Self::Tls => StopReason::Tls.fmt(f),
            Self::Size(size) => {
                write!(f, "a request cannot have {size} bytes: is the peer a Kafka client?")
            }
            Self::Api(api) => write!(f, "API {api}: {}", StopReason::UnsupportedApi),
        }
    }
}
