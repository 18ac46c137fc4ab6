//! Measures the time of a call, which is that of the fastest of many short samples. Other programs
//! on the machine can only make samples slower, and do not affect all of them.

use std::time::{Duration, Instant};

const SAMPLES: usize = 100;
const SAMPLE: Duration = Duration::from_millis(1);

/// Returns the nanoseconds of a call.
pub fn nanoseconds(run: &mut dyn FnMut() -> u64) -> f64 {
    let mut calls = 1_u32;
    while lasts(run, calls) < SAMPLE {
        calls *= 2;
    }
    let samples = (0..SAMPLES).map(|_| lasts(run, calls));
    let fastest = samples.min().unwrap_or_default();
    fastest.as_secs_f64() * 1e9 / f64::from(calls)
}

fn lasts(run: &mut dyn FnMut() -> u64, calls: u32) -> Duration {
    let start = Instant::now();
    for _ in 0..calls {
        std::hint::black_box(run());
    }
    start.elapsed()
}
