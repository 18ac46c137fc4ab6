//! The settings that the sensor and `firmware/gateway` have in common, and the reading of their files.

mod files;
#[path = "../../../../edge/src/driver/host/tls/pem/sections.rs"]
mod sections;

use rustls_pki_types::DnsName;
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::net::Ipv4Addr;
use std::num::NonZeroU16;
use std::path::{Path, PathBuf};
use std::{env, fs};

pub type Result<T> = std::result::Result<T, String>;

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tls {
    ca: PathBuf,
    certificate: Option<PathBuf>,
    key: Option<PathBuf>,
    algorithms: Option<Vec<Algorithm>>,
}

/// The names of the constants in `kafka_edge::tls`.
#[derive(Clone, Copy, Debug, PartialEq, Deserialize)]
pub enum Algorithm {
    P256,
    P384,
    RSA,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Sasl {
    pub mechanism: Mechanism,
    pub username: String,
    pub password: String,
}

#[derive(Deserialize)]
pub enum Mechanism {
    #[serde(rename = "PLAIN")]
    Plain,
    #[serde(rename = "SCRAM-SHA-256")]
    ScramSha256,
    #[serde(rename = "SCRAM-SHA-512")]
    ScramSha512,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Wifi {
    ssid: String,
    password: String,
}

/// Reads the file that the environment's `variable` names, and writes the result of `code` to `settings.rs`, or fails the
/// build. `code` also gets the file's directory. `project` is the directory of `settings.example.toml`.
pub fn generate<S: DeserializeOwned>(
    variable: &str,
    project: &Path,
    code: fn(S, &Path) -> Result<String>,
) {
    println!("cargo::rerun-if-env-changed={variable}");
    let module = Path::new(&env::var_os("OUT_DIR").unwrap()).join("settings.rs");
    match convert(variable, project, code) {
        Ok(code) => fs::write(module, code).unwrap(),
        Err(error) => error.lines().for_each(|line| println!("cargo::error={line}")),
    }
}

fn convert<S: DeserializeOwned>(
    variable: &str,
    project: &Path,
    code: fn(S, &Path) -> Result<String>,
) -> Result<String> {
    let path = PathBuf::from(env::var_os(variable).unwrap_or_default());
    ensure(
        path.is_absolute(),
        &format!("run cargo in the board's directory, or set {variable} to an absolute path"),
    )?;
    let example = project.join("settings.example.toml");
    let bytes = files::read(&path)
        .map_err(|error| format!("{error}\nStart with a copy of {}", example.display()))?;
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(&bytes);
    ensure(!is_malformed, &format!("{}: save it as UTF-8", path.display()))?;
    toml::from_str(&text)
        .map_err(|error| {
            // The error's own text quotes the line, which may have a password.
            let before = &text[..error.span().map_or(0, |span| span.start)];
            format!("line {}: {}", before.split('\n').count(), without_value(error.message()))
        })
        .and_then(|settings| code(settings, path.parent().unwrap()))
        .map_err(|error| format!("{}: {error}", path.display()))
}

/// Removes the value from a message of Serde, since it may be a password without its quotes.
fn without_value(message: &str) -> &str {
    let has_value = message.starts_with("invalid ") || message.starts_with("unknown variant ");
    message.rfind("expected ").filter(|_| has_value).map_or(message, |start| &message[start..])
}

impl Tls {
    /// Returns `true` if the algorithms that need much stack are left out.
    pub fn has_only_p256(&self) -> bool {
        self.algorithms.as_deref() == Some(&[Algorithm::P256])
    }

    pub fn code(self, directory: &Path) -> Result<String> {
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

impl Wifi {
    pub fn code(self) -> Result<String> {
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

/// Returns the constants for the time server.
pub fn time_server(host: Option<String>, port: Option<NonZeroU16>) -> Result<String> {
    let host = host.as_deref().unwrap_or("pool.ntp.org");
    ensure(
        is_host(host),
        "`time_server` must be the name or the IPv4 address of one host; the port is `time_port`",
    )?;
    let port = port.map_or(123, NonZeroU16::get);
    Ok(format!("pub const TIME_SERVER: &str = {host:?}; pub const TIME_PORT: u16 = {port};"))
}

/// Returns `true` for a name that DNS allows, or the IPv4 address of one host.
pub fn is_host(host: &str) -> bool {
    match host.parse::<Ipv4Addr>() {
        Ok(ip) => !ip.is_unspecified() && !ip.is_broadcast() && !ip.is_multicast(),
        // This refuses a last label of only digits, as in 192.168.1.
        Err(_) => DnsName::try_from(host).is_ok(),
    }
}

/// Returns `true` if Kafka allows a topic with this name.
pub fn is_topic(name: &str) -> bool {
    let is_legal = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
    (1..=249).contains(&name.len()) && name.bytes().all(is_legal)
}

pub fn ensure(condition: bool, error: &str) -> Result<()> {
    condition.then_some(()).ok_or_else(|| error.into())
}
