#![no_std]
#![no_main]

board::describe!(offset_fetch, encoder);
