//! Gives the image that logs the linker script of `defmt`.

fn main() {
    println!("cargo:rustc-link-arg-bin=firmware=-Tdefmt.x");
}
