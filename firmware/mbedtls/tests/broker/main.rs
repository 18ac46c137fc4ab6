//! Tests against the broker that `run.sh` starts. They fail without it.

mod accepted;
mod heap;
#[path = "../../examples/host/mod.rs"]
#[expect(dead_code, reason = "tests have no command line")]
mod host;
mod modem;
mod programs;
mod refused;

use embassy_time::{Duration, with_timeout};
use futures_lite::future::block_on;
use kafka_edge::{Cause, Connect, Kafka, Memory, Options, Ram, Record};
use kafka_mbedtls::{MbedTls, Settings};
use mbedtls_rs::Tls;
use modem::Modem;
use std::{env, fs, path::PathBuf, sync::LazyLock};

fn path(name: &str) -> PathBuf {
    PathBuf::from(env::var_os("BROKER_DIR").expect("a broker from run.sh")).join(name)
}

fn file(name: &str) -> String {
    fs::read_to_string(path(name)).unwrap()
}

fn port(listener: &str) -> u16 {
    file(&format!("{listener}.port")).trim().parse().unwrap()
}

/// Returns the bootstrap list of a listener. `SSL://` makes the client refuse a connector that is not encrypted.
fn address(listener: &str) -> String {
    format!("SSL://localhost:{}", port(listener))
}

fn library() -> &'static Tls<'static> {
    static LIBRARY: LazyLock<Tls<'static>> = LazyLock::new(|| {
        heap::install();
        host::library()
    });
    &LIBRARY
}

fn trusting(roots: &str) -> Settings<'static> {
    Settings::new(library().reference(), &file(roots)).unwrap()
}

/// Returns settings that trust both roots.
fn anonymous() -> Settings<'static> {
    trusting("roots.pem")
}

fn identified(client: &str) -> Settings<'static> {
    let (chain, key) = (file(&format!("{client}.chain")), file(&format!("{client}.key")));
    anonymous().client_certificate(&chain, &key).unwrap()
}

fn connector(settings: Settings<'static>) -> MbedTls<'static, Modem> {
    MbedTls::new(Modem::default(), settings)
}

/// Runs a client until `program` ends.
fn run<T>(
    options: Options<'_>,
    network: impl Connect,
    program: impl AsyncFnOnce(Kafka<'_>) -> T,
) -> T {
    let mut memory: Memory<262_144> = Memory::new();
    let (kafka, mut runner) = kafka_edge::with_options(&mut memory, options);
    let program = with_timeout(Duration::from_secs(120), program(kafka));
    block_on(runner.run_until(network, Ram, program))
        .unwrap_or_else(|_| panic!("the test is stuck: {:?}", kafka.status()))
}

/// Delivers a record, or returns the first problem of a connection.
async fn deliver(kafka: Kafka<'_>) -> Result<(), Cause> {
    kafka.send("readings", Record::new(b"21.5")).await.unwrap();
    let mut status = kafka.status();
    while status.delivered == 0 {
        let mut problems = kafka.problems();
        if let Some(problem) = problems.find(|it| it.activity() == kafka_edge::Activity::Connection)
        {
            return Err(problem.cause());
        }
        status = kafka.status_changed(&status).await;
    }
    Ok(())
}

fn deliver_at(unix_ms: i64, options: Options<'_>, network: impl Connect) -> Result<(), Cause> {
    run(options, network, async |kafka| {
        kafka.set_time(unix_ms);
        deliver(kafka).await
    })
}

fn deliver_to(listener: &str, settings: Settings<'static>) -> Result<(), Cause> {
    deliver_at(host::unix_ms(), Options::new(&address(listener)), connector(settings))
}
