//! The limits above which a figure of `kafka-edge` counts as a regression. README.md says how to set them.

use crate::cases::Metric::{self, *};
use Limit::*;

/// The rows of the comparison with librdkafka, by the name of their case.
pub const LIMITS: &[(&str, Metric, Limit)] = &[
    ("producer-1", Cpu, Ratio(0.35)),
    ("producer-12", Cpu, Ratio(0.35)),
    ("producer-120", Cpu, Ratio(0.35)),
    ("producer-1200", Cpu, Ratio(0.35)),
    ("store-1", Cpu, Ratio(1.0)),
    ("store-12", Cpu, Ratio(1.0)),
    ("store-120", Cpu, Ratio(1.0)),
    ("store-1200", Cpu, Ratio(1.0)),
    ("topics-cpu", Cpu, Ratio(0.4)),
    ("compress-gzip", Cpu, Unlimited),
    ("compress-snappy", Cpu, Unlimited),
    ("compress-lz4", Cpu, Unlimited),
    ("compress-zstd", Cpu, Unlimited),
    ("compress-libzstd", Cpu, Unlimited),
    ("topics-burst", Time, Ratio(1.0)),
    ("far-store-12", Time, Ratio(1.5)),
    ("far-store-120", Time, Ratio(1.2)),
    ("cuts", Delivered, AllOnce),
    ("steady-12", P99Delay, Ratio(1.0)),
    ("steady-12", Starved, AtMost(0.0)),
    ("steady-120", P99Delay, Ratio(1.0)),
    ("steady-120", Starved, AtMost(0.0)),
    ("wear", DiskBytes, Unlimited),
    ("wear", DeviceBytes, Unlimited),
    ("catch-up-120", Time, Ratio(1.0)),
    ("catch-up-1200", Time, Ratio(1.0)),
    ("far-catch-up-120", Time, Ratio(1.0)),
    ("far-catch-up-1200", Time, Ratio(1.0)),
    ("quiet", MedianDelay, Ratio(1.0)),
    ("consumer-none", Cpu, Ratio(0.5)),
    ("consumer-snappy", Cpu, Ratio(0.5)),
    ("consumer-lz4", Cpu, Ratio(0.5)),
    ("consumer-zstd", Cpu, Ratio(0.5)),
    ("consumer-libzstd", Cpu, Ratio(0.5)),
    ("backlog-10mb", OfflineRss, AtMost(64.0)),
    ("backlog-10mb", Rss, AtMost(64.0)),
    ("backlog-100mb", OfflineRss, AtMost(64.0)),
    ("backlog-100mb", Rss, AtMost(64.0)),
    ("backlog-1gb", OfflineRss, AtMost(64.0)),
    ("backlog-1gb", Rss, AtMost(64.0)),
];

/// The highest factor by which a figure grows from one case to another with ten times the partitions or backlog.
pub const GROWTH: &[(&str, &str, Metric, f64)] = &[
    ("producer-120", "producer-1200", Time, 10.0),
    ("producer-120", "producer-1200", Cpu, 10.0),
    ("producer-120", "producer-1200", Rss, 10.0),
    ("store-120", "store-1200", Time, 10.0),
    ("store-120", "store-1200", Cpu, 10.0),
    ("store-120", "store-1200", Rss, 10.0),
    ("catch-up-120", "catch-up-1200", Time, 10.0),
    ("catch-up-120", "catch-up-1200", Cpu, 10.0),
    ("catch-up-120", "catch-up-1200", Rss, 10.0),
    ("backlog-10mb", "backlog-100mb", OfflineTime, 10.0),
    ("backlog-10mb", "backlog-100mb", OfflineCpu, 10.0),
    ("backlog-10mb", "backlog-100mb", OfflineRss, 10.0),
    ("backlog-10mb", "backlog-100mb", Time, 10.0),
    ("backlog-10mb", "backlog-100mb", Cpu, 10.0),
    ("backlog-10mb", "backlog-100mb", Rss, 10.0),
    ("backlog-100mb", "backlog-1gb", OfflineTime, 10.0),
    ("backlog-100mb", "backlog-1gb", OfflineCpu, 10.0),
    ("backlog-100mb", "backlog-1gb", OfflineRss, 10.0),
    ("backlog-100mb", "backlog-1gb", Time, 10.0),
    ("backlog-100mb", "backlog-1gb", Cpu, 10.0),
    ("backlog-100mb", "backlog-1gb", Rss, 10.0),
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
