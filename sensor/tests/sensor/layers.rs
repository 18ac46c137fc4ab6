//! Each module uses only those below it, in the order of `LAYERS`, which begins with the lowest.

use std::fs;
use std::path::Path;

const LAYERS: [&str; 15] = [
    "time",
    "status",
    "command",
    "config",
    "store",
    "party",
    "outbox",
    "inbox",
    "route",
    "connection",
    "sensor",
    "modem",
    "commands",
    "async_modem",
    "embassy",
];

#[test]
fn modules_use_only_those_below() {
    let src = Path::new(env!("CARGO_MANIFEST_DIR")).join("src");
    assert_eq!(
        fs::read_to_string(src.join("lib.rs")).unwrap().matches("\nmod ").count(),
        LAYERS.len()
    );
    for (level, layer) in LAYERS.iter().enumerate() {
        let parts =
            fs::read_dir(src.join(layer)).into_iter().flatten().map(|entry| entry.unwrap().path());
        for path in parts.chain([src.join(format!("{layer}.rs"))]) {
            let code = fs::read_to_string(&path).unwrap();
            for above in &LAYERS[level + 1..] {
                assert!(!code.contains(&format!("use crate::{above}::")), "{path:?} uses {above}");
            }
        }
    }
}
