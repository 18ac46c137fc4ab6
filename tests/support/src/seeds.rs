//! Tests that run with many seeds or cases.

/// Returns `true` if the slowest trials run at their full size, as they do in `./check.sh thorough`.
pub fn is_thorough() -> bool {
    std::env::var_os("THOROUGH").is_some()
}

/// Returns the step of a slow sweep: 1 in a thorough run, or else `quick`. That should be a prime, so that it does not follow a
/// pattern in the cases.
pub fn stride(quick: usize) -> usize {
    if is_thorough() { 1 } else { quick }
}

/// Calls `life` with each seed that the variable `SEEDS` names, such as `5000..9000`, and returns the results. By default, there are
/// 16 seeds, or 100 in a thorough run.
///
/// # Panics
/// If a life returns an error. The message contains some of them with their seeds.
pub fn live<T>(life: impl Fn(u64) -> Result<T, String>) -> Vec<T> {
    let seeds =
        std::env::var("SEEDS").unwrap_or(if is_thorough() { "0..100" } else { "0..16" }.into());
    let (first, end) = seeds.split_once("..").expect("two numbers with two dots between them");
    let (mut results, mut errors) = (Vec::new(), Vec::new());
    for seed in first.parse().unwrap()..end.parse().unwrap() {
        match life(seed) {
            Ok(result) => results.push(result),
            Err(error) => errors.push(format!("{seed}: {error}")),
        }
    }
    let some = &errors[..errors.len().min(9)];
    assert!(errors.is_empty(), "{} failed, such as {some:#?}", errors.len());
    results
}
