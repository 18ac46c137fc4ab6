//! The shape of a site, and the options that change it.

use crate::network::{ENTRANCE, address};
use std::net::Ipv4Addr;

pub const OPTIONS: &str = "\
Options, with their defaults:
  rtt=200       The link's round trip in ms         rate=0      Its bytes a second each way, or no limit
  loss=0        The packets of 1,000 that it loses  mtu=1500    Its longest packet
  nat=0         The mean seconds until its NAT forgets all connections, or never
  lan=0         The frames of 1,000 that the local network loses
  acks=0        The ms, up to 500, by which clients delay TCP's acknowledgement of a lone segment
  produce=0     The ms that a broker takes for each Produce
  handshake=0   The ms for which each handshake has the gateway's processor. A Pico W takes 1800 with P-256
  brokers=3     Each leads a partition of plant.up  direct=0    With 1, clients do without the gateway
  backlog=0     The records in plant.down           kb=1        The KB of each, up to 1000
  forbidden=0   Further topics that the filter forbids
  sensors=0     Up to 120 with kafka-sensor         edges=0     Up to 120 devices with kafka-edge
  every=5000    The ms between their readings       together=0  With 1, they all wake at the same time
  commands=0    With 1, the edges also consume      power=0     The mean seconds until one loses power, or never
  good=8        Up to 120 random clients            faulty=4    Up to 120 that also misbehave
  shared=0      With 1, they have one address       session=0   The ms of a SASL session, or no limit
  seconds=300   The time for which these work       seed=0      The seed of the losses and the timing
  port=19000    It has to equal `first_port` in the settings
A power cut lasts up to ten minutes, which the delays include, and cannot be combined with `commands`. `random` can fail with `nat` or
`lan`, or if the sockets run out, since clients then lose their sockets. A faulty client can hold more than one.
`upload` and `download` also take linux=1, with which they run in real time, and the brokers use Linux's TCP in place of smoltcp.
That needs python3, ip, user namespaces and /dev/net/tun, and cannot be combined with `direct`.";

/// The time for which a Raspberry Pi Pico W computes in a handshake with P-256.
pub const PICO_W_HANDSHAKE_MS: u64 = 1_800;

/// The shape of a site. [`OPTIONS`] explains the fields.
#[derive(Clone, Copy)]
pub struct Setup {
    pub round_trip_ms: u64,
    pub rate: u64,
    pub loss_per_mille: u64,
    pub mtu: usize,
    pub nat_lifetime_s: u64,
    pub local_loss_per_mille: u64,
    pub ack_delay_ms: u64,
    pub produce_ms: u64,
    pub handshake_ms: u64,
    pub brokers: u16,
    pub is_direct: bool,
    pub backlog: u64,
    pub record_kb: usize,
    pub forbidden_topics: u64,
    pub sensors: u64,
    pub edges: u64,
    pub interval_ms: u64,
    pub wake_together: bool,
    pub has_commands: bool,
    pub uptime_s: u64,
    pub good_clients: u64,
    pub faulty_clients: u64,
    pub share_address: bool,
    pub session_ms: u64,
    pub seconds: u64,
    pub seed: u64,
    pub port: u16,
    pub has_linux_tcp: bool,
    /// `true` if the cluster is on the gateway's subnet, so that the gateway has to find it by ARP.
    pub is_cluster_local: bool,
    /// `true` if the gateway's first DNS server is on its subnet. The other one is in the cloud.
    pub has_local_dns_server: bool,
    pub is_live: bool,
}

impl Default for Setup {
    fn default() -> Self {
        Self {
            round_trip_ms: 200,
            rate: 0,
            loss_per_mille: 0,
            mtu: 1_500,
            nat_lifetime_s: 0,
            local_loss_per_mille: 0,
            ack_delay_ms: 0,
            produce_ms: 0,
            handshake_ms: 0,
            brokers: 3,
            is_direct: false,
            backlog: 0,
            record_kb: 1,
            forbidden_topics: 0,
            sensors: 0,
            edges: 0,
            interval_ms: 5_000,
            wake_together: false,
            has_commands: false,
            uptime_s: 0,
            good_clients: 8,
            faulty_clients: 4,
            share_address: false,
            session_ms: 0,
            seconds: 300,
            seed: 0,
            port: 19_000,
            has_linux_tcp: false,
            is_cluster_local: false,
            has_local_dns_server: false,
            is_live: false,
        }
    }
}

impl Setup {
    /// Returns `None` if an option is unknown or out of range.
    pub fn parse(options: &[&str]) -> Option<Self> {
        const MONTH_S: u64 = 31 * 86_400;
        let mut setup = Self::default();
        for option in options {
            let (name, value) = option.split_once('=')?;
            match (name, value.parse().ok()?) {
                ("rtt", value) => setup.round_trip_ms = value,
                ("rate", value) => setup.rate = value,
                ("loss", value @ ..=1_000) => setup.loss_per_mille = value,
                ("mtu", value @ 68..=1_500) => setup.mtu = value as usize,
                ("nat", value @ ..=MONTH_S) => setup.nat_lifetime_s = value,
                ("lan", value @ ..=1_000) => setup.local_loss_per_mille = value,
                ("acks", value @ ..=500) => setup.ack_delay_ms = value,
                ("produce", value @ ..=60_000) => setup.produce_ms = value,
                ("handshake", value @ ..=60_000) => setup.handshake_ms = value,
                ("brokers", value @ 1..=100) => setup.brokers = value as u16,
                ("direct", value) => setup.is_direct = value > 0,
                ("backlog", value) => setup.backlog = value,
                ("kb", value @ 1..=1_000) => setup.record_kb = value as usize,
                ("forbidden", value) => setup.forbidden_topics = value,
                ("sensors", value @ ..=120) => setup.sensors = value,
                ("edges", value @ ..=120) => setup.edges = value,
                ("every", value @ 1..) => setup.interval_ms = value,
                ("together", value) => setup.wake_together = value > 0,
                ("commands", value) => setup.has_commands = value > 0,
                ("power", value @ ..=MONTH_S) => setup.uptime_s = value,
                ("good", value @ ..=120) => setup.good_clients = value,
                ("faulty", value @ ..=120) => setup.faulty_clients = value,
                ("shared", value) => setup.share_address = value > 0,
                ("session", value) => setup.session_ms = value,
                ("seconds", value @ 1..=MONTH_S) => setup.seconds = value,
                ("seed", value) => setup.seed = value,
                ("port", value @ 1..65_000) => setup.port = value as u16,
                _ => return None,
            }
        }
        // A device keeps no offset, so it would read its commands again after each boot.
        (setup.uptime_s == 0 || !setup.has_commands).then_some(setup)
    }

    /// Also accepts `linux=1`, which works only through the gateway.
    pub fn parse_for_rates(options: &[&str]) -> Option<Self> {
        let (linux, others): (Vec<_>, Vec<_>) = options.iter().partition(|it| **it == "linux=1");
        let has_linux_tcp = !linux.is_empty();
        let setup = Self { has_linux_tcp, is_live: has_linux_tcp, ..Self::parse(&others)? };
        (!has_linux_tcp || !setup.is_direct).then_some(setup)
    }

    /// Returns the address of the brokers.
    pub fn cloud_address(self) -> Ipv4Addr {
        match self {
            Self { is_direct: true, .. } => address(ENTRANCE),
            Self { is_cluster_local: true, .. } => address(253),
            _ => Ipv4Addr::new(198, 51, 100, 1),
        }
    }
}
