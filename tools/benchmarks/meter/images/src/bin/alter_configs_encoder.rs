#![no_std]
#![no_main]

board::describe!(alter_configs, encoder);
