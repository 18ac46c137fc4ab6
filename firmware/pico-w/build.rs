//! Divides the flash between the program and the store, and tells both the linker and the program.

use std::path::PathBuf;
use std::{env, fs};

/// The store's range in flash: the last 256 KB.
const STORE: std::ops::Range<u32> = 0x1c_0000..0x20_0000;

fn main() {
    let out = PathBuf::from(env::var_os("OUT_DIR").unwrap());
    let layout = include_str!("layout.x").replace("STORE_START", &STORE.start.to_string());
    fs::write(out.join("memory.x"), layout).unwrap();
    fs::write(out.join("store.rs"), format!("{STORE:?}")).unwrap();
    println!("cargo::rustc-link-search={}", out.display());
    println!("cargo::rerun-if-changed=layout.x");
}
