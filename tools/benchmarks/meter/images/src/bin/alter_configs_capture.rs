#![no_std]
#![no_main]

#[path = "captures/alter_configs.rs"]
mod captured;

board::capture_whole!(captured::Change);
