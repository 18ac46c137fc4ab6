#![no_std]
#![no_main]

#[path = "captures/describe_configs.rs"]
mod captured;

board::capture_chunks!(captured::Described);
