//! The values of `settings.toml`. `build.rs` checks and converts them, and sets `cfg(tls)` and `cfg(sasl)` for its tables.

include!(concat!(env!("OUT_DIR"), "/settings.rs"));
