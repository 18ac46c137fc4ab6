//! The flash traffic of a sensor that boots for each reading. `--nocapture` prints the figures.

use super::calls::now;
use kafka_edge::{Memory, Options, Record};
use kafka_sim::{Cluster, Settings};
use std::time::Duration;
use test_support::chip::Flash;
use test_support::device::Device;

/// Boots, delivers a reading of 20 bytes, and sleeps for ten minutes. Returns the number of bytes read.
fn wake<const W: usize, const P: usize>(cluster: &Cluster, flash: &Flash<W, P>) -> usize {
    let before = flash.chip().bytes_read;
    let mut memory = Memory::<4096>::new();
    let mut device = Device::new(cluster, &mut memory, Options::new("localhost:9092"));
    device.steps.set_time(device.uptime, cluster.timestamp());
    let store = &mut flash.boot();
    now(device.steps.keep(store));
    let ticket = device.kafka.try_send("readings", Record::new(&[7; 20])).unwrap();
    for step in 0.. {
        now(device.steps.keep(store));
        if device.kafka.try_outcome(ticket).is_some() {
            break;
        }
        assert!(step < 2000, "stuck: {}", device.kafka.status());
        device.step(Duration::from_millis(100));
    }
    drop(device);
    cluster.advance(Duration::from_secs(600));
    flash.chip().bytes_read - before
}

/// Runs a sensor with a store of 64 KB. `FLASH_WAKES` sets another number of wakes.
fn check<const W: usize, const P: usize>(wakes: usize) {
    let wakes = std::env::var("FLASH_WAKES").map_or(wakes, |wakes| wakes.parse().unwrap());
    let (cluster, flash) = (Cluster::new(Settings::default()), Flash::<W, P>::blank(0x10000 / P));
    cluster.create_topic("readings", 1);
    // The first boot waits for a chip that may be busy.
    wake(&cluster, &flash);
    let reads = Vec::from_iter((0..wakes).map(|_| wake(&cluster, &flash)));
    assert_eq!(cluster.values("readings", 0).len(), wakes + 1);

    let (mean, max) = (reads.iter().sum::<usize>() / wakes, *reads.iter().max().unwrap());
    let chip = flash.chip();
    let (written, erases) = (chip.bytes_written, chip.wear.iter().sum::<usize>());
    println!(
        "{W}/{P}: a wake reads {mean} bytes, at most {max}, and writes {}; an erase every {} wakes",
        written / wakes,
        wakes / erases
    );
    assert!(max < 16_000);
}

#[test]
fn no_wake_reads_16_kb_from_pages_of_4_kb() {
    // The entries go round the region.
    check::<4, 4096>(1500);
}

#[test]
fn no_wake_reads_16_kb_from_pages_of_2_kb() {
    check::<8, 2048>(200);
}

#[test]
fn no_wake_reads_16_kb_from_pages_of_1_kb() {
    check::<4, 1024>(200);
}
