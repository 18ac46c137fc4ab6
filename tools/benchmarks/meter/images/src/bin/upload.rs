//! The guide's `upload`, with the content of the flash.
#![no_std]
#![no_main]

use board::interface::{FIRST_TIMESTAMP, LARGE_VALUE, TOPIC};
use board::{Error, Flash, Socket};
use embedded_storage::nor_flash::ReadNorFlash;

board::guide!("upload");
board::entry!(|_| {
    let read = |position: usize, chunk: &mut [u8]| {
        let is_read = position < LARGE_VALUE && Flash.read(position as u32, chunk).is_ok();
        Ok::<_, Error>(if is_read { chunk.len() } else { 0 })
    };
    board::count(|| guide::upload(Socket, TOPIC, FIRST_TIMESTAMP, read)).ok().map(drop)
});
