//! The guide's `download`, without checksums.
#![no_std]
#![no_main]

use board::{count_connected, interface::TOPIC, program};

board::guide!("download_unchecked");
board::entry!(
    |_| count_connected(|kafka| guide::download(kafka, TOPIC, &mut 0, program))?.map(drop)
);
