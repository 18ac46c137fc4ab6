//! Devices that exchange a few bytes with a [`Server`].

use crate::server::{Pki, Server};
use crate::unix_ms;
use embassy_futures::block_on;
use embedded_io_async::{Read, Write};
use kafka_edge::tls::{MAX_RECORD_LEN, P256, P384, RSA, Settings};
use kafka_edge::{Cause, Connect, Tls, TlsFault};
use rand_core::OsRng;

pub(crate) const HOST: &str = "broker.test";
/// The script that issues a certificate for [`HOST`].
pub(crate) const BROKER: &str = "issue broker P-256 root DNS:broker.test";

/// Sets the right time, connects, and checks that bytes come back.
pub(crate) fn echo<C: Connect>(network: &mut C, host: &str) -> Result<(), Cause> {
    echo_when(network, host, Some(unix_ms()))
}

pub(crate) fn echo_when<C: Connect>(
    network: &mut C,
    host: &str,
    time: Option<i64>,
) -> Result<(), Cause> {
    time.inspect(|time| network.set_unix_time(*time));
    let result = block_on(async {
        let mut connection = network.connect(host, 9093).await?;
        let exchange = async {
            connection.write_all(b"ping").await?;
            connection.flush().await?;
            let mut reply = [0; 4];
            let len = connection.read(&mut reply).await?;
            Ok(reply[..len].to_vec())
        };
        Ok(exchange.await.map_err(|error| C::diagnose_io(&error)))
    });
    let reply = result.map_err(|error| network.diagnose(&error))??;
    assert!(reply.is_empty() || reply == b"ping");
    if reply.is_empty() { Err(Cause::Disconnected) } else { Ok(()) }
}

pub(crate) fn echo_with(
    server: &mut Server,
    settings: Settings<'_>,
    host: &str,
    time: Option<i64>,
) -> Result<(), Cause> {
    let (mut incoming, mut outgoing) = ([0; MAX_RECORD_LEN], [0; 1_024]);
    let mut tls = Tls::with_settings(server, settings, OsRng, &mut incoming, &mut outgoing);
    echo_when(&mut tls, host, Some(time.unwrap_or_else(unix_ms)))
}

/// Connects as a client that trusts `root`, and has all algorithms.
pub(crate) fn echo_at(
    pki: &Pki,
    server: &mut Server,
    host: &str,
    time: Option<i64>,
) -> Result<(), Cause> {
    // An algorithm that is named twice takes no room from the others.
    let algorithms = [RSA, RSA, P384, P256];
    echo_with(server, Settings::new(&[&pki.read("root.der")], &algorithms).unwrap(), host, time)
}

pub(crate) fn echo_with_one_ca(pki: &Pki, server: &mut Server, host: &str) -> Result<(), Cause> {
    echo(
        &mut Tls::with_authority(
            server,
            &pki.read("root.der"),
            OsRng,
            &mut [0; 2_304],
            &mut [0; 1_024],
        ),
        host,
    )
}

pub(crate) fn fault(result: Result<(), Cause>) -> Option<TlsFault> {
    result.err().map(|cause| match cause {
        Cause::Tls(fault, _) => fault,
        _ => panic!("{cause:?}"),
    })
}
