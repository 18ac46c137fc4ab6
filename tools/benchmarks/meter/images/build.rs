//! Extracts the programs of the guides, so that the meter runs the code that users copy.

use std::{env, fs, io, path::Path};

const GUIDES: [&str; 2] = ["../../../../docs/codec.md", "../../../../sensor/README.md"];

fn main() -> io::Result<()> {
    let mut guide = String::new();
    for path in GUIDES {
        println!("cargo:rerun-if-changed={path}");
        guide += &fs::read_to_string(path)?;
    }
    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    let write = |name, code: &str| fs::write(Path::new(&directory).join(name), code);
    for function in ["produce", "leader", "upload", "download", "fetch", "flush"] {
        write(function, program(&guide, function))?;
    }

    // The guide describes this variant in its text.
    let download = program(&guide, "download");
    let unpacking = insert(download, "reader.chunks(&mut page)", ".with_unpacker(unpacker)");
    let argument = "unpacker: &mut kafka_codec::record::Unpacker<'_>,";
    write("download_compressed", &insert(&unpacking, "reader: &mut PartitionReader,", argument))
}

/// Returns the block of code that defines `function`.
fn program<'g>(guide: &'g str, function: &str) -> &'g str {
    let mut blocks = guide.split("```").filter_map(|block| block.strip_prefix("rust\n"));
    let block = blocks.find(|block| block.contains(&format!("pub fn {function}")));
    block.unwrap_or_else(|| panic!("{GUIDES:?} have no function `{function}`"))
}

fn insert(code: &str, after: &str, addition: &str) -> String {
    assert!(code.contains(after), "the guide's program has no `{after}`");
    code.replace(after, &format!("{after}{addition}"))
}
