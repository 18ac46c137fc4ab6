#![no_std]
#![no_main]

#[path = "captures/produce.rs"]
mod captured;

board::capture_chunks!(captured::Write);
