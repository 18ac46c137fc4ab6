//! The traffic of a usual wake, and its work in flash.

use crate::futures::{AsyncLink, drop_after};
use crate::rig::*;
use kafka_sensor::Commands;
use kafka_sensor::sasl::Plain;
use kafka_sim::{Cluster, Settings};
use std::cell::Cell;
use std::pin::pin;

fn bytes(cluster: &Cluster) -> u64 {
    cluster.traffic().bytes_sent + cluster.traffic().bytes_received
}

#[test]
fn a_usual_wake_is_one_write_among_many_producers() {
    for (has_sasl, limit) in [(false, 230), (true, 400)] {
        let users = Vec::from_iter(has_sasl.then(|| ("sensor".into(), "password".into())));
        let (cluster, flash) = (cluster_with(Settings { users, ..Settings::default() }), chip());
        for wake in 0..3 {
            let (mut sensor, mut link, before) =
                (boot(&CONFIG, &flash), Link::new(&cluster), bytes(&cluster));
            sensor.send(&[b'x'; 20]).unwrap();
            match has_sasl {
                true => sensor.flush_with_sasl(&mut link, MINUTE, || Plain {
                    username: "sensor",
                    password: "password",
                }),
                false => sensor.flush(&mut link, MINUTE),
            }
            .unwrap();
            let bytes = bytes(&cluster) - before;
            assert!(
                wake == 0 || link.writes == 1 && bytes <= limit,
                "{} writes, {bytes} bytes",
                link.writes
            );
            cluster.add_producers(TOPIC, 0, 5_000);
            cluster.advance(7 * DAY);
        }
        assert_eq!((log(&cluster).len(), cluster.complaints()), (3, vec![]));
    }
}

#[test]
fn reads_grow_no_faster_than_the_pages() {
    let most_read = |pages: usize| {
        let (cluster, flash) = (cluster(), Chip::blank(pages, 0xff));
        // Every page has been used, as on an old device.
        for _ in 0..pages {
            wake(&CONFIG, &flash, &cluster, &["twenty bytes of data"; 85]);
        }
        let reads = (0..200).map(|_| {
            flash.model.chip().bytes_read = 0;
            wake(&CONFIG, &flash, &cluster, &["twenty bytes of data"]);
            flash.model.chip().bytes_read
        });
        let reads: Vec<_> = reads.collect();
        let (mean, most) =
            (reads.iter().sum::<usize>() / reads.len(), *reads.iter().max().unwrap());
        println!("{pages} pages: a wake reads {mean} bytes on average, and at most {most}");
        most
    };
    let (small, large) = (most_read(16), most_read(160));
    assert!(large <= small + (160 - 16) * 64, "{small} and {large}");
}

#[test]
fn a_backlog_is_read_a_few_times_however_long_it_is() {
    let read_per_record = |pages: usize| {
        let (cluster, flash) =
            (cluster(), test_support::blocking::Blocking::<4, 256>::blank(pages, 0xff));
        let mut sensor = boot(&CONFIG, &flash);
        while sensor.send(&[b'x'; 20]).is_ok() {}
        flash.model.chip().bytes_read = 0;
        flush(&mut sensor, &cluster).unwrap();
        flash.model.chip().bytes_read / log(&cluster).len()
    };
    assert!(read_per_record(1_000) <= read_per_record(100) * 11 / 10);
}

#[test]
fn a_wake_without_records_neither_connects_nor_writes() {
    let (cluster, flash) = (cluster(), chip());
    wake(&CONFIG, &flash, &cluster, &["1"]);
    let before = (cluster.traffic(), flash.model.chip().changes);
    wake(&CONFIG, &flash, &cluster, &[]);
    assert_eq!((cluster.traffic(), flash.model.chip().changes), before);
}

#[test]
fn retries_do_not_wear_the_flash() {
    let (cluster, flash) = (cluster(), chip());
    cluster.set_idempotence_allowed(false);
    let mut sensor = boot(&CONFIG, &flash);
    sensor.send(b"1").unwrap();
    assert!(sensor.flush(&mut Link::new(&cluster), DAY).is_err());
    assert_eq!(flash.model.chip().wear.iter().max(), Some(&1));
}

#[test]
fn capacity_and_wear_are_as_documented() {
    for (pages, capacity, wakes_per_erase) in [(4, 170, 13), (16, 1_020, 26)] {
        let (cluster, flash) = (cluster(), Chip::blank(pages, 0xff));
        let mut sensor = boot(&CONFIG, &flash);
        while sensor.send(&[b'x'; 20]).is_ok() {}
        assert_eq!(sensor.status().waiting, capacity);
        flush(&mut sensor, &cluster).unwrap();
        flash.model.chip().wear.fill(0);
        (0..260).for_each(|_| _ = wake(&CONFIG, &flash, &cluster, &["twenty bytes of data"]));
        let wear = *flash.model.chip().wear.iter().max().unwrap();
        assert!(wear <= 260 / wakes_per_erase, "{wear} erases with {pages} pages");
    }
}

#[test]
fn a_blank_region_is_read_once_by_open_and_once_by_the_first_send() {
    const LEN: usize = 512 * 4096;
    let flash = Chip::blank(LEN / 4096, 0xff);
    let mut sensor = boot(&CONFIG, &flash);
    let chip = || flash.model.chip().clone();
    assert_eq!((chip().bytes_read, chip().reads, chip().changes), (LEN, LEN / 32, 0));
    (0..3).for_each(|_| sensor.send(b"1").unwrap());
    assert!(chip().bytes_read < 2 * LEN + LEN / 50 && chip().longest_read == 32);
}

#[test]
fn open_reads_little_of_large_pages() {
    const PAGE: usize = 128 * 1024;
    let (cluster, flash) = (cluster(), test_support::blocking::Blocking::<8, PAGE>::blank(4, 0xff));
    let mut sensor = boot(&CONFIG, &flash);
    // This nearly fills the first page of each ring.
    for _ in 0..440 {
        (0..6).for_each(|_| sensor.send(&[b'x'; 20]).unwrap());
        flush(&mut sensor, &cluster).unwrap();
    }
    assert_eq!(flash.model.chip().wear, [1, 1, 1, 0]);
    flash.model.chip().bytes_read = 0;
    assert_eq!(boot(&CONFIG, &flash).status().delivered, 2_640);
    let read = flash.model.chip().bytes_read;
    println!("open reads {read} bytes");
    assert!(read < PAGE, "{read}");
}

#[test]
fn no_step_blocks_for_more_flash_work_than_documented() {
    let config = CONFIG.drop_oldest(true);
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    let mut random = fastrand::Rng::with_seed(1);
    let (most, before) = (Cell::new((0, 0)), Cell::new((0, 0)));
    let end_step = || {
        let chip = flash.model.chip();
        let (erases, written) = (chip.wear.iter().sum::<usize>(), chip.bytes_written);
        let (old, peak) = (before.replace((erases, written)), most.get());
        most.set((peak.0.max(erases - old.0), peak.1.max(written - old.1)));
    };
    for _ in 0..150 {
        let (mut sensor, mut link) = (boot(&config, &flash), AsyncLink::new(&cluster));
        // Some backlogs overflow the store.
        for _ in 0..random.choice([1, 1, 3, 60]).unwrap() {
            sensor.send(&vec![b'x'; random.usize(..=296)]).unwrap();
            end_step();
        }
        post(&cluster, partition, &["on"]);
        let wake = async {
            let buffer = &mut [0; 64];
            let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
            while commands.receive_async(&mut sensor, &mut link, MINUTE).await.unwrap().is_some() {
                end_step();
                commands.confirm(&mut sensor).unwrap();
                end_step();
            }
        };
        let mut wake = pin!(wake);
        while drop_after(1, &mut wake).is_none() {
            end_step();
        }
        end_step();
    }
    let (erases, written) = most.get();
    println!("a step erases at most {erases} pages, and writes at most {written} bytes");
    assert!(erases <= 3 && written <= 2_048);
}
