//! Tests that live through many seeds.

/// Lives through the seeds that the variable `SEEDS` names, such as `5000..9000`, or through 100. Returns the results.
///
/// # Panics
/// If a life returns an error. The message contains some of them with their seeds.
pub fn live<T>(life: impl Fn(u64) -> Result<T, String>) -> Vec<T> {
    let seeds = std::env::var("SEEDS").unwrap_or("0..100".into());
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
