//! Passes the memory layout to the linker.

fn main() {
    println!("cargo::rustc-link-arg=-T{}/memory.x", env!("CARGO_MANIFEST_DIR"));
    println!("cargo::rerun-if-changed=memory.x");
}
