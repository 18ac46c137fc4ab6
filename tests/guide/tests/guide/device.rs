//! The example `device` for QEMU, of which the tutorial prints `send`, loses and repeats no reading on kafka-sim.

use crate::embassy::embassy_net::{Stack, tcp::TcpSocket};
use crate::embassy::{SILENT, Site};
use crate::simulated::World;
use embassy_futures::select::select;
use kafka_codec::{ApiKey, ErrorCode, record::hash_key};
use kafka_sim::{Cluster, Effect, Fault, Service, Settings};
use sender::{Link, Readings, send};
use std::time::Duration;

#[allow(unreachable_pub, private_interfaces, reason = "the example is written for its own crate")]
mod sender {
    use crate::embassy::{defmt, embassy_net, embassy_time};
    include!(concat!(env!("OUT_DIR"), "/sender.rs"));
}

const TOPIC: &str = "readings";
const PARTITIONS: i32 = 6;

/// A device that takes a number of readings at a fixed rate, each with its number as its value.
struct Device {
    site: &'static Site,
    bootstrap: Vec<(&'static str, u16)>,
    count: u32,
    period_ms: u64,
}

impl Device {
    fn new() -> Self {
        let users = vec![("alice".into(), "secret".into())];
        let cluster =
            Cluster::new(Settings { users, creates_topics: false, ..Settings::default() });
        cluster.create_topic(TOPIC, PARTITIONS);
        let bootstrap = Vec::from_iter(cluster.brokers().into_iter().map(|(_, address)| {
            let (host, port) = address.leak().split_once(':').unwrap();
            (host, port.parse().unwrap())
        }));
        let site = Site::enter(World::new(cluster));
        Self { site, bootstrap, count: 60, period_ms: 5_000 }
    }

    fn cluster(&self) -> &'static Cluster {
        &self.site.world.cluster
    }

    /// Takes the readings with the timestamps from `date`, and waits for an hour. Returns the numbers in the key's partition.
    fn report(&self, mut date: impl FnMut(u32) -> i64) -> Vec<u32> {
        let (site, readings) = (self.site, Readings::new());
        let measure = async {
            for number in 0..self.count {
                let reading = (date(number), number.to_be_bytes().into());
                readings.try_send(reading).expect("the device keeps up");
                site.world.sleep(self.period_ms).await;
            }
            site.world.sleep(3_600_000).await;
        };
        let link = Link {
            stack: Stack(site),
            socket: TcpSocket::new(site),
            bootstrap: &mut self.bootstrap.clone(),
            login: Some(("alice", "secret")),
            incoming: [0; 512],
            outgoing: [0; 512],
        };
        site.world
            .run(Duration::from_secs(86_400), select(measure, send(link, &readings)))
            .unwrap();
        assert_eq!(self.cluster().complaints(), []);
        assert!(!site.is_connected.get(), "an idle device hangs up");
        let values = self.cluster().values(TOPIC, hash_key(b"boiler-7") % PARTITIONS);
        Vec::from_iter(
            values.into_iter().map(|value| u32::from_be_bytes(value.try_into().unwrap())),
        )
    }

    /// Calls `before` ahead of each reading, and checks that the log has each once and in order.
    #[track_caller]
    fn assert_all_stored(&self, mut before: impl FnMut(u32)) {
        let stored = self.report(|number| {
            before(number);
            self.cluster().timestamp()
        });
        assert_eq!(stored, Vec::from_iter(0..self.count), "{:#?}", self.site.log);
    }

    /// Returns the number of lines in the device's log that contain `text`.
    fn logged(&self, text: &str) -> usize {
        self.site.log.borrow().iter().filter(|line| line.contains(text)).count()
    }

    fn connections(&self) -> usize {
        self.site.attempts.borrow().len()
    }
}

#[test]
fn the_tutorial_prints_the_loops_of_the_example() {
    let tutorial = include_str!("../../../../docs/codec.md");
    let example = include_str!("../../../../firmware/qemu/examples/device/sender.rs");
    let send = |text: &'static str| {
        let rest = &text[text.find("pub async fn send(").unwrap()..];
        &rest[..rest.find("\n}\n").unwrap()]
    };
    assert_eq!(send(tutorial), send(example));
}

#[test]
fn two_connections_carry_six_readings_a_second_over_a_slow_link() {
    let device = Device { count: 4_800, period_ms: 166, ..Device::new() };
    device.cluster().set_link(kafka_sim::Link::default().round_trip(Duration::from_millis(200)));
    device.assert_all_stored(|_| {});
    assert_eq!((device.connections(), device.logged("")), (2, 0));
}

#[test]
fn a_quota_is_waited_out_on_the_same_connection() {
    use Service::*;
    for service in [None, Some(EventHubs), Some(Redpanda), Some(WarpStream), Some(Kafka2_1)] {
        let device = Device::new();
        service.into_iter().for_each(|service| device.cluster().imitate(service));
        device.cluster().set_produce_quota(Some(10));
        device.assert_all_stored(|_| {});
        assert_eq!((device.connections(), device.logged("")), (2, 0), "{service:?}");
        // The readings share requests, which shows that the quota has delayed them.
        assert!(device.cluster().requests(ApiKey::PRODUCE) < 30, "{service:?}");
    }
}

#[test]
fn lost_responses_and_crashes_repeat_no_reading() {
    for effect in [Effect::CutResponse(0), Effect::Silence, Effect::Crash, Effect::MoveLeaders] {
        let device = Device::new();
        device.assert_all_stored(|number| {
            if number % 15 == 5 {
                device.cluster().plan([Fault::at(ApiKey::PRODUCE, effect)]);
            }
        });
        assert!(device.logged("connecting again") >= 4, "{effect:?}");
    }
}

#[test]
fn random_faults_repeat_no_reading() {
    for seed in 0..if std::env::var_os("THOROUGH").is_some() { 1_000 } else { 50 } {
        println!("seed {seed}");
        let device = Device::new();
        device.cluster().plan(Fault::of_seed(seed));
        device.assert_all_stored(|_| {});
    }
}

#[test]
fn a_silent_bootstrap_host_is_passed_over() {
    let mut device = Device::new();
    device.bootstrap.insert(0, (SILENT, 9092));
    device.assert_all_stored(|_| {});
    assert_eq!((device.connections(), device.logged("Timeout")), (3, 1));
}

#[test]
fn a_missing_topic_is_waited_for_with_backoff() {
    let device = Device::new();
    device.cluster().delete_topic(TOPIC);
    device.assert_all_stored(|number| {
        if number == 30 {
            device.cluster().create_topic(TOPIC, PARTITIONS);
        }
    });
    let attempts = device.site.attempts.borrow();
    let waits = Vec::from_iter(attempts.windows(2).map(|pair| (pair[1] - pair[0]).as_secs()));
    assert_eq!(waits, [1, 2, 4, 8, 16, 32, 32, 32, 32, 0]);
    assert_eq!(device.logged("UNKNOWN_TOPIC_OR_PARTITION"), 9);
}

#[test]
fn readings_are_kept_while_the_password_is_refused() {
    let device = Device::new();
    let refusal = Effect::Refuse(ErrorCode::SaslAuthenticationFailed);
    device.cluster().plan([Fault { count: 6, ..Fault::at(ApiKey::SASL_AUTHENTICATE, refusal) }]);
    device.assert_all_stored(|_| {});
    assert_eq!(device.logged("SASL_AUTHENTICATION_FAILED"), 6);
}

#[test]
fn readings_are_kept_while_a_permission_is_missing() {
    let device = Device::new();
    device.assert_all_stored(|number| {
        device.cluster().set_writable(TOPIC, !(20..40).contains(&number))
    });
    assert!(
        (5..12).contains(&device.logged("TOPIC_AUTHORIZATION_FAILED")),
        "{:#?}",
        device.site.log
    );
}

#[test]
fn a_nat_that_forgets_costs_a_timeout_unless_the_device_has_hung_up() {
    for (period_ms, timeouts) in [(100_000, 59), (300_000, 0)] {
        let device = Device { period_ms, ..Device::new() };
        device.cluster().set_link(kafka_sim::Link::default().nat_timeout(Duration::from_secs(45)));
        device.assert_all_stored(|_| {});
        assert_eq!((device.logged("TimedOut"), device.logged("")), (timeouts, timeouts));
    }
}

#[test]
fn only_readings_that_can_never_be_stored_are_dropped() {
    let device = Device::new();
    let stored = device.report(|number| match number {
        20 => 42_000,
        30 => device.cluster().timestamp() + 86_400_000,
        _ => device.cluster().timestamp(),
    });
    assert_eq!(stored, Vec::from_iter((0..60).filter(|number| ![20, 30].contains(number))));
    assert_eq!((device.logged("dropping"), device.connections()), (2, 2));
}
