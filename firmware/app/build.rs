//! Checks the file that `SENSOR_SETTINGS` names, and turns it into the module `settings`.

use firmware_settings::{Mechanism, Result, Sasl, Tls, Wifi, ensure};
use serde::Deserialize;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::Path;

/// See `settings.example.toml`.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Settings {
    brokers: String,
    topic: Option<String>,
    interval_ms: Option<NonZeroU32>,
    time_server: Option<String>,
    time_port: Option<NonZeroU16>,
    wifi: Option<Wifi>,
    tls: Tls,
    sasl: Option<Sasl>,
}

fn main() {
    firmware_settings::generate(
        "SENSOR_SETTINGS",
        Path::new(env!("CARGO_MANIFEST_DIR")),
        Settings::code,
    );
}

impl Settings {
    fn code(self, directory: &Path) -> Result<String> {
        let brokers = self.brokers;
        ensure(!brokers.trim().is_empty(), "`brokers` is empty")?;
        ensure(
            brokers.split([',', ' ']).all(is_address),
            "`brokers` must be a list such as \"kafka-1:9093,kafka-2:9093\"",
        )?;
        let topic = self.topic.as_deref().unwrap_or("readings");
        ensure(
            firmware_settings::is_topic(topic),
            "`topic` must have 1 to 249 letters, digits, dots, underscores or hyphens",
        )?;
        let interval = self.interval_ms.map_or(10_000, NonZeroU32::get);
        let time_server = firmware_settings::time_server(self.time_server, self.time_port)?;
        let wifi = match self.wifi {
            _ if cfg!(not(feature = "wifi")) => String::new(),
            Some(wifi) => wifi.code()?,
            None => return Err("the table [wifi] is missing".into()),
        };
        let tls = self.tls.code(directory)?;
        let login = self.sasl.map_or("Login::NONE".into(), login);
        Ok(format!(
            "pub const BROKERS: &str = {brokers:?};
            pub const TOPIC: &str = {topic:?};
            pub const INTERVAL_MS: u64 = {interval};
            {time_server}
            {wifi}
            {tls}
            pub fn login(_random: [u8; 16]) -> Login<'static> {{ {login} }}"
        ))
    }
}

fn login(Sasl { mechanism, username, password }: Sasl) -> String {
    let credentials = format!("{username:?}, {password:?}");
    match mechanism {
        Mechanism::Plain => format!("Login::plain({credentials})"),
        Mechanism::ScramSha256 => format!("Login::scram_sha256({credentials}, _random)"),
        Mechanism::ScramSha512 => format!("Login::scram_sha512({credentials}, _random)"),
    }
}

/// Returns `true` unless an entry of the bootstrap list has a wrong separator or port.
fn is_address(entry: &str) -> bool {
    let address = entry.split_once("://").map_or(entry, |(_, rest)| rest).trim_end_matches('/');
    let port = address.rsplit_once(':').filter(|_| !address.ends_with(']'));
    !address.contains(';') && port.is_none_or(|(_, port)| port.parse::<NonZeroU16>().is_ok())
}
