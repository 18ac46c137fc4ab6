//! Extracts the guide's public functions, each as a module of its name, and the size of the buffers for a login.

use std::{env, fs, io, path::Path};

const GUIDE: &str = "../../docs/codec.md";

fn main() -> io::Result<()> {
    println!("cargo:rerun-if-changed={GUIDE}");
    let guide = fs::read_to_string(GUIDE)?;
    let len = word_after(&guide, "give each buffer at least ").expect("the guide names the size");
    let mut code = format!("pub const LOGIN_BUFFER_LEN: usize = {len};\n");
    for block in guide.split("```").filter_map(|block| block.strip_prefix("rust\n")) {
        if let Some(name) = word_after(block, "pub fn ") {
            code += &format!("pub mod {name} {{\n{block}}}\n");
        }
    }
    fs::write(Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("guide.rs"), code)
}

fn word_after<'t>(text: &'t str, start: &str) -> Option<&'t str> {
    text.split_once(start)?.1.split([' ', '<', '(']).next()
}
