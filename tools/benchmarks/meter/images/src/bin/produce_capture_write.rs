#![no_std]
#![no_main]

board::describe!(produce, capture_write);
