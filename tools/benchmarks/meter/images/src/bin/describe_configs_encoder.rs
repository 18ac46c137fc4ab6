#![no_std]
#![no_main]

board::describe!(describe_configs, encoder);
