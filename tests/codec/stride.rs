//! The size of slow sweeps.

/// Returns the step of a slow sweep: 1 in `./check.sh thorough`, or else `quick`.
pub(crate) fn stride(quick: usize) -> usize {
    if std::env::var_os("THOROUGH").is_some() { 1 } else { quick }
}
