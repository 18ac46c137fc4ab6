#![no_std]
#![no_main]

#[path = "captures/heartbeat.rs"]
mod captured;

board::capture_chunks!(captured::Member);
