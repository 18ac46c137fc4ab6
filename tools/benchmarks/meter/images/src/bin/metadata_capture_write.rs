#![no_std]
#![no_main]

board::describe!(metadata, capture_write);
