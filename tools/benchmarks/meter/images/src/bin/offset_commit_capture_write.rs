#![no_std]
#![no_main]

board::describe!(offset_commit, capture_write);
