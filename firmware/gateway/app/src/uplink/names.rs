//! Resolves the brokers' names. smoltcp has no cache and waits 10 s for each DNS server, so a silent one would delay every
//! connection. If DNS is slow, the last address that has worked is used instead, as RFC 8767 allows.

use crate::log;
use crate::settings::MAX_BROKERS;
use core::cell::RefCell;
use embassy_net::dns::DnsQueryType;
use embassy_net::{IpAddress, Stack};
use embassy_time::{Duration, with_timeout};
use heapless::Vec;

/// The time for DNS to respond about a known name.
const PATIENCE: Duration = Duration::from_millis(1_500);

/// The hashes and addresses of the names that were used last, oldest first. It has room for a bootstrap name too.
#[derive(Default)]
pub struct Names(RefCell<Vec<(u32, IpAddress), { MAX_BROKERS + 1 }>>);

impl Names {
    pub async fn resolve(&self, network: Stack<'_>, host: &str) -> Option<IpAddress> {
        let hash = hash_of(host);
        let known = self.0.borrow().iter().find(|(other, _)| *other == hash).map(|it| it.1);
        // `serve` ends an attempt sooner than a minute.
        let patience = if known.is_some() { PATIENCE } else { Duration::from_secs(60) };
        let query = with_timeout(patience, network.dns_query(host, DnsQueryType::A)).await;
        let Ok(response) = query else { return known };
        let address = *response.ok()?.first()?;
        self.forget(host);
        let mut names = self.0.borrow_mut();
        if names.is_full() {
            names.remove(0);
        }
        _ = names.push((hash, address));
        Some(address)
    }

    /// Makes the next attempt wait for DNS, since the broker may have moved.
    pub fn forget(&self, host: &str) {
        let hash = hash_of(host);
        self.0.borrow_mut().retain(|(other, _)| *other != hash);
    }
}

fn hash_of(host: &str) -> u32 {
    log::hash(format_args!("{host}"))
}
