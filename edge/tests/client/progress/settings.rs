//! Bootstrap lists and credentials, as people have them.

use super::*;
use kafka_edge::{Limit, Login, OauthBearer};
use kafka_sim::Mechanism;

/// Returns the causes that keep a record from being delivered.
fn obstacles<const N: usize>(cluster: &Cluster, options: Options<'_>) -> Vec<Cause> {
    let mut rig = Rig::with_memory::<N>(cluster, options);
    rig.send("readings", "20.5");
    if rig.within(MINUTE, |rig| rig.device.kafka.status().delivered == 1) {
        return Vec::new();
    }
    assert_ne!(rig.causes(), [], "a silent stall");
    rig.causes()
}

#[test]
fn bootstrap_lists_are_written_as_for_java_and_librdkafka() {
    for list in [
        "PLAINTEXT://h:9092",
        "plaintext://h:9092/",
        "SASL_PLAINTEXT://h:9092",
        "a:9092, h:9092",
        " a:9092 ,,h:9092,\n",
        "a:9092 h:9092",
        "h",
        "[::1]:9092",
        "PLAINTEXT://[::1]",
        "\u{feff}h:9092\r\n",
    ] {
        let cluster = Cluster::default();
        ["h:9092", "[::1]:9092"].iter().for_each(|address| cluster.add_alias(address));
        assert_eq!(obstacles::<4096>(&cluster, Options::new(list)), [], "{list:?}");
    }
}

#[test]
fn a_list_that_asks_for_tls_is_never_dialled_without_it() {
    for list in [
        "SSL://localhost:9092",
        "sasl_ssl://localhost:9092",
        "localhost:9092,SSL://b:9093",
        "SSL:/b:9093,localhost:9092",
    ] {
        let cluster = Cluster::default();
        assert_eq!(obstacles::<4096>(&cluster, Options::new(list)), [Cause::TlsRequired]);
        assert_eq!(cluster.traffic().bytes_sent, 0, "{list}");
    }
}

#[test]
fn an_address_that_cannot_be_dialled_is_reported() {
    for list in ["", "h:port", "h:65536", "[::1", "9093", &"h".repeat(255)] {
        let causes = obstacles::<4096>(&Cluster::default(), Options::new(list));
        assert!(
            !causes.is_empty() && causes.iter().all(|cause| *cause == Cause::InvalidAddress),
            "{list:?}"
        );
    }
}

#[test]
fn three_long_addresses_and_credentials_fit_into_4_kb() {
    let password = "p".repeat(64);
    let cluster = guarded_cluster(3, &password);
    let addresses = ["a", "b", "c"].map(|name| format!("{}:9092", name.repeat(65)));
    cluster.add_alias(&addresses[2]);
    let list = addresses.join(",");
    let options = Options::new(&list).sasl(Login::plain("sensor", &password));
    assert_eq!(obstacles::<4096>(&cluster, options), []);
}

#[test]
fn settings_that_do_not_fit_name_the_limit() {
    let list = "localhost:9092,".repeat(200);
    let causes = obstacles::<4096>(&Cluster::default(), Options::new(&list));
    assert_eq!(causes, [Cause::Limit(Limit::Settings)]);
}

#[test]
fn a_token_works_if_it_fits_into_a_request() {
    fn try_token<const N: usize, const LEN: usize>() -> Vec<Cause> {
        let cluster = guarded_cluster(1, &"t".repeat(LEN));
        cluster.enable_sasl_mechanism(Mechanism::OauthBearer);
        let login = Login::oauth_bearer(|log_in| {
            log_in(OauthBearer { token: &"t".repeat(LEN), extensions: &[] });
        });
        obstacles::<N>(&cluster, OPTIONS.sasl(login))
    }
    assert_eq!(try_token::<4096, 470>(), []);
    assert_eq!(try_token::<12_288, 2048>(), []);
    assert_eq!(try_token::<4096, 2048>(), [Cause::Limit(Limit::SaslMessage)]);
}

#[test]
fn a_password_in_the_bootstrap_list_is_neither_shown_nor_dialled() {
    for list in ["me:hunter2@h:1", "me:hunter2,x@h:1", "h:1 password= hunter2"] {
        let mut rig = Rig::new(&Cluster::default(), Options::new(list));
        rig.device.traffic.is_wanted = true;
        rig.send("readings", "20.5");
        rig.work(MINUTE);
        let problems: Vec<_> = rig.device.kafka.problems().map(|own| own.to_string()).collect();
        let text = format!("{problems:?} {:?}", rig.device.traffic.lines);
        assert!(!problems.is_empty() && !text.contains("hunter2"), "{text}");
    }
}
