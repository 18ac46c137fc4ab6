#![no_std]
#![no_main]

board::describe!(fetch, encoder);
