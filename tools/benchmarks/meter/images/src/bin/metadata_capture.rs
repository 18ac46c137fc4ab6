#![no_std]
#![no_main]

#[path = "captures/metadata.rs"]
mod captured;

board::capture_whole!(captured::Cluster);
