//! Many devices and much data on a slow link. Each limit is at most half above the median of ten seeds.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::devices;
use crate::peer::{Peer, offset_in, produce, receive};
use crate::setup::Setup;
use embassy_futures::join::{join, join_array};
use embassy_time::{Instant, Timer};
use embedded_io_async::Write;

cases![
    twenty_edges_at_50_ms,
    twenty_edges_with_loss,
    thirty_sensors_at_600_ms,
    thirty_sensors_with_loss,
    fifty_devices_wake_together,
    fifty_devices_with_loss,
    fifty_devices_at_600_ms_with_loss_and_slow_brokers,
    fifty_sensors_start_at_600_ms,
    two_hundred_devices,
    twenty_edges_wait_for_commands,
    fifty_edges_wait_for_commands_at_600_ms,
    more_busy_devices_than_sockets,
    more_devices_than_the_stack_has_neighbours,
    more_leaders_than_connections,
    a_producer_keeps_up_with_100_requests_a_second,
    producers_with_backlogs_fill_the_windows,
    a_consumer_catches_up_with_500_kb,
];

fn require_median(setup: Setup, limit_ms: u64) {
    setup.run(async move |site| {
        assert!(devices::run(site, setup.seconds).await.readings.median() <= limit_ms);
    });
}

/// With loss, the devices only have to complete.
fn require_completion_with_loss(setup: Setup) {
    require_median(Setup { loss_per_mille: 10, rate: 32_000, seconds: 180, ..setup }, u64::MAX);
}

fn twenty_edges(setup: Setup) -> Setup {
    Setup { edges: 20, round_trip_ms: 50, seconds: 180, ..setup }
}

fn thirty_sensors(setup: Setup) -> Setup {
    Setup { sensors: 30, interval_ms: 60_000, round_trip_ms: 600, ..setup }
}

fn fifty_devices(setup: Setup) -> Setup {
    Setup { sensors: 25, edges: 25, interval_ms: 60_000, wake_together: true, ..setup }
}

fn twenty_edges_at_50_ms(setup: Setup) {
    require_median(twenty_edges(setup), 55);
}

fn twenty_edges_with_loss(setup: Setup) {
    require_completion_with_loss(twenty_edges(setup));
}

fn thirty_sensors_at_600_ms(setup: Setup) {
    require_median(thirty_sensors(setup), 1_900);
}

fn thirty_sensors_with_loss(setup: Setup) {
    require_completion_with_loss(thirty_sensors(setup));
}

fn fifty_devices_wake_together(setup: Setup) {
    require_median(fifty_devices(setup), 800);
}

fn fifty_devices_with_loss(setup: Setup) {
    require_completion_with_loss(fifty_devices(setup));
}

fn fifty_devices_at_600_ms_with_loss_and_slow_brokers(setup: Setup) {
    let link = Setup { round_trip_ms: 600, loss_per_mille: 10, rate: 32_000, ..setup };
    require_median(Setup { produce_ms: 15, ..fifty_devices(link) }, 4_000);
}

fn fifty_sensors_start_at_600_ms(setup: Setup) {
    Setup { sensors: 50, wake_together: true, ..thirty_sensors(setup) }.run(async |site| {
        assert!(devices::run(site, 60).await.readings.worst() <= 25_000);
    });
}

fn two_hundred_devices(setup: Setup) {
    require_median(Setup { sensors: 100, edges: 100, interval_ms: 60_000, ..setup }, 780);
}

fn require_medians_with_commands(setup: Setup, readings_ms: u64, commands_ms: u64) {
    Setup { has_commands: true, ..setup }.run(async move |site| {
        let report = devices::run(site, setup.seconds).await;
        assert!(report.readings.median() <= readings_ms && report.commands.median() <= commands_ms);
    });
}

fn twenty_edges_wait_for_commands(setup: Setup) {
    require_medians_with_commands(Setup { edges: 20, seconds: 180, ..setup }, 1_050, 830);
}

fn fifty_edges_wait_for_commands_at_600_ms(setup: Setup) {
    let setup = Setup { edges: 50, interval_ms: 60_000, round_trip_ms: 600, ..setup };
    require_medians_with_commands(setup, 10_000, 6_000);
}

fn more_busy_devices_than_sockets(setup: Setup) {
    Setup { edges: 50, interval_ms: 2_000, ..setup }.run(async |site| {
        assert!(devices::run(site, 150).await.readings.worst() <= 30_000);
        assert!(site.logged("raise `sockets`") > 0 && site.logged("raise `connections`") == 0);
    });
}

fn more_devices_than_the_stack_has_neighbours(setup: Setup) {
    Setup { sensors: 120, interval_ms: 30_000, round_trip_ms: 50, ..setup }.run(async |site| {
        assert!(devices::run(site, 60).await.readings.worst() <= 1_900);
    });
}

fn more_leaders_than_connections(setup: Setup) {
    Setup { edges: 30, brokers: 16, ..setup }.run(async |site| {
        assert!(devices::run(site, 180).await.readings.worst() <= 13_000);
    });
}

fn a_producer_keeps_up_with_100_requests_a_second(setup: Setup) {
    setup.run(async |site| {
        let mut peer = Peer::new(site, site.port_of(UP, 0)).await;
        let (mut reader, mut writer) = peer.0.split();
        let send = async {
            for number in 0..4_000 {
                Timer::at(Instant::from_millis(10 * number)).await;
                writer
                    .write_all(&produce(UP, 0, -1, &vec![0; fastrand::usize(..20)]))
                    .await
                    .unwrap();
            }
        };
        let check = async {
            for offset in 0..4_000 {
                assert_eq!(offset_in(&receive(&mut reader).await.unwrap()), Some(offset));
            }
        };
        join(send, check).await;
        assert!(now() < 41_000, "{} ms", now());
    });
}

fn producers_with_backlogs_fill_the_windows(setup: Setup) {
    setup.run(async |site| {
        let producers = std::array::from_fn::<_, 12, _>(async |index| {
            let partition = index as i32 % 3;
            let mut peer = Peer::new(site, site.port_of(UP, partition)).await;
            let (mut reader, mut writer) = peer.0.split();
            let bytes = Vec::from_iter(
                (0..1_000)
                    .flat_map(|_| produce(UP, partition, -1, &vec![0; fastrand::usize(..20)])),
            );
            let check = async {
                for _ in 0..1_000 {
                    offset_in(&receive(&mut reader).await.unwrap()).unwrap();
                }
            };
            join(writer.write_all(&bytes), check).await.0.unwrap();
            bytes.len() as u64
        });
        let rate = 1_000 * join_array(producers).await.iter().sum::<u64>() / now();
        println!("{rate} bytes a second");
        // Three windows in each round trip would be 61,440.
        assert!(rate >= 50_000);
    });
}

fn a_consumer_catches_up_with_500_kb(setup: Setup) {
    Setup { backlog: 500, ..setup }.run(async |site| {
        Peer::new(site, site.port_of(DOWN, 0)).await.read_backlog(500).await;
        println!("{} ms", now());
        assert!(now() <= 54_000);
    });
}
