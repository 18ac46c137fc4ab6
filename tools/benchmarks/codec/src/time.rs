//! Measures the time of a call, which is that of the fastest of many short samples. Other programs
//! on the machine can only make samples slower, and do not affect all of them.

use std::time::{Duration, Instant};

const ROUNDS: usize = 40;
/// The number of samples in a row. The first one also refills the caches.
const SAMPLES: usize = 3;
const SAMPLE: Duration = Duration::from_millis(1);

/// A call to measure.
pub type Run<'a> = &'a mut dyn FnMut() -> u64;

/// Returns the nanoseconds of each call. The calls take turns, so that a slow period of the machine
/// affects all of them alike.
pub fn nanoseconds<'a>(runs: impl IntoIterator<Item = Run<'a>>) -> Vec<f64> {
    let mut runs: Vec<_> = runs.into_iter().map(|run| (calls_per_sample(run), run)).collect();
    let mut fastest = vec![f64::INFINITY; runs.len()];
    for _ in 0..ROUNDS {
        for ((calls, run), fastest) in runs.iter_mut().zip(&mut fastest) {
            for _ in 0..SAMPLES {
                *fastest = fastest.min(lasts(run, *calls).as_secs_f64() * 1e9 / f64::from(*calls));
            }
        }
    }
    fastest
}

fn calls_per_sample(run: Run<'_>) -> u32 {
    let mut calls = 1;
    while lasts(run, calls) < SAMPLE {
        calls *= 2;
    }
    calls
}

fn lasts(run: Run<'_>, calls: u32) -> Duration {
    let start = Instant::now();
    for _ in 0..calls {
        std::hint::black_box(run());
    }
    start.elapsed()
}
