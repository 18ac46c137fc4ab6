#![no_std]
#![no_main]

board::describe!(fetch, capture_write);
