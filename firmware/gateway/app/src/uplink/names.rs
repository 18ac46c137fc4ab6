//! Resolves the brokers' names. smoltcp has no cache and waits 10 s for each DNS server, so a silent one would delay every
//! connection. If DNS is slow or fails, the name's last address is used instead, as RFC 8767 allows.

use crate::log;
use crate::settings::MAX_BROKERS;
use core::cell::RefCell;
use embassy_net::dns::DnsQueryType;
use embassy_net::{IpAddress, Stack};
use embassy_time::{Duration, with_timeout};
use heapless::Vec;

/// The time for DNS to respond about a name whose address works.
const PATIENCE: Duration = Duration::from_millis(1_500);
/// The time for any other name. It lets the second server respond, and leaves the rest of `connect_ms` for connecting.
const TIMEOUT: Duration = Duration::from_secs(12);

/// The names that were used last, oldest first. It has room for a bootstrap name too.
#[derive(Default)]
pub struct Names(RefCell<Vec<Name, { MAX_BROKERS + 1 }>>);

#[derive(Clone, Copy)]
struct Name {
    hash: u32,
    address: IpAddress,
    /// `true` if an attempt to connect has failed since the last look-up.
    is_in_doubt: bool,
}

impl Names {
    pub async fn resolve(&self, network: Stack<'_>, host: &str) -> Option<IpAddress> {
        let hash = hash_of(host);
        let works = self.find(hash).is_some_and(|name| !name.is_in_doubt);
        let query = network.dns_query(host, DnsQueryType::A);
        let response = with_timeout(if works { PATIENCE } else { TIMEOUT }, query).await;
        // embassy-net has the same error for a server's failure as for a name that does not exist.
        let fresh = response.ok().and_then(|addresses| addresses.ok()?.first().copied());
        let address = fresh.or(self.find(hash).map(|name| name.address))?;
        let mut names = self.0.borrow_mut();
        names.retain(|name| name.hash != hash);
        if names.is_full() {
            names.remove(0);
        }
        _ = names.push(Name { hash, address, is_in_doubt: false });
        Some(address)
    }

    /// Makes the next attempt wait longer for DNS, since the broker may have moved.
    pub fn doubt(&self, host: &str) {
        let hash = hash_of(host);
        self.0.borrow_mut().iter_mut().for_each(|name| name.is_in_doubt |= name.hash == hash);
    }

    fn find(&self, hash: u32) -> Option<Name> {
        self.0.borrow().iter().find(|name| name.hash == hash).copied()
    }
}

fn hash_of(host: &str) -> u32 {
    log::hash(format_args!("{host}"))
}
