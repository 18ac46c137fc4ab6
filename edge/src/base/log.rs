//! Log messages: through `log` on hosts, through `defmt` on devices, and otherwise not at all.

/// Logs a message at a level such as `warn`. The format may only have `{}`, which both crates know. Never pass credentials or
/// the contents of records.
macro_rules! emit {
    ($level:ident, $format:literal $(, $value:expr)* $(,)?) => {{
        #[cfg(feature = "std")]
        ::log::$level!(target: "kafka_edge", $format $(, $value)*);
        #[cfg(all(feature = "defmt", not(feature = "std")))]
        ::defmt::$level!($format $(, $value)*);
        #[cfg(not(any(feature = "defmt", feature = "std")))]
        let _ = || ($(_ = &$value,)*);
    }};
}

pub(crate) use emit;
