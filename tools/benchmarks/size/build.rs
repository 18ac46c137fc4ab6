//! Gives the image that logs the linker script of `defmt`, and derives its variant with negotiated versions.

use std::{env, fs, io, path::Path};

const EXAMPLE: &str = "../../../examples/firmware/topic_admin.rs";

fn main() -> io::Result<()> {
    println!("cargo:rustc-link-arg-bin=firmware=-Tdefmt.x");
    println!("cargo:rustc-link-arg-bin=guide_defmt_unwrap=-Tdefmt.x");
    println!("cargo:rerun-if-changed={EXAMPLE}");

    // The variant differs only in how it sends, so that the two sizes can be compared.
    let example = fs::read_to_string(EXAMPLE)?
        .replace("send_pinned(ALTER_CONFIGS, request)", "send(&request)")
        .replace("send_pinned(ALTER_PARTITION, request)", "send(&request)")
        .replace("//!", "//");
    assert!(!example.contains("send_pinned"), "{EXAMPLE} has a request that is still pinned");
    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    fs::write(Path::new(&directory).join("negotiated.rs"), example)
}
