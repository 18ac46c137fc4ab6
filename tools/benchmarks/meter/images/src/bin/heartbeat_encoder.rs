#![no_std]
#![no_main]

board::describe!(heartbeat, encoder);
