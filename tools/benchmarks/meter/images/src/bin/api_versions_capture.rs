#![no_std]
#![no_main]

#[path = "captures/api_versions.rs"]
mod captured;

board::capture_whole!(captured::Supported);
