//! The limits above which a figure of `kafka-edge` counts as a regression. README.md says how to set them.

use crate::cases::Metric::{self, *};
use Limit::*;

/// The rows of the comparison with librdkafka, by the name of their case.
pub const LIMITS: &[(&str, Metric, Limit)] = &[
    ("producer-1", Cpu, Ratio(0.36)),
    ("producer-12", Cpu, Ratio(0.41)),
    ("producer-120", Cpu, Ratio(0.45)),
    ("producer-1200", Cpu, Ratio(0.35)),
    ("store-1", Cpu, Ratio(1.12)),
    ("store-12", Cpu, Ratio(0.94)),
    ("store-120", Cpu, Ratio(0.81)),
    ("store-1200", Cpu, Ratio(0.88)),
    ("topics-cpu", Cpu, Ratio(0.41)),
    ("compress-gzip", Cpu, Unlimited),
    ("compress-snappy", Cpu, Unlimited),
    ("compress-lz4", Cpu, Unlimited),
    ("compress-zstd", Cpu, Unlimited),
    ("compress-libzstd", Cpu, Unlimited),
    ("topics-burst", Time, Ratio(0.15)),
    ("far-store-12", Time, Ratio(1.71)),
    ("far-store-120", Time, Ratio(0.84)),
    ("cuts", Delivered, AllOnce),
    ("steady-12", P99Delay, Ratio(0.22)),
    ("steady-12", Starved, AtMost(0.0)),
    ("steady-120", P99Delay, Ratio(0.04)),
    ("steady-120", Starved, AtMost(0.0)),
    ("wear", DiskBytes, Unlimited),
    ("wear", DeviceBytes, Unlimited),
    ("catch-up-120", Time, Ratio(0.22)),
    ("catch-up-1200", Time, Ratio(0.23)),
    ("far-catch-up-120", Time, Ratio(1.05)),
    ("far-catch-up-1200", Time, Ratio(0.88)),
    ("quiet", MedianDelay, Ratio(1.2)),
    ("consumer-none", Cpu, Ratio(0.23)),
    ("consumer-snappy", Cpu, Ratio(0.35)),
    ("consumer-lz4", Cpu, Ratio(0.34)),
    ("consumer-zstd", Cpu, Ratio(0.42)),
    ("consumer-libzstd", Cpu, Ratio(0.38)),
    ("backlog-10mb", OfflineRss, AtMost(33.84)),
    ("backlog-10mb", Rss, AtMost(31.44)),
    ("backlog-100mb", OfflineRss, AtMost(50.88)),
    ("backlog-100mb", Rss, AtMost(47.4)),
    ("backlog-1gb", OfflineRss, AtMost(51.12)),
    ("backlog-1gb", Rss, AtMost(48.6)),
];

/// The highest factor by which a figure grows from one case to another with ten times the partitions or backlog.
pub const GROWTH: &[(&str, &str, Metric, f64)] = &[
    ("producer-120", "producer-1200", Time, 1.86),
    ("producer-120", "producer-1200", Cpu, 1.36),
    ("producer-120", "producer-1200", Rss, 1.2),
    ("store-120", "store-1200", Time, 2.27),
    ("store-120", "store-1200", Cpu, 1.67),
    ("store-120", "store-1200", Rss, 1.22),
    ("catch-up-120", "catch-up-1200", Time, 1.77),
    ("catch-up-120", "catch-up-1200", Cpu, 1.43),
    ("catch-up-120", "catch-up-1200", Rss, 1.22),
    ("backlog-10mb", "backlog-100mb", OfflineTime, 10.7),
    ("backlog-10mb", "backlog-100mb", OfflineCpu, 12.99),
    ("backlog-10mb", "backlog-100mb", OfflineRss, 1.82),
    ("backlog-10mb", "backlog-100mb", Time, 8.58),
    ("backlog-10mb", "backlog-100mb", Cpu, 8.57),
    ("backlog-10mb", "backlog-100mb", Rss, 1.82),
    ("backlog-100mb", "backlog-1gb", OfflineTime, 6.82),
    ("backlog-100mb", "backlog-1gb", OfflineCpu, 7.01),
    ("backlog-100mb", "backlog-1gb", OfflineRss, 1.2),
    ("backlog-100mb", "backlog-1gb", Time, 13.35),
    ("backlog-100mb", "backlog-1gb", Cpu, 11.62),
    ("backlog-100mb", "backlog-1gb", Rss, 1.24),
];

#[derive(Clone, Copy)]
pub enum Limit {
    /// The highest ratio to librdkafka.
    Ratio(f64),
    /// The highest value, in the unit in which it is printed.
    AtMost(f64),
    /// Every record is in the log exactly once.
    AllOnce,
    /// The figure is only printed.
    Unlimited,
}
