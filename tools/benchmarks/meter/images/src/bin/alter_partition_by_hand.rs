#![no_std]
#![no_main]

board::describe!(alter_partition, by_hand);
