#![no_std]
#![no_main]

#[path = "captures/alter_partition.rs"]
mod captured;

board::capture_chunks!(captured::Change);
