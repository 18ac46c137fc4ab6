#![no_std]
#![no_main]

#[path = "captures/fetch.rs"]
mod captured;

board::capture_chunks!(captured::Fetched);
