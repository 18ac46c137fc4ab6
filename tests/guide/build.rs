//! Extracts the guide's public functions, each as a module of its name, and the size of the buffers for a login. The modules
//! whose names begin with `async_` have the async forms.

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
            code += &format!("pub mod async_{name} {{\n{}}}\n", asynchronous(block));
        }
    }
    fs::write(Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("guide.rs"), code)
}

/// Changes a function as the guide's section on async firmware says.
fn asynchronous(block: &str) -> String {
    const WAITING: [&str; 9] = [
        ".send_pinned(",
        "events.next(",
        ".capture(",
        ".upload(",
        ".write_all(",
        ".finish(",
        " handle(",
        " program(",
        " read(",
    ];
    let block = block
        .replace("embedded_io", "embedded_io_async")
        .replace("pub fn", "pub async fn")
        .replace("Connection", "AsyncConnection")
        .replace("FnMut", "AsyncFnMut");
    let convert = |line: &str| match WAITING.iter().any(|call| line.contains(call)) {
        true => line.replace(")?", ").await?"),
        false => line.into(),
    };
    block.split_inclusive('\n').map(convert).collect()
}

fn word_after<'t>(text: &'t str, start: &str) -> Option<&'t str> {
    text.split_once(start)?.1.split([' ', '<', '(']).next()
}
