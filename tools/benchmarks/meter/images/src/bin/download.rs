//! The guide's `download`.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};

board::guide!("download");
board::entry!(
    |_| count_connected(|kafka| guide::download(kafka, TOPIC, &mut 0, program))?.map(drop)
);
