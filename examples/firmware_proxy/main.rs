//! A gateway for firmware, which runs on a computer here. Clients need to reach only the gateway, which has a port for each
//! broker:
//!
//!     cargo run --release --example firmware_proxy --features std,registry -- localhost:9092 --topics plant.
//!
//! Then connect clients to `127.0.0.1:19000`. They can use only the topics whose names begin with `plant.`.
//!
//! Copy `proxy.rs` to your firmware, and implement its trait `Network` for your TCP stack, as `computer.rs` does. It needs
//! `embedded-io` 0.7 and `heapless` 0.9. `computer.rs` also needs the feature `std` of `embedded-io`, and `rustix` 1 with `event`.

mod computer;
pub mod proxy;

use computer::Computer;
use kafka_codec::exchange::Gateway;
use kafka_codec::schema::ApiSchema;
use kafka_codec::{ApiKey, api};
use proxy::{Brokers, Slot};
use std::process::ExitCode;

const USAGE: &str = "\
usage: firmware_proxy HOST:PORT [OPTION]...

  HOST:PORT         the address of one broker
  --host HOST       the address at which clients find the gateway, 127.0.0.1 by default
  --port PORT       the port that leads to that broker, 19000 by default. All brokers get the ports after it
  --topics PREFIX   allows only the topics whose names begin with PREFIX
  --apis basic      passes only the 17 APIs of producers, consumer groups and SASL";

/// The most ports, and the most connections. A client opens up to two connections to each broker.
const PORTS: usize = 256;
const CONNECTIONS: usize = 500;

struct Settings {
    broker: (String, u16),
    host: String,
    port: u16,
    prefix: Option<String>,
    find: fn(ApiKey) -> Option<ApiSchema>,
}

fn main() -> ExitCode {
    let Settings { broker, host, port, prefix, find } = match settings() {
        Ok(settings) => settings,
        Err(fault) => {
            eprintln!("{fault}\n\n{USAGE}");
            return ExitCode::FAILURE;
        }
    };
    let allows = |topic: &str| prefix.as_ref().is_some_and(|prefix| topic.starts_with(prefix));
    let mut buffers = vec![[0; 4096]; CONNECTIONS];
    let gateways = buffers.iter_mut().map(|buffer| match prefix {
        Some(_) => Gateway::new(find, &host, buffer).only_topics(&allows),
        None => Gateway::new(find, &host, buffer),
    });
    let mut slots: Vec<_> = gateways.map(Slot::new).collect();

    let mut network = Computer::new(&host);
    let Some(mut brokers) = Brokers::<PORTS>::new(&mut network, port, &broker.0, broker.1) else {
        eprintln!("cannot lead port {port} to {}", broker.0);
        return ExitCode::FAILURE;
    };
    println!("clients can connect to {host}:{port}");
    loop {
        let is_busy = proxy::poll(&mut network, &mut brokers, &mut slots);
        network.end_round(!is_busy);
    }
}

/// Returns the settings from the arguments, or what is wrong with them.
fn settings() -> Result<Settings, String> {
    let mut arguments = std::env::args().skip(1);
    let address = arguments.next().ok_or("the address of a broker is missing")?;
    let (host, port) = address
        .rsplit_once(':')
        .filter(|(host, _)| !host.is_empty() && !host.contains([',', '/']))
        .ok_or(format!("'{address}' is not the HOST:PORT of one broker"))?;
    let mut settings = Settings {
        broker: (host.trim_matches(['[', ']']).into(), parse_port(port)?),
        host: "127.0.0.1".into(),
        port: 19_000,
        prefix: None,
        find: api::find_api,
    };
    while let Some(name) = arguments.next() {
        match (name.as_str(), arguments.next().ok_or(format!("'{name}' has no value"))?) {
            ("--host", host) => settings.host = host,
            ("--port", port) => settings.port = parse_port(&port)?,
            ("--topics", prefix) => settings.prefix = Some(prefix),
            ("--apis", apis) if apis == "basic" => settings.find = proxy::find_basic_api,
            (_, value) => return Err(format!("'{name} {value}' is not an option")),
        }
    }
    Ok(settings)
}

fn parse_port(text: &str) -> Result<u16, String> {
    text.parse().ok().filter(|port| *port != 0).ok_or(format!("'{text}' is not a port"))
}
