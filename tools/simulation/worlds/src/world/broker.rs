//! Node ids, addresses and bootstrap lists.

use crate::dice::Dice;
use crate::feature::{Feature, Features};

/// The address of a load balancer, which reaches a running broker.
pub const ALIAS: &str = "bootstrap:9092";

#[derive(Clone)]
pub struct Broker {
    pub node: i32,
    pub host: String,
    pub port: u16,
}

impl Broker {
    /// Returns a broker whose id and address differ from those of any other `serial` below 256.
    pub fn draw(seed: u64, features: Features, serial: usize) -> Self {
        // All brokers of a seed draw the same numbers, and so have the same style.
        let mut dice = Dice::new(seed, "broker");
        let n = serial as i32;
        let ids =
            [n, 1_001 + n, n << 8, n << 16, i32::MAX - n, n.wrapping_mul(0x3779_b1a5) & i32::MAX];
        let (id, len, shares_host) = (dice.pick(&ids), dice.size(50..=253), dice.percent(25));
        let (name, port) =
            if shares_host { (0, 65_535 - serial as u16) } else { (serial + 1, 9_092) };
        let host = if features.has(Feature::LongHosts) {
            let filler: String =
                (0..len - 4).map(|at| if at % 64 == 20 { '.' } else { 'x' }).collect();
            if dice.percent(50) {
                format!("b{name:03}{filler}")
            } else {
                format!("{filler}b{name:03}")
            }
        } else if features.has(Feature::Ipv6) {
            format!("2001:db8::{name}")
        } else {
            format!("b{name}")
        };
        Self { node: if features.has(Feature::NodeIds) { id } else { n + 1 }, host, port }
    }

    pub fn address(&self) -> String {
        address(&self.host, self.port)
    }
}

pub fn address(host: &str, port: u16) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

/// Returns a bootstrap list of which one address works whatever happens to the brokers.
pub fn bootstrap_list(seed: u64, features: Features, brokers: &[Broker]) -> String {
    use Feature::*;
    let mut dice = Dice::new(seed, "bootstrap");
    let (first, count) = (dice.below(brokers.len()), dice.below(4).min(brokers.len()));
    let mut entries: Vec<_> =
        brokers.iter().cycle().skip(first).take(count).map(Broker::address).collect();
    if entries.is_empty() || features.any(&[BrokersRetire, BrokersMove, ClusterReplaced]) {
        entries.insert(dice.below(entries.len() + 1), ALIAS.into());
    }
    if features.has(DeadBootstrap) {
        entries.insert(dice.below(entries.len()), "gone:9092".into());
    }
    if !features.has(TypedBootstrap) {
        return entries.join(",");
    }
    let scheme = match (features.has(TlsScheme), features.any(&[Plain, Token, Scram])) {
        (true, true) => "SASL_SSL://",
        (true, false) => dice.pick(&["SSL://", "ssl://"]),
        (false, true) => dice.pick(&["", "SASL_PLAINTEXT://"]),
        (false, false) => dice.pick(&["", "PLAINTEXT://", "plaintext://"]),
    };
    entries.iter_mut().for_each(|entry| entry.insert_str(0, scheme));
    let list = entries.join(dice.pick(&[",", ", ", " , "]));
    format!("{}{list}{}", dice.pick(&["", "", " "]), dice.pick(&["", "", ",", " ", "\n"]))
}
