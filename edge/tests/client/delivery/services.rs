//! Devices with the settings of `docs/clients/connecting.md#managed-clusters`, on imitations of the services there.

use super::rig::{REQUEST_LOST, RESPONSE_LOST, Rig};
use super::site::Site;
use super::{assert_values, numbered, sorted};
use kafka_edge::Promise::{self, AtLeastOnce, Once};
use kafka_edge::{ApiKey, Cause, ErrorCode, Login, Options, Start};
use kafka_sim::{Effect, Mechanism, Release, Service, Settings};
use std::time::Duration;
use test_support::disk::Disk;

const MINUTE: Duration = Duration::from_secs(60);

/// Longer than any service remembers a producer.
const LONG_OUTAGE: Duration = Duration::from_secs(8 * 86_400);

/// A service, and the options of a device for it.
struct Imitation {
    settings: Settings,
    prepare: fn(&Site),
    options: Options<'static>,
}

impl Imitation {
    fn new(address: &'static str, user: (&str, &str), login: Login<'static>) -> Self {
        let (host, port) = address.split_once(':').unwrap();
        let settings = Settings {
            host: host.into(),
            port: port.parse().unwrap(),
            users: vec![(user.0.into(), user.1.into())],
            latency: Duration::from_millis(40),
            ..Settings::default()
        };
        Self { settings, prepare: |_| {}, options: Options::new(address).sasl(login) }
    }

    fn site(&self) -> Site {
        let topics = [("readings", 1), ("commands", 2)];
        let site = Site::with_settings("service", &topics, self.settings.clone());
        (self.prepare)(&site);
        site
    }

    fn start(&self, site: &Site, disk: Disk, options: Options<'_>) -> Rig<Disk> {
        let mut rig = Rig::with_options(site, disk, options);
        rig.device.steps.set_time(rig.device.uptime, site.cluster.timestamp());
        rig
    }

    /// Produces before and after a pause beyond the service's idle time, and consumes alone and in a group, across a restart.
    fn produce_and_consume(&self) {
        for (options, is_member) in
            [(self.options, false), (self.options.group_id("heaters"), true)]
        {
            let (site, mut disk) = (self.site(), Disk::default());
            for run in ["a", "b"] {
                let mut rig = self.start(&site, disk, options);
                rig.deliver("readings", &numbered(run, 0..5));
                let end = site.cluster.now() + 11 * MINUTE;
                while site.cluster.now() < end {
                    rig.device.step(end - site.cluster.now());
                }
                assert_eq!(rig.deliver("readings", &numbered(run, 5..10)).promise, Once);
                assert_values(&site.values("readings", run), &numbered(run, 0..10));

                for (value, partition) in numbered(run, 0..2).iter().zip(0..) {
                    site.cluster.append("commands", partition, None, value.as_bytes());
                }
                let mut commands = rig.kafka.subscribe("commands", Start::Oldest).unwrap();
                assert_values(&sorted(rig.consume(&mut commands, 2)), &numbered(run, 0..2));
                // A member falls back to the classic protocol, or finds that its session has expired.
                let usual =
                    [ErrorCode::UnsupportedVersion, ErrorCode::UnknownMemberId].map(Cause::Refused);
                assert!(
                    rig.causes.iter().all(|it| is_member && usual.contains(it)),
                    "{:?}",
                    rig.causes
                );
                disk = rig.store.image();
                site.cluster.advance(MINUTE);
            }
            site.check();
        }
    }

    /// Cuts the power with a batch in doubt. Returns the promise after the outage, and the number of duplicates.
    fn lose_power(&self, site: &Site, effect: Effect, outage: Duration) -> (Promise, usize) {
        let mut rig = self.start(site, Disk::default(), self.options);
        rig.deliver("readings", &numbered("a", 0..5));
        rig.send("readings", &numbered("a", 5..10));
        rig.interrupt_batch(effect);
        site.cluster.advance(outage);

        let mut rig = self.start(site, rig.store.image(), self.options);
        let status = rig.deliver("readings", &numbered("a", 10..15));
        let values = site.values("readings", "");
        let mut distinct = sorted(values.clone());
        distinct.dedup();
        assert_values(&distinct, &numbered("a", 0..15));
        assert_eq!(status.uncertain, if status.promise == Once { 0 } else { 5 });
        site.check();
        (status.promise, values.len() - distinct.len())
    }

    /// Asserts the promise after a batch in doubt for a device that may read, and that one that may not reports its duplicates.
    fn check(&self, promise: Promise) {
        self.produce_and_consume();
        for (is_readable, promise) in [(true, promise), (false, AtLeastOnce)] {
            for effect in [REQUEST_LOST, RESPONSE_LOST] {
                for outage in [MINUTE, LONG_OUTAGE] {
                    let site = self.site();
                    site.cluster.configure_topic("readings", "retention.ms", "-1");
                    site.cluster.set_readable("readings", is_readable);
                    let is_doubled =
                        (promise, effect, outage) == (AtLeastOnce, RESPONSE_LOST, LONG_OUTAGE);
                    assert_eq!(
                        self.lose_power(&site, effect, outage),
                        (promise, if is_doubled { 5 } else { 0 }),
                        "READ: {is_readable}, {effect:?}, {outage:?}"
                    );
                }
            }
        }
    }
}

#[test]
fn confluent_cloud() {
    const KEY: &str = "ABCDEFGH01234567";
    const SECRET: &str = "0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";
    let address = "pkc-12345.eu-central-1.aws.confluent.cloud:9092";
    let mut service = Imitation::new(address, (KEY, SECRET), Login::plain(KEY, SECRET));
    (service.settings.first_node, service.settings.min_in_sync) = (0, 2);
    service.check(Once);
    // The service may lack this API.
    service.prepare = |site| site.cluster.disable_api(ApiKey::DESCRIBE_PRODUCERS);
    service.check(AtLeastOnce);
}

#[test]
fn amazon_msk() {
    let address = "b-1-public.telemetryprod.abc123.c2.kafka.eu-central-1.amazonaws.com:9196";
    let login = Login::scram_sha512("boiler-7", "secret", [7; 16]);
    let mut service = Imitation::new(address, ("boiler-7", "secret"), login);
    (service.settings.release, service.settings.min_in_sync) = (Release::V3_9, 2);
    service.prepare = |site| site.cluster.enable_sasl_mechanism(Mechanism::ScramSha512);
    service.check(Once);
}

#[test]
fn azure_event_hubs() {
    const USER: &str = "$ConnectionString";
    const PASSWORD: &str = "Endpoint=sb://plant.servicebus.windows.net/;SharedAccessKeyName=RootManageSharedAccessKey;\
                            SharedAccessKey=0123456789abcdef0123456789abcdef0123456789a=";
    let address = "plant.servicebus.windows.net:9093";
    let mut service = Imitation::new(address, (USER, PASSWORD), Login::plain(USER, PASSWORD));
    service.settings.first_node = 0;
    service.prepare = |site| site.cluster.imitate(Service::EventHubs);
    service.options = service.options.request_timeout(MINUTE).connections_max_idle(3 * MINUTE);
    service.check(AtLeastOnce);
}

#[test]
fn redpanda() {
    let address = "seed-0123abcd.0123456789abcdefghij.byoc.prd.cloud.redpanda.com:9092";
    let login = Login::scram_sha256("boiler-7", "secret", [7; 16]);
    let mut service = Imitation::new(address, ("boiler-7", "secret"), login);
    service.settings.first_node = 0;
    service.prepare = |site| {
        site.cluster.imitate(Service::Redpanda);
        site.cluster.enable_sasl_mechanism(Mechanism::ScramSha256);
    };
    service.check(Once);
}

#[test]
fn strimzi() {
    // The client certificate is the login.
    let mut service = Imitation::new("kafka.example.com:9094", ("", ""), Login::NONE);
    (service.settings.first_node, service.settings.users) = (0, Vec::new());
    service.check(Once);
}
