//! DNS servers that fail after the gateway has learned the brokers' address.

use crate::cloud::UP;
use crate::peer::{Peer, api_versions};
use crate::setup::Setup;
use crate::site::{DNS_SERVER, Site};
use embassy_time::Timer;
use smoltcp::wire::DnsRcode;
use std::net::Ipv4Addr;

cases![
    the_known_address_is_used_after_an_error_of_dns,
    the_known_address_outlasts_failed_attempts,
    the_known_address_outlasts_failed_attempts_and_silent_dns_servers,
    the_second_dns_server_corrects_an_address_that_has_failed,
];

/// Waits until all connections have closed. Returns `true` if a client is then served on a new one.
async fn connects(site: &'static Site) -> bool {
    Timer::after_secs(130).await;
    let (mut peer, handshakes) = (Peer::new(site, site.port_of(UP, 0)).await, site.handshakes());
    let is_served = peer.ask(&api_versions()).await.is_some();
    assert!(!is_served || site.handshakes() > handshakes, "a connection has stayed open");
    peer.reset().await;
    is_served
}

async fn fail_to_connect(site: &'static Site) {
    site.network.borrow_mut().link.set_down(true);
    assert!(!connects(site).await);
    site.network.borrow_mut().link.set_down(false);
}

fn the_known_address_is_used_after_an_error_of_dns(setup: Setup) {
    setup.run(async |site| {
        assert!(connects(site).await);
        for code in [DnsRcode::ServFail, DnsRcode::Refused, DnsRcode::NXDomain] {
            site.dns_response.set(Some(Err(code)));
            assert!(connects(site).await, "{code:?}");
        }
        assert_eq!(site.logged("WARN"), 0);
    });
}

fn the_known_address_outlasts_failed_attempts(setup: Setup) {
    setup.run(async |site| {
        assert!(connects(site).await);
        site.dns_response.set(Some(Err(DnsRcode::ServFail)));
        fail_to_connect(site).await;
        assert!(connects(site).await);
    });
}

fn the_known_address_outlasts_failed_attempts_and_silent_dns_servers(setup: Setup) {
    Setup { has_local_dns_server: true, round_trip_ms: 600, ..setup }.run(async |site| {
        assert!(connects(site).await);
        site.dns_response.set(None);
        fail_to_connect(site).await;
        assert!(connects(site).await);
    });
}

fn the_second_dns_server_corrects_an_address_that_has_failed(setup: Setup) {
    Setup { has_local_dns_server: true, round_trip_ms: 600, ..setup }.run(async |site| {
        let right = site.dns_response.replace(Some(Ok(Ipv4Addr::new(198, 51, 100, 2))));
        assert!(!connects(site).await);
        site.switch_off(DNS_SERVER).await;
        site.dns_response.set(right);
        assert!(connects(site).await);
    });
}
