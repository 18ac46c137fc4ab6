//! The usual wake over TLS, beside MQTT. `tools/simulation/fleet/run` issues the certificates, and names the listeners.

use crate::admin::topic::Topic;
use crate::admin::warm_up;
use crate::bench::mqtt;
use crate::bench::table::{Budget, Table};
use crate::bench::wakes::Trial;
use crate::cluster::Cluster;
use crate::device::tls::Security;
use crate::device::{Sensor, plain};

/// Prints the table. `certificates` is a directory. Returns `true` if all targets are met.
pub(crate) fn run(cluster: &Cluster, certificates: &str, mqtt_port: u16) -> bool {
    let read = |name: &str| &*std::fs::read(format!("{certificates}/{name}")).expect(name).leak();
    let (p256_root, rsa_root) = (read("p256-root.der"), read("rsa-root.der"));
    let p256 = Security::Settings { root: p256_root, client: None };
    let rsa = Security::Settings { root: rsa_root, client: None };
    let client = Some([read("sensor.der"), read("sensor.key.der")]);

    warm_up(cluster);
    let topic = Topic::create(cluster, "readings", 1, &[]);
    let (mut table, mut trial) = (Table::default(), Trial::new(&topic));
    table.begin_wakes("Usual wake over TLS");
    for (name, listener, security, login) in [
        ("P-256", "P256", p256, None),
        ("P-256, `Tls::with_authority`", "P256", Security::Small { root: p256_root }, None),
        ("RSA chain, PLAIN", "RSA", rsa, Some(plain())),
        (
            "RSA chain, client certificate",
            "MUTUAL",
            Security::Settings { root: rsa_root, client },
            None,
        ),
    ] {
        let address = cluster.brokers[0].listener(listener);
        let sensor = Sensor { security: Some(security), ..Sensor::new(&address, &topic.name) };
        let options = login.map_or(sensor.options, |login| sensor.options.sasl(login));
        table.wake(name, &trial.usual(&Sensor { options, ..sensor }), Budget::RoundTrips(2));
    }
    table.wake("MQTT QoS 1, RSA chain, password", &mqtt::over_tls(mqtt_port, rsa), Budget::None);
    table.finish()
}
