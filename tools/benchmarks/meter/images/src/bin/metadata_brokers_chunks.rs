#![no_std]
#![no_main]

#[path = "captures/brokers.rs"]
mod captured;

board::capture_chunks!(captured::Cluster);
