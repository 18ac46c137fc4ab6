#![no_std]
#![no_main]

board::describe!(api_versions, encoder);
