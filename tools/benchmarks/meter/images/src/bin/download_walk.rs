//! A download with `try_walk`.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};

#[path = "../../../../released/download.rs"]
mod released;

board::entry!(
    |_| count_connected(|kafka| released::download(kafka, TOPIC, &mut 0, program))?.map(drop)
);
