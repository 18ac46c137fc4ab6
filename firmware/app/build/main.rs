//! Checks the file that `SENSOR_SETTINGS` names, and turns it into the module `settings`.

mod files;

use serde::Deserialize;
use std::num::{NonZeroU16, NonZeroU32};
use std::path::{Path, PathBuf};
use std::{env, fs};

type Result<T> = std::result::Result<T, String>;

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

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Wifi {
    ssid: String,
    password: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Tls {
    ca: PathBuf,
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    algorithms: Option<Vec<Algorithm>>,
}

/// The names of the constants in `kafka_edge::tls`.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
#[expect(clippy::upper_case_acronyms)]
enum Algorithm {
    P256,
    P384,
    RSA,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Sasl {
    mechanism: Mechanism,
    username: String,
    password: String,
}

#[derive(Deserialize)]
enum Mechanism {
    #[serde(rename = "PLAIN")]
    Plain,
    #[serde(rename = "SCRAM-SHA-256")]
    ScramSha256,
    #[serde(rename = "SCRAM-SHA-512")]
    ScramSha512,
}

fn main() {
    println!("cargo::rerun-if-env-changed=SENSOR_SETTINGS");
    let module = Path::new(&env::var_os("OUT_DIR").unwrap()).join("settings.rs");
    match generate() {
        Ok(code) => fs::write(module, code).unwrap(),
        Err(error) => error.lines().for_each(|line| println!("cargo::error={line}")),
    }
}

fn generate() -> Result<String> {
    let path = PathBuf::from(env::var_os("SENSOR_SETTINGS").unwrap_or_default());
    if !path.is_absolute() {
        return Err(
            "run cargo in the board's directory, or set SENSOR_SETTINGS to an absolute path".into(),
        );
    }
    let example = Path::new(env!("CARGO_MANIFEST_DIR")).join("settings.example.toml");
    let bytes = files::read(&path)
        .map_err(|error| format!("{error}\nStart with a copy of {}", example.display()))?;
    let text = files::text(&bytes).ok_or(format!("{}: save it as UTF-8", path.display()))?;
    toml::from_str::<Settings>(&text)
        .map_err(|error| {
            // The error's own text quotes the line, which may have a password.
            let before = &text[..error.span().map_or(0, |span| span.start)];
            format!("line {}: {}", before.split('\n').count(), error.message())
        })
        .and_then(|settings| settings.code(path.parent().unwrap()))
        .map_err(|error| format!("{}: {error}", path.display()))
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
        let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        ensure(
            (1..=249).contains(&topic.len()) && topic.bytes().all(is_legal),
            "`topic` must have 1 to 249 letters, digits, dots, underscores or hyphens",
        )?;
        let interval = self.interval_ms.map_or(10_000, NonZeroU32::get);
        let time_server = self.time_server.as_deref().unwrap_or("pool.ntp.org");
        ensure(
            !time_server.is_empty() && !time_server.contains(':'),
            "`time_server` must be a host name or an IPv4 address; the port is `time_port`",
        )?;
        let time_port = self.time_port.map_or(123, NonZeroU16::get);
        let wifi = match self.wifi {
            _ if cfg!(not(feature = "wifi")) => String::new(),
            Some(wifi) => wifi.code()?,
            None => return Err("the table [wifi] is missing".into()),
        };
        let tls = self.tls.code(directory)?;
        let login = self.sasl.map_or("Login::NONE".into(), Sasl::code);
        Ok(format!(
            "pub const BROKERS: &str = {brokers:?};
            pub const TOPIC: &str = {topic:?};
            pub const INTERVAL_MS: u64 = {interval};
            pub const TIME_SERVER: &str = {time_server:?};
            pub const TIME_PORT: u16 = {time_port};
            {wifi}
            {tls}
            pub fn login(_random: [u8; 16]) -> Login<'static> {{ {login} }}"
        ))
    }
}

impl Wifi {
    fn code(self) -> Result<String> {
        let Wifi { ssid, password } = self;
        ensure((1..=32).contains(&ssid.len()), "`wifi.ssid` must have 1 to 32 bytes")?;
        ensure(
            matches!(password.len(), 0 | 8..=63),
            "`wifi.password` must have 8 to 63 bytes, or none for an open network",
        )?;
        Ok(format!(
            "/// The name of the Wi-Fi network.
            pub const WIFI_SSID: &str = {ssid:?};
            /// The password of the Wi-Fi network. It is empty if the network is open.
            pub const WIFI_PASSWORD: &str = {password:?};"
        ))
    }
}

impl Tls {
    fn code(self, directory: &Path) -> Result<String> {
        let roots = files::certificates(&directory.join(self.ca))?;
        let algorithms =
            self.algorithms.unwrap_or(vec![Algorithm::P256, Algorithm::P384, Algorithm::RSA]);
        let is_named = |algorithm| algorithms.contains(&algorithm);
        let unusable = roots.iter().filter(|root| !root.algorithm.is_some_and(is_named)).count();
        ensure(
            unusable < roots.len(),
            "no root in `tls.ca` has a type of key that is in `tls.algorithms`",
        )?;
        if unusable > 0 {
            println!(
                "cargo::warning=roots in `tls.ca` whose type of key is not in `tls.algorithms`: {unusable}"
            );
        }
        let roots = Vec::from_iter(roots.iter().map(|root| format!("&{:?}", root.der)));
        let algorithms =
            Vec::from_iter(algorithms.iter().map(|algorithm| format!("tls::{algorithm:?}")));
        let client = match (self.certificate, self.key) {
            (Some(certificate), Some(key)) => {
                let chain = files::certificates(&directory.join(certificate))?;
                if chain.len() > 1 {
                    println!(
                        "cargo::warning=the device sends only the first certificate of \
                        `tls.certificate`, so the brokers must trust its issuer directly"
                    );
                }
                let key = files::private_key(&directory.join(key), &chain[0])?;
                format!("Some((&{:?}, &{:?}))", chain[0].der, key)
            }
            (None, None) => "None".into(),
            _ => return Err("set both `tls.certificate` and `tls.key`, or neither".into()),
        };
        Ok(format!(
            "pub const ROOTS: &[&[u8]] = &[{}];
            pub const ALGORITHMS: &[tls::Algorithm] = &[{}];
            pub const CERTIFICATE_AND_KEY: Option<(&[u8], &[u8])> = {client};",
            roots.join(", "),
            algorithms.join(", ")
        ))
    }
}

impl Sasl {
    fn code(self) -> String {
        let Sasl { mechanism, username, password } = self;
        let credentials = format!("{username:?}, {password:?}");
        match mechanism {
            Mechanism::Plain => format!("Login::plain({credentials})"),
            Mechanism::ScramSha256 => format!("Login::scram_sha256({credentials}, _random)"),
            Mechanism::ScramSha512 => format!("Login::scram_sha512({credentials}, _random)"),
        }
    }
}

/// Returns `true` unless an entry of the bootstrap list has a wrong separator or port.
fn is_address(entry: &str) -> bool {
    let address = entry.split_once("://").map_or(entry, |(_, rest)| rest).trim_end_matches('/');
    let port = address.rsplit_once(':').filter(|_| !address.ends_with(']'));
    !address.contains(';') && port.is_none_or(|(_, port)| port.parse::<NonZeroU16>().is_ok())
}

fn ensure(condition: bool, error: &str) -> Result<()> {
    condition.then_some(()).ok_or_else(|| error.into())
}
