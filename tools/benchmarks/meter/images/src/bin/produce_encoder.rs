#![no_std]
#![no_main]

board::describe!(produce, encoder);
