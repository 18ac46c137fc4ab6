//! Many devices and much data on a slow link.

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
    twenty_edges_wait_for_commands,
    more_busy_devices_than_sockets,
    more_devices_than_the_stack_has_neighbours,
    more_leaders_than_connections,
    a_producer_keeps_up_with_100_requests_a_second,
    producers_with_backlogs_fill_the_windows,
    a_consumer_catches_up_with_500_kb,
];

/// Runs the devices for three minutes. With loss, they only have to complete.
fn require_median(setup: Setup, limit_ms: u64) {
    setup.run(async move |site| {
        let median = devices::run(site, 180).await.readings.median();
        assert!(median <= limit_ms || setup.loss_per_mille > 0);
    });
}

fn with_loss(setup: Setup) -> Setup {
    Setup { loss_per_mille: 10, rate: 32_000, ..setup }
}

fn twenty_edges_at_50_ms(setup: Setup) {
    require_median(Setup { edges: 20, round_trip_ms: 50, ..setup }, 1_000);
}

fn twenty_edges_with_loss(setup: Setup) {
    twenty_edges_at_50_ms(with_loss(setup));
}

fn thirty_sensors_at_600_ms(setup: Setup) {
    // The cold start takes a third of the three minutes, and the median depends much on the phases.
    require_median(Setup { sensors: 30, interval_ms: 60_000, round_trip_ms: 600, ..setup }, 7_000);
}

fn thirty_sensors_with_loss(setup: Setup) {
    thirty_sensors_at_600_ms(with_loss(setup));
}

fn fifty_devices_wake_together(setup: Setup) {
    require_median(
        Setup { sensors: 25, edges: 25, interval_ms: 60_000, wake_together: true, ..setup },
        15_000,
    );
}

fn fifty_devices_with_loss(setup: Setup) {
    fifty_devices_wake_together(with_loss(setup));
}

fn twenty_edges_wait_for_commands(setup: Setup) {
    Setup { edges: 20, has_commands: true, ..setup }.run(async |site| {
        let report = devices::run(site, 180).await;
        assert!(report.readings.median() <= 5_000 && report.commands.median() <= 5_000);
    });
}

fn more_busy_devices_than_sockets(setup: Setup) {
    Setup { edges: 50, interval_ms: 2_000, ..setup }.run(async |site| {
        assert!(devices::run(site, 150).await.readings.worst() <= 60_000);
        assert!(site.logged("raise `sockets`") > 0 && site.logged("raise `connections`") > 0);
    });
}

fn more_devices_than_the_stack_has_neighbours(setup: Setup) {
    Setup { sensors: 120, interval_ms: 30_000, round_trip_ms: 50, ..setup }.run(async |site| {
        assert!(devices::run(site, 60).await.readings.worst() <= 10_000);
    });
}

fn more_leaders_than_connections(setup: Setup) {
    Setup { edges: 30, brokers: 16, ..setup }.run(async |site| {
        assert!(devices::run(site, 180).await.readings.worst() <= 60_000);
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
        assert!(rate >= 45_000);
    });
}

fn a_consumer_catches_up_with_500_kb(setup: Setup) {
    Setup { backlog: 500, ..setup }.run(async |site| {
        Peer::new(site, site.port_of(DOWN, 0)).await.read_backlog(500).await;
        println!("{} ms", now());
        assert!(now() <= 60_000);
    });
}
