//! Gives the image that logs the linker script of `defmt`, and derives its variant with negotiated versions. Joins the
//! functions that users have copied from an earlier guide, each as a module of its name.

use std::{env, fs, io, path::Path};

const EXAMPLE: &str = "../../../examples/firmware/topic_admin.rs";
const COPIED: &str = "../../../tests/guide/copied";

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
    fs::write(Path::new(&directory).join("negotiated.rs"), example)?;
    fs::write(Path::new(&directory).join("guide.rs"), guide()?)
}

fn guide() -> io::Result<String> {
    println!("cargo:rerun-if-changed={COPIED}");
    let module = |name| {
        let code = fs::read_to_string(format!("{COPIED}/{name}.rs"))?;
        Ok(format!("pub mod {name} {{\n{code}}}\n"))
    };
    ["produce", "leader", "fetch", "upload", "download"].into_iter().map(module).collect()
}
