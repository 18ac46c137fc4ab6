#![no_std]
#![no_main]

board::describe!(alter_partition, capture_all);
