//! Divides the flash between the program and the stores, and tells both the linker and the program.

use std::ops::Range;
use std::path::PathBuf;
use std::{env, fs};

/// The store of `kafka-edge`: the last 256 KB.
const EDGE_STORE: Range<u32> = 0x1c_0000..0x20_0000;
/// The store of `kafka-sensor`: the 64 KB before that. The formats differ, so each program has its own region.
const SENSOR_STORE: Range<u32> = 0x1b_0000..EDGE_STORE.start;

fn main() {
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap());
    let layout = include_str!("layout.x").replace("STORE_START", &SENSOR_STORE.start.to_string());
    let layout = layout.replace("STACK_SIZE", option_env!("PICO_W_STACK").unwrap_or("128K"));
    fs::write(out.join("memory.x"), layout).unwrap();
    fs::write(out.join("edge_store.rs"), format!("{EDGE_STORE:?}")).unwrap();
    fs::write(out.join("sensor_store.rs"), format!("{SENSOR_STORE:?}")).unwrap();
    println!("cargo::rustc-link-search={}", out.display());
    println!("cargo::rerun-if-changed=layout.x");
}
