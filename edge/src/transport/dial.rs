//! The choice between the IPv4 and the IPv6 address of a host name.

use core::future::pending;
use core::net::IpAddr;
use embassy_futures::select::{Either, select};
use embassy_time::{Duration, Timer};
use embedded_io_async::ErrorKind;
use embedded_nal_async::AddrType;

/// The time after which a silent address gives way to one of the other family. Without a route, stacks often report nothing.
const FALLBACK_DELAY: Duration = Duration::from_secs(3);

/// The family to try first.
// Racing both addresses, as in RFC 8305, would take a second socket.
#[derive(Clone, Copy, Debug)]
pub(super) enum Preference {
    /// The resolver chooses.
    None,
    /// The last connection used this family, so it gets all the time that it needs.
    Proven(Family),
    /// The last attempt failed. The order alternates, so on a slow link each family in turn gets the time after the fallback.
    Guessed(Family),
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) enum Family {
    V4,
    V6,
}

impl Preference {
    /// Connects to an address of a name, and if that fails, to one of the other family. `queries` has the default order.
    pub(super) async fn dial<A: Copy + Into<IpAddr>, T>(
        &mut self,
        queries: &[AddrType],
        resolve: impl AsyncFn(AddrType) -> Option<A>,
        mut connect: impl AsyncFnMut(A) -> Result<T, ErrorKind>,
    ) -> Result<T, ErrorKind> {
        let first = self.find(queries, &resolve).await.ok_or(ErrorKind::AddrNotAvailable)?;
        let family = Family::of(first);
        let is_proven = matches!(*self, Self::Proven(proven) if proven == family);
        // A timeout drops this future, so the failure is recorded in advance.
        *self = Self::Guessed(family.other());
        let find_other = async || {
            resolve(family.other().query()).await.filter(|other| Family::of(*other) != family)
        };
        let fallback = async {
            Timer::after(FALLBACK_DELAY).await;
            if !is_proven && let Some(other) = find_other().await {
                return other;
            }
            pending().await
        };
        let second = match select(connect(first), fallback).await {
            Either::First(Ok(connection)) => {
                *self = Self::Proven(family);
                return Ok(connection);
            }
            Either::First(Err(error)) => Err(error),
            Either::Second(other) => Ok(other),
        };
        let second = match second {
            Ok(other) => other,
            // The family has worked, so the broker is probably down. The other address might be silent until the timeout.
            Err(error) if is_proven => return Err(error),
            Err(error) => find_other().await.ok_or(error)?,
        };
        connect(second).await.inspect(|_| *self = Self::Proven(family.other()))
    }

    async fn find<A>(
        self,
        queries: &[AddrType],
        resolve: &impl AsyncFn(AddrType) -> Option<A>,
    ) -> Option<A> {
        let preferred = match self {
            Self::None => None,
            Self::Proven(family) | Self::Guessed(family) => Some(family.query()),
        };
        let others = queries.iter().filter(|query| Some(*query) != preferred.as_ref());
        for query in preferred.iter().chain(others) {
            if let Some(address) = resolve(query.clone()).await {
                return Some(address);
            }
        }
        None
    }
}

impl Family {
    fn of(address: impl Into<IpAddr>) -> Self {
        if address.into().is_ipv4() { Self::V4 } else { Self::V6 }
    }

    fn other(self) -> Self {
        match self {
            Self::V4 => Self::V6,
            Self::V6 => Self::V4,
        }
    }

    fn query(self) -> AddrType {
        match self {
            Self::V4 => AddrType::IPv4,
            Self::V6 => AddrType::IPv6,
        }
    }
}
