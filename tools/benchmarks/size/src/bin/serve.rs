//! `Gateway::serve` without a login.
#![no_std]
#![no_main]

size::site! {}
