//! Random mixtures of all faults of the flash.

use crate::rig::*;
use fastrand::Rng;
use kafka_sensor::Cause;
use test_support::blocking::Blocking;
use test_support::chip::{Context, Fault, Misread, Tear, Unerasable};

/// Plans the faults of one wake.
fn plan<const W: usize, const P: usize>(flash: &Blocking<W, P>, random: &mut Rng) {
    let tear = random.choice([Tear::Partial, Tear::Undefined, Tear::Unreadable]).unwrap();
    let misreads = [Misread::FlippedBit, Misread::Random, Misread::Blank, Misread::Inverse];
    let mut chip = flash.model.chip();
    chip.fault = random.bool().then(|| (Fault::Cut(tear), random.usize(..1_200 / W.max(8))));
    chip.misread = Some((random.choice(misreads).unwrap(), random.usize(..12_000 / W.max(8))));
    chip.false_error = random.bool().then(|| random.usize(..30));
    let busy = [0, 0, random.usize(..100), 100_000][random.usize(..4)];
    chip.busy_after_reset = (busy, random.choice([0, 0xff]).unwrap());
}

fn run<const W: usize, const P: usize>(pages: usize, seed: u64) {
    let (_context, mut random) = (Context(format!("{W}/{P}, seed {seed}")), Rng::with_seed(seed));
    let (cluster, flash) =
        (cluster(), Blocking::<W, P>::blank(pages, [0, 0xff][random.usize(..2)]));
    flash.model.chip().random.seed(seed);
    let (worn_from, mut results) = (random.usize(..60), Vec::new());
    for wake in 0..30 {
        if wake == worn_from {
            let way = random.choice([Unerasable::WithError, Unerasable::Silently]).unwrap();
            flash.model.chip().unerasable.insert(random.usize(..pages), way);
        }
        plan(&flash, &mut random);
        let mut sensor = boot(&CONFIG, &flash);
        for _ in 0..random.usize(..4) {
            let value = format!("{}:{}", results.len(), "\0".repeat(random.usize(..200)));
            results.push((sensor.send(value.as_bytes()), value));
        }
        if random.bool() {
            _ = sensor.flush(&mut Link::new(&cluster), MINUTE / 60);
        }
        cluster.advance(random.choice([MINUTE, 2 * DAY]).unwrap());
    }
    flash.model.chip().fault = None;
    let mut sensor = boot(&CONFIG, &flash);
    _ = flush(&mut sensor, &cluster);
    let (status, log, mut repeated) = (sensor.status(), log(&cluster), 0);
    for (result, value) in results {
        let copies = log.iter().filter(|other| **other == value).count();
        repeated += u32::from(copies > 1);
        match result {
            Ok(()) => assert!(copies > 0, "{value:.4} is missing: {status:?}"),
            Err(Cause::Flash) => {}
            Err(cause) => assert_eq!((cause, copies), (Cause::Full, 0)),
        }
    }
    assert!(repeated <= status.uncertain, "{repeated}: {status:?}");
    assert_eq!((status.waiting, status.lost), (0, 0), "{status:?}");
    assert!(worn_from < 30 || status.uncertain == 0, "{status:?}");
}

#[test]
fn mixed_faults_cause_no_loss_and_no_uncounted_copy() {
    for seed in (0..6).chain([52, 201]) {
        run::<32, 1024>(4, seed);
        run::<4, 128>(22, seed);
        run::<16, 528>(7, seed);
    }
}
