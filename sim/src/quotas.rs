//! Client quotas on the bytes per second (KIP-13, KIP-219).

use crate::time::Time;
use std::collections::{BTreeMap, VecDeque};

/// The length of one sample of a rate (`quota.window.size.seconds`).
const SAMPLE: Time = Time::from_secs(1);
/// The number of samples that a broker keeps (`quota.window.num`).
const SAMPLES: u32 = 11;

/// A limit on the bytes per second, which each broker applies to each client id.
#[derive(Debug, Default)]
pub(crate) struct Quota {
    bytes_per_second: Option<u32>,
    rates: BTreeMap<(i32, String), Rate>,
}

/// A client at a broker.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Client<'a> {
    pub(crate) node: i32,
    pub(crate) id: &'a str,
}

impl Quota {
    pub(crate) fn set(&mut self, bytes_per_second: Option<u32>) {
        assert_ne!(bytes_per_second, Some(0), "a quota is positive");
        self.bytes_per_second = bytes_per_second;
    }

    /// Returns the most bytes that a client without recent traffic can transfer at once without being throttled.
    pub(crate) fn burst(&self) -> usize {
        self.bytes_per_second
            .map_or(usize::MAX, |rate| (rate as usize).saturating_mul(SAMPLES as usize - 1))
    }

    /// Records `len` bytes, and returns the throttle time, which is zero within the quota.
    pub(crate) fn record(&mut self, client: Client, len: usize, now: Time) -> Time {
        self.measure(client, len, now, true)
    }

    /// Returns the throttle time for `len` bytes, and records them only if it is zero.
    pub(crate) fn try_record(&mut self, client: Client, len: usize, now: Time) -> Time {
        self.measure(client, len, now, false)
    }

    fn measure(&mut self, client: Client, len: usize, now: Time, keeps_excess: bool) -> Time {
        let Some(bytes_per_second) = self.bytes_per_second else { return Time::ZERO };
        let rate = self.rates.entry((client.node, client.id.into())).or_default();
        rate.advance_to(now);
        // The client has to pause until its bytes, spread over the window and the pause, meet the quota.
        let needed = (rate.bytes() + len as u64) * 1_000 / u64::from(bytes_per_second);
        let throttle = Time::from_millis(needed.saturating_sub(rate.window_ms(now)));
        if keeps_excess || throttle.is_zero() {
            rate.add(len as u64);
        }
        throttle
    }
}

/// The recent bytes of a client, as the start and the sum of each sample, oldest first.
#[derive(Debug, Default)]
struct Rate(VecDeque<(Time, u64)>);

impl Rate {
    /// Drops the samples that have expired, and makes sure that the newest one includes `now`.
    fn advance_to(&mut self, now: Time) {
        self.0.retain(|(start, _)| now < *start + SAMPLE * SAMPLES);
        if self.0.back().is_none_or(|(start, _)| now >= *start + SAMPLE) {
            self.0.push_back((now, 0));
        }
    }

    fn add(&mut self, len: u64) {
        self.0.back_mut().expect("has a sample").1 += len;
    }

    fn bytes(&self) -> u64 {
        self.0.iter().map(|(_, bytes)| bytes).sum()
    }

    /// Returns the time over which the bytes are averaged. Missing samples count as if they were empty.
    fn window_ms(&self, now: Time) -> u64 {
        let age = self.0.front().map_or(Time::ZERO, |(start, _)| now - *start);
        ((SAMPLE * (SAMPLES - 1)).as_millis() + age.as_millis() % SAMPLE.as_millis()) as u64
    }
}
