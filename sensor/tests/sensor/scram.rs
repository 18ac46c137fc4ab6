//! The buffer that SCRAM needs with the long nonces and salts of Redpanda.
//!
//! The buffer holds the broker's challenge of 338 bytes, and after it the request with the proof. That request has 236 bytes
//! with SHA-256 and 280 with SHA-512. Neither message contains the user name, the topic or the key.

use crate::rig::*;
use kafka_sensor::sasl::{Scram, Sha256, Sha512};
use kafka_sensor::{ApiKey, Cause, Config, Sensor};
use kafka_sim::{Cluster, Mechanism, Service, Settings};
use std::time::Duration;

/// The size that the documentation advises.
const ADVISED: usize = 640;
/// The smallest buffer for each mechanism.
const NEEDS: [(Mechanism, usize); 2] =
    [(Mechanism::ScramSha256, 574), (Mechanism::ScramSha512, 618)];
const PASSWORD: &str = "secret";

struct Device<'a> {
    cluster: Cluster,
    flash: Chip,
    config: Config<'a>,
    mechanism: Mechanism,
    user: &'a str,
}

impl<'a> Device<'a> {
    /// Returns a device on Redpanda that has stored one record.
    fn new(config: Config<'a>, mechanism: Mechanism, user: &'a str) -> Self {
        let users = vec![(user.into(), PASSWORD.into())];
        let cluster = cluster_with(Settings { users, ..Settings::default() });
        cluster.imitate(Service::Redpanda);
        cluster.enable_sasl_mechanism(mechanism);
        let flash = chip();
        boot(&config, &flash).send(b"1").unwrap();
        Self { cluster, flash, config, mechanism, user }
    }

    /// Boots with a buffer of `len` bytes, and flushes. Returns the result, and the counts of waiting and uncertain records.
    fn wake(&self, len: usize) -> (Result<(), Cause>, u32, u32) {
        let mut sensor =
            Sensor::open_with(&self.config, self.flash.clone(), 0..0x4000, vec![0xa5; len])
                .unwrap();
        let link = &mut Link::new(&self.cluster);
        let result = if self.mechanism == Mechanism::ScramSha256 {
            sensor
                .flush_with_sasl(link, MINUTE, || Scram::<Sha256>::new(self.user, PASSWORD, [7; _]))
        } else {
            sensor
                .flush_with_sasl(link, MINUTE, || Scram::<Sha512>::new(self.user, PASSWORD, [7; _]))
        };
        (result, sensor.status().waiting, sensor.status().uncertain)
    }
}

#[test]
fn the_default_buffer_fails_at_once_and_the_advised_one_delivers_the_record() {
    for (mechanism, _) in NEEDS {
        let device = Device::new(CONFIG, mechanism, "sensor");
        assert_eq!(device.wake(512), (Err(Cause::BufferTooSmall), 1, 0));
        assert_eq!(device.cluster.requests(ApiKey::SASL_AUTHENTICATE), 1);
        assert!(device.cluster.now() < Duration::from_millis(100));

        assert_eq!(device.wake(ADVISED), (Ok(()), 0, 0));
        assert_eq!((log(&device.cluster), device.cluster.complaints()), (vec!["1".into()], vec![]));
    }
    assert!(Cause::BufferTooSmall.to_string().contains(&ADVISED.to_string()));
}

#[test]
fn the_smallest_buffer_does_not_depend_on_the_user_the_topic_or_the_key() {
    let (long_user, long_topic) = ("u".repeat(500), "t".repeat(249));
    let long = Config::new("localhost:9092", &long_topic, &[b'k'; 100]);
    for (mechanism, need) in NEEDS {
        for (config, user) in [(CONFIG, "u"), (long, &long_user)] {
            let device = Device::new(config, mechanism, user);
            device.cluster.create_topic(&long_topic, 1);
            assert_eq!(device.wake(need - 1), (Err(Cause::BufferTooSmall), 1, 0));
            assert_eq!(device.wake(need), (Ok(()), 0, 0));
        }
    }
}
