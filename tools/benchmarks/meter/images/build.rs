//! Copies the programs that users have taken from the guides, so that the meter runs their code.

use std::{env, fs, io, path::Path};

const COPIED: &str = "../../../../tests/guide/copied";
const SENSOR: &str = "../../../../sensor/README.md";

fn main() -> io::Result<()> {
    println!("cargo:rerun-if-changed={COPIED}");
    println!("cargo:rerun-if-changed={SENSOR}");
    let copied = |function| fs::read_to_string(format!("{COPIED}/{function}.rs"));
    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    let write = |name, code: &str| fs::write(Path::new(&directory).join(name), code);
    for function in ["produce", "leader", "upload", "download", "fetch"] {
        write(function, &copied(function)?)?;
    }
    write("flush", program(&fs::read_to_string(SENSOR)?, "flush"))?;

    // The guide described this variant in its text.
    let download = copied("download")?;
    let unpacking = insert(&download, "reader.chunks(&mut page)", ".with_unpacker(unpacker)");
    let argument = "unpacker: &mut kafka_codec::record::Unpacker<'_>,";
    write("download_compressed", &insert(&unpacking, "reader: &mut PartitionReader,", argument))
}

/// Returns the block of code that defines `function`.
fn program<'g>(guide: &'g str, function: &str) -> &'g str {
    let mut blocks = guide.split("```").filter_map(|block| block.strip_prefix("rust\n"));
    let block = blocks.find(|block| block.contains(&format!("pub fn {function}")));
    block.unwrap_or_else(|| panic!("{SENSOR} has no function `{function}`"))
}

fn insert(code: &str, after: &str, addition: &str) -> String {
    assert!(code.contains(after), "the guide's program has no `{after}`");
    code.replace(after, &format!("{after}{addition}"))
}
