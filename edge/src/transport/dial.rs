//! The choice among the IPv4 and IPv6 addresses of a host name.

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

/// The number of attempts at which no broker has responded, which wraps.
// All names share a connector. If it changed the address at each miss, two names that fail in turn could each get the same
// address for ever. So it follows sequences that have no short period.
#[derive(Clone, Copy, Debug)]
pub(super) struct Misses(u8);

impl Preference {
    /// Counts a miss, and usually prefers the other family from now on.
    pub(super) fn handle_miss(&mut self, misses: &mut Misses) {
        misses.0 = misses.0.wrapping_add(1);
        // Otherwise, `dial` has already changed the family.
        if let Self::Proven(family) = *self
            && !misses.keeps_family()
        {
            *self = Self::Guessed(family.other());
        }
    }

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

impl Misses {
    pub(super) const NONE: Self = Self(0);

    /// Returns `true` for one count in eight, at irregular distances.
    fn keeps_family(self) -> bool {
        // The multiples of 256 divided by the golden ratio are spread evenly, and so is every second or third of them.
        self.0.wrapping_mul(159) < 32
    }

    /// Returns one of the addresses of a family: the first before any miss, and a later one after the first miss.
    #[cfg(feature = "embassy-net")]
    pub(super) fn pick<A>(self, addresses: &[A]) -> Option<&A> {
        // The factor is 256 divided by the root of 2, so that this choice is independent of the family.
        addresses.get(usize::from(self.0.wrapping_mul(181)) * addresses.len() / 256)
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

#[cfg(all(test, feature = "embassy-net"))]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn a_name_gets_each_of_its_addresses_although_other_names_fail_in_between() {
        for names in 1..=6 {
            let (mut family, mut misses, mut tried) = (Family::V4, Misses::NONE, BTreeSet::new());
            for attempt in 0..40 * names {
                if attempt % names == 0 {
                    tried.insert((family == Family::V4, misses.pick(&[0, 1])));
                }
                let mut preference = Preference::Proven(family);
                preference.handle_miss(&mut misses);
                if let Preference::Guessed(next) = preference {
                    family = next;
                }
            }
            assert_eq!(tried.len(), 4, "{names} names");
        }
    }
}
