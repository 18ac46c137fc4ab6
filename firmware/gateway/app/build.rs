//! Checks the file that `GATEWAY_SETTINGS` names, and turns it into the module `settings`.

use firmware_settings::{Mechanism, Result, Sasl, Tls, Wifi, ensure};
use kafka_codec::gateway::Brokers;
use kafka_codec::session::bootstrap;
use serde::Deserialize;
use std::num::NonZeroU16;
use std::path::Path;

/// See `settings.example.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Settings {
    brokers: String,
    host: String,
    first_port: Option<NonZeroU16>,
    max_brokers: Option<u32>,
    sockets: Option<u32>,
    connections: Option<u32>,
    topics: Vec<String>,
    // This is required. Serde's error for a missing field would not say what to write.
    ids: Option<Vec<String>>,
    time_server: Option<String>,
    time_port: Option<NonZeroU16>,
    wifi: Option<Wifi>,
    tls: Option<Tls>,
    sasl: Option<Sasl>,
}

const NO_IDS: &str = "\
`ids` is missing. It lists the values of `group.id` and `transactional.id` that clients can use.
Below `topics`, add a line such as: ids = [\"plant.*\", \"dashboard\"]
Write ids = [] if the site has no consumer groups and no transactions.
Write ids = [\"*\"] to let clients use any id, even those of the cluster's other applications.";

fn main() {
    let project = Path::new(env!("CARGO_MANIFEST_DIR")).parent().unwrap();
    firmware_settings::generate("GATEWAY_SETTINGS", project, Settings::code);
}

impl Settings {
    fn code(self, directory: &Path) -> Result<String> {
        let Settings { brokers, host, .. } = self;
        let first_port = self.first_port.map_or(19_000, NonZeroU16::get);
        ensure(
            Brokers::<1>::new(&brokers, first_port).is_ok(),
            "`brokers` must be a list such as \"kafka-1:9093,kafka-2:9093\"",
        )?;
        let asks_for_tls = bootstrap::entries(brokers.as_bytes()).any(bootstrap::asks_for_tls);
        ensure(
            self.tls.is_some() || !asks_for_tls,
            "`brokers` asks for TLS, but [tls] is missing",
        )?;
        ensure(
            firmware_settings::is_host(&host),
            "`host` must be the name or the IPv4 address at which clients reach the gateway; the port is `first_port`",
        )?;
        // A broker's port depends on this number, so another default would move the ports of existing sites.
        let max_brokers = self.max_brokers.unwrap_or(4);
        ensure((1..=64).contains(&max_brokers), "`max_brokers` must be from 1 to 64")?;
        let connections = self.connections.unwrap_or(4);
        ensure((2..=32).contains(&connections), "`connections` must be from 2 to 32")?;
        let sockets = self.sockets.unwrap_or(32);
        ensure((4..=256).contains(&sockets), "`sockets` must be from 4 to 256")?;
        ensure(
            sockets <= 64 || option_env!("SMOLTCP_IFACE_NEIGHBOR_CACHE_COUNT").is_some(),
            "more than 64 `sockets` need SMOLTCP_IFACE_NEIGHBOR_CACHE_COUNT=256 in the environment",
        )?;
        ensure(!self.topics.is_empty(), "`topics` is empty; [\"*\"] allows all topics")?;
        let is_allowed =
            condition(&self.topics, firmware_settings::is_topic).map_err(|pattern| {
                format!("{pattern:?} in `topics` is neither a topic's name nor its start and a *")
            })?;
        let is_id = |id: &str| !id.is_empty() && !id.contains('*');
        let is_allowed_id = condition(&self.ids.ok_or(NO_IDS)?, is_id).map_err(|pattern| {
            format!("{pattern:?} in `ids` is neither an id nor its start and a *")
        })?;
        let time_server = firmware_settings::time_server(self.time_server, self.time_port)?;
        // The trial `firmware` checks the sizes for plaintext and P-256. The last is an estimate: RSA adds up to 45 KB.
        let stack_size = match &self.tls {
            None => 11_000,
            Some(tls) if tls.has_only_p256() => 20_000,
            Some(_) => 65_000,
        };
        let mut code = format!(
            "pub const BOOTSTRAP: &str = {brokers:?};
            pub const HOST: &str = {host:?};
            pub const FIRST_PORT: u16 = {first_port};
            pub const MAX_BROKERS: usize = {max_brokers};
            pub const CONNECTIONS: usize = {connections};
            pub const SOCKETS: usize = {sockets};
            /// The bytes of stack that these settings need on a Cortex-M4, without those of a board's driver and interrupts.
            pub const STACK_SIZE: usize = {stack_size};
            pub fn is_allowed(_name: &str) -> bool {{ {is_allowed} }}
            pub fn is_allowed_id(_name: &str) -> bool {{ {is_allowed_id} }}"
        );
        if cfg!(feature = "wifi") {
            code += &self.wifi.ok_or("the table [wifi] is missing")?.code()?;
        }
        if let Some(tls) = self.tls {
            println!("cargo::rustc-cfg=tls");
            code += &format!("use kafka_edge::tls; {} {time_server}", tls.code(directory)?);
        }
        if let Some(sasl) = self.sasl {
            println!("cargo::rustc-cfg=sasl");
            code += &mechanism(sasl);
        }
        Ok(code)
    }
}

/// Returns an expression that is `true` if `_name` matches one of the patterns, or else the first invalid pattern.
fn condition(patterns: &[String], is_name: fn(&str) -> bool) -> Result<String> {
    let compare = |pattern: &String| match pattern.strip_suffix('*') {
        Some(start) if start.is_empty() || is_name(start) => {
            Ok(format!("_name.starts_with({start:?})"))
        }
        None if is_name(pattern) => Ok(format!("_name == {pattern:?}")),
        _ => Err(pattern.clone()),
    };
    let comparisons = patterns.iter().map(compare).collect::<Result<Vec<_>>>()?;
    Ok(if comparisons.is_empty() { "false".into() } else { comparisons.join(" || ") })
}

fn mechanism(Sasl { mechanism, username, password }: Sasl) -> String {
    let scram = |hash| {
        format!(
            "sasl::Scram::<sasl::{hash}>::new({username:?}, {password:?}, _random).keeping(_key)"
        )
    };
    let is_scram = !matches!(mechanism, Mechanism::Plain);
    let value = match mechanism {
        Mechanism::Plain => {
            format!("sasl::Plain {{ username: {username:?}, password: {password:?} }}")
        }
        Mechanism::ScramSha256 => scram("Sha256"),
        Mechanism::ScramSha512 => scram("Sha512"),
    };
    format!(
        "use kafka_codec::session::sasl;
        pub const IS_SCRAM: bool = {is_scram};
        pub fn mechanism(_random: [u8; 15], _key: &core::cell::Cell<sasl::ScramKey>) -> impl sasl::Mechanism {{ {value} }}"
    )
}
