//! A gateway for firmware, which runs on a computer here. Clients need to reach only the gateway, which has a port for each
//! broker:
//!
//!     cargo run --release --example firmware_proxy --features std,registry -- localhost:9092 --topics plant.
//!
//! Then connect clients to `127.0.0.1:19000`. They can use only the topics, group ids and transactional ids that begin with
//! `plant.`.
//!
//! `proxy.rs` needs no `std`, and can be copied to firmware. `computer.rs` implements `Site` and `Upstream` for tokio, as
//! firmware does for its executor and its TCP stack. It needs `embedded-io-adapters` 0.7 with the feature `tokio-1`.
//! `sockets.rs` has the options for a slow link, and needs `socket2` 0.6 with the feature `all`.

mod computer;
mod login;
pub mod proxy;
mod sockets;

use computer::Computer;
use kafka_codec::api;
use kafka_codec::gateway::Brokers;
use kafka_codec::session::bootstrap;
use login::Credentials;
use proxy::Proxy;
use std::process::ExitCode;

const USAGE: &str = "\
usage: firmware_proxy HOST:PORT[,HOST:PORT]... [OPTION]...

  HOST:PORT           the address of a broker
  --host HOST         the address at which clients find the gateway, 127.0.0.1 by default
  --port PORT         the port that leads to any broker, 19000 by default. The 255 ports after it are for single brokers
  --topics PREFIX     allows only the topics whose names begin with PREFIX
  --ids PREFIX        allows only the group ids and transactional ids that begin with PREFIX, by default that of --topics.
                      An empty PREFIX allows all
  --apis basic        passes only the 17 APIs of producers, consumer groups and SASL
  --buffer BYTES      the memory for each connection, 65536 by default
  --login MECHANISM   logs in for all clients as KAFKA_USERNAME with KAFKA_PASSWORD from the environment, by PLAIN,
                      SCRAM-SHA-256 or SCRAM-SHA-512. With OAUTHBEARER, the password is the token";

fn main() -> ExitCode {
    if std::env::args_os().any(|argument| argument == "--help" || argument == "-h") {
        println!("{USAGE}");
        return ExitCode::SUCCESS;
    }
    let computer = match configure() {
        Ok(computer) => &*Box::leak(computer),
        Err(fault) => {
            eprintln!("{fault}\n\n{USAGE}");
            return ExitCode::FAILURE;
        }
    };
    match tokio::runtime::Builder::new_current_thread().enable_all().build() {
        Ok(runtime) => runtime.block_on(computer.run()),
        Err(error) => eprintln!("cannot start tokio: {error}"),
    }
    ExitCode::FAILURE
}

/// Returns the gateway that the arguments describe, or what is wrong with them.
fn configure() -> Result<Box<Computer>, String> {
    let mut arguments =
        std::env::args_os().skip(1).map(|it| &*it.to_string_lossy().into_owned().leak());
    let list = arguments.next().filter(|list| !list.starts_with('-'));
    let list = list.ok_or("the address of a broker is missing")?;
    if bootstrap::entries(list.as_bytes()).any(bootstrap::asks_for_tls) {
        return Err(format!("'{list}' asks for TLS, which this example does not have"));
    }
    let mut proxy = Proxy { host: "127.0.0.1", prefix: None, id_prefix: None, find: api::find_api };
    let (mut port, mut buffer_len, mut credentials) = (19_000, 65_536, None);
    while let Some(name) = arguments.next() {
        match (name, arguments.next().ok_or(format!("'{name}' is not an option with a value"))?) {
            ("--host", host) => proxy.host = host,
            ("--port", text) => {
                let parsed = text.parse().ok().filter(|port| *port != 0);
                port = parsed.ok_or(format!("'{text}' is not a port"))?;
            }
            ("--topics", prefix) => proxy.prefix = Some(prefix),
            ("--ids", prefix) => proxy.id_prefix = Some(prefix),
            ("--apis", "basic") => proxy.find = proxy::find_basic_api,
            ("--buffer", text) => {
                let parsed = text.parse().ok().filter(|len| (1_024..=1 << 24).contains(len));
                buffer_len = parsed.ok_or(format!("'{text}' is not 1024 to 16777216 bytes"))?;
            }
            ("--login", mechanism) => credentials = Some(Credentials::from_environment(mechanism)?),
            (_, value) => return Err(format!("'{name} {value}' is not an option")),
        }
    }
    let brokers = Brokers::new(list, port).map_err(|error| format!("'{list}': {error}"))?;
    Ok(Box::new(Computer::new(proxy, list, brokers, credentials, buffer_len)))
}
