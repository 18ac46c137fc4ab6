//! Gives the image that logs the linker script of `defmt`, and derives its variant with negotiated versions. Extracts the
//! functions of the guide, each as a module of its name.

use std::{env, fs, io, path::Path};

const EXAMPLE: &str = "../../../examples/firmware/topic_admin.rs";
const GUIDE: &str = "../../../docs/codec.md";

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
    println!("cargo:rerun-if-changed={GUIDE}");
    let module = |block: &str| {
        let code = block.strip_prefix("rust\n")?;
        let (name, _) = code.split_once("pub fn ")?.1.split_once('<')?;
        Some(format!("pub mod {name} {{\n{code}}}\n"))
    };
    Ok(fs::read_to_string(GUIDE)?.split("```").filter_map(module).collect())
}
