//! Joins the tutorial's programs in `tutorial.rs`, each as a module with the name of its first async function. `readme.rs` is the
//! README's first program, with the broker's address as an argument. `sender.rs` is that of the example for QEMU, in a form that
//! `include!` takes.

use std::{env, fs, io, path::Path};

const TUTORIAL: &str = "../../docs/codec.md";
const README: &str = "../../README.md";
const SENDER: &str = "../../firmware/qemu/examples/device/sender.rs";

fn main() -> io::Result<()> {
    println!("cargo:rerun-if-changed={TUTORIAL}");
    println!("cargo:rerun-if-changed={README}");
    println!("cargo:rerun-if-changed={SENDER}");
    let directory = env::var_os("OUT_DIR").expect("Cargo sets it");
    let page = fs::read_to_string(TUTORIAL)?;
    let mut tutorial = String::new();
    for block in page.split("```").skip(1).step_by(2) {
        // The codec's doctests ignore a program that needs another crate of the workspace.
        let Some(("rust" | "rust,ignore", block)) = block.split_once('\n') else { continue };
        let name = word_after(block, "pub async fn ").expect("each program has a function");
        // This is an excerpt from the example.
        if name == "send" {
            continue;
        }
        let import = if block.contains(" log_in(") { "use super::log_in::log_in;\n" } else { "" };
        tutorial += &format!("pub mod {name} {{\n{import}{block}}}\n");
    }
    fs::write(Path::new(&directory).join("tutorial.rs"), tutorial)?;

    let sender = fs::read_to_string(SENDER)?.replace("//!", "//");
    fs::write(Path::new(&directory).join("sender.rs"), sender)?;

    let readme = fs::read_to_string(README)?;
    let program = readme.split("```").find_map(|block| block.strip_prefix("rust,no_run\n"));
    let program = program
        .expect("the README has a program for a broker")
        .replace("fn main()", "fn run(broker: &str)")
        .replace(r#""localhost:9092""#, "broker");
    fs::write(Path::new(&directory).join("readme.rs"), program)?;

    let len = word_after(&page, "each need at least ").expect("the tutorial names the size");
    fs::write(Path::new(&directory).join("login_buffer_len.rs"), len)
}

fn word_after<'t>(text: &'t str, start: &str) -> Option<&'t str> {
    text.split_once(start)?.1.split([' ', '<', '(']).next()
}
