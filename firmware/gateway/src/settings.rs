//! The values of `settings.toml`. `build.rs` checks and converts them, and sets `cfg(tls)` and `cfg(sasl)` for its tables.

use crate::BROKERS;
use core::cell::RefCell;
use kafka_codec::gateway::Brokers;
use static_cell::StaticCell;

include!(concat!(env!("OUT_DIR"), "/settings.rs"));

/// Returns the table of ports.
///
/// # Panics
/// Panics if it is called twice.
// Out of line, like `Board::start`, so that the stack needs room for only the larger of the two.
#[inline(never)]
pub fn brokers() -> &'static RefCell<Brokers<'static, BROKERS>> {
    static TABLE: StaticCell<RefCell<Brokers<BROKERS>>> = StaticCell::new();
    TABLE.init_with(|| RefCell::new(Brokers::new(BOOTSTRAP, FIRST_PORT).expect("brokers")))
}
