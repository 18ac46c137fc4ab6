//! A factory reset, and a new device that must not obey old commands.

use crate::rig::*;
use kafka_sensor::{Commands, Sensor};
use kafka_sim::{Cluster, Effect, Release, Settings};
use test_support::blocking::Blocking;
use test_support::chip::{Fault as FlashFault, Tear};
use test_support::seeds::stride;

/// Returns `true` if the flash has these bytes anywhere.
fn has<const W: usize, const P: usize>(flash: &Blocking<W, P>, text: &[u8]) -> bool {
    flash.model.chip().bytes.windows(text.len()).any(|window| window == text)
}

#[test]
fn a_device_obeys_a_reset_once() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), true), chip());
    post(&cluster, partition, &["open valve", "factory reset"]);
    let mut obeyed = Vec::new();
    for _ in 0..3 {
        let (mut sensor, mut link, buffer) =
            (boot(&CONFIG, &flash), Link::new(&cluster), &mut [0; 64]);
        let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
        sensor.send(b"1").unwrap();
        while let Some(command) = commands.receive(&mut sensor, &mut link, MINUTE).unwrap() {
            obeyed.push(str::from_utf8(command.value.unwrap()).unwrap().to_owned());
            if command.value == Ok(b"factory reset") {
                sensor.send(b"private").unwrap();
                sensor.reset().unwrap();
            }
            commands.confirm(&mut sensor).unwrap();
        }
    }
    assert_eq!(obeyed, ["open valve", "factory reset"]);
    let status = boot(&CONFIG, &flash).status();
    assert_eq!((log(&cluster).concat(), status.dropped, status.uncertain), ("111".into(), 1, 0));
    assert!(!has(&flash, b"private"));
}

#[test]
fn a_reset_counts_a_batch_in_doubt_and_does_not_reuse_its_numbers() {
    let (cluster, flash) = (cluster(), chip());
    let mut sensor = boot(&CONFIG, &flash);
    sensor.reset().unwrap();
    sensor.send(b"1").unwrap();
    leave_in_doubt(&mut sensor, &cluster, Effect::CutResponse(0));
    sensor.send(b"2").unwrap();
    sensor.reset().unwrap();
    let status = wake(&CONFIG, &flash, &cluster, &["3"]);
    assert_eq!((log(&cluster).concat(), status.dropped, status.uncertain), ("13".into(), 2, 1));
}

#[test]
fn a_power_cut_during_a_reset_keeps_the_offset_and_all_readings_or_none() {
    for tear in [Tear::Partial, Tear::Undefined, Tear::Unreadable].into_iter().step_by(stride(3)) {
        for cut in 0.. {
            let (cluster, partition) = cluster_for(Settings::default(), true);
            let flash = Blocking::<8, 256>::blank(12, 0xff);
            let mut sensor = boot(&CONFIG, &flash);
            let listen = |sensor: &mut Sensor<'_, _>| {
                let (commands, result) =
                    receive(sensor, &mut Link::new(&cluster), partition, 64, MINUTE);
                result.map(|()| commands.concat()).unwrap()
            };
            post(&cluster, partition, &["old"]);
            (0..15).for_each(|_| sensor.send(b"delivered").unwrap());
            assert_eq!(listen(&mut sensor), "old");
            (0..20).for_each(|_| sensor.send(b"waiting").unwrap());

            flash.model.chip().fault = Some((FlashFault::Cut(tear), cut));
            _ = sensor.reset();
            let is_complete = flash.model.chip().fault.take().is_some();
            post(&cluster, partition, &["new"]);
            let mut sensor = boot(&CONFIG, &flash);
            let dropped = sensor.status().dropped as usize;
            assert!(dropped == 20 || dropped == 0 && !is_complete, "cut at {cut}");
            // The ring goes round twice more.
            for round in 0..4 {
                (0..8).for_each(|_| sensor.send(b"later").unwrap());
                assert_eq!(listen(&mut sensor), if round == 0 { "new" } else { "" });
                sensor = boot(&CONFIG, &flash);
            }
            let expected =
                [vec!["delivered"; 15], vec!["waiting"; 20 - dropped], vec!["later"; 32]];
            assert_eq!(log(&cluster), expected.concat(), "cut at {cut}");
            assert_eq!((sensor.status().lost, sensor.status().uncertain), (0, 0));
            if is_complete {
                break;
            }
        }
    }
}

/// Boots a device that starts after the newest command. Returns the offsets that it gets before it restarts.
fn offsets(flash: &Chip, cluster: &Cluster, partition: u32, confirms: bool) -> Vec<i64> {
    let (mut sensor, mut link, buffer) = (boot(&CONFIG, flash), Link::new(cluster), &mut [0; 64]);
    let mut commands = Commands::new(COMMANDS, partition, buffer).unwrap();
    commands.start_at_newest();
    // A command arrives between ListOffsets and the first Fetch.
    link.on_write = Some(Box::new(|| {
        let is_due = cluster.requests(kafka_codec::ApiKey::LIST_OFFSETS) == 1 && !confirms;
        post(cluster, partition, if is_due { &["racing"] } else { &[] });
    }));
    let mut offsets = Vec::new();
    while let Some(command) = commands.receive(&mut sensor, &mut link, MINUTE).unwrap() {
        offsets.push(command.offset);
        if !confirms {
            break;
        }
        commands.confirm(&mut sensor).unwrap();
    }
    offsets
}

#[test]
fn a_new_store_starts_after_the_newest_command_and_misses_no_later_one() {
    for release in [Release::V3_9, Release::V4_4] {
        let (cluster, partition) = cluster_for(Settings { release, ..Settings::default() }, false);
        let flash = chip();
        post(&cluster, partition, &["open valve", "factory reset"]);
        assert_eq!(offsets(&flash, &cluster, partition, true), [0; 0]);
        post(&cluster, partition, &["a", "b"]);
        assert_eq!(offsets(&flash, &cluster, partition, true), [2, 3]);

        cluster.delete_topic(COMMANDS);
        cluster.create_topic(COMMANDS, 3);
        post(&cluster, partition, &["c"]);
        assert_eq!(offsets(&flash, &cluster, partition, true), [-1, 0]);
    }
}

#[test]
fn the_first_command_of_a_new_store_comes_again_until_it_is_confirmed() {
    let ((cluster, partition), flash) = (cluster_for(Settings::default(), false), chip());
    post(&cluster, partition, &["old"]);
    assert_eq!(offsets(&flash, &cluster, partition, false), [1]);
    assert_eq!(offsets(&flash, &cluster, partition, true), [1]);
}
