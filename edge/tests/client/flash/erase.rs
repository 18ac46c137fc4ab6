//! Erasing a store on purpose.

use super::calls::{attempt, load, now, numbers, push_all};
use super::migration::legacy;
use super::region::{relabelled, sample};
use super::seeds;
use kafka_edge::{Cause, Store};
use test_support::chip::INTERRUPTIONS;

fn contents(store: &mut impl Store) -> Result<(Vec<u64>, Vec<u8>), Cause> {
    assert!(!now(store.open_store())?.has_lost_values);
    Ok((numbers(store), load(store, 0)))
}

#[test]
fn an_interrupted_erase_leaves_all_or_nothing() {
    let (old, new) = (legacy(8, 9).0, sample());
    let cases = [(relabelled(&old, b'3'), 0..8), (new.fork(), 0..4), (new, 0..8), (old, 0..8)];
    for (flash, pages) in cases {
        let before = contents(&mut flash.fork().boot_in(pages.clone()));
        for (seed, fault) in seeds().flat_map(|seed| INTERRUPTIONS.map(|fault| (seed, fault))) {
            flash.at_every_operation(fault, seed, |flash| {
                let is_done = attempt(flash.boot_in(pages.clone()).erase()) == Some(Ok(()));
                let flash = flash.fork();
                flash.chip().fault = None;
                let store = &mut flash.boot_in(pages.clone());
                let after = contents(store);
                if after != Ok(Default::default()) {
                    assert!(!is_done && after == before, "{after:?}");
                    now(store.erase()).unwrap();
                }
                push_all(store, 0..3);
                assert_eq!(
                    contents(&mut flash.boot_in(pages.clone())),
                    Ok((vec![0, 1, 2], vec![]))
                );
            });
        }
    }
}
