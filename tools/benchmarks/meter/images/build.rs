//! Copies the program in the sensor's README, so that the meter runs that code.

use std::{env, fs, io, path::Path};

const SENSOR: &str = "../../../../sensor/README.md";

fn main() -> io::Result<()> {
    println!("cargo:rerun-if-changed={SENSOR}");
    let readme = fs::read_to_string(SENSOR)?;
    let mut blocks = readme.split("```").filter_map(|block| block.strip_prefix("rust\n"));
    let program = blocks.find(|block| block.contains("pub fn flush"));
    let program = program.unwrap_or_else(|| panic!("{SENSOR} has no function `flush`"));
    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    fs::write(Path::new(&directory).join("flush.rs"), program)
}
