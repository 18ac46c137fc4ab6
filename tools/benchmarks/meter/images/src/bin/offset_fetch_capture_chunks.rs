#![no_std]
#![no_main]

#[path = "captures/offset_fetch.rs"]
mod captured;

board::capture_chunks!(captured::Offsets);
