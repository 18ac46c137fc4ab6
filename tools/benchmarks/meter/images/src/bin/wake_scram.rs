//! A sensor's wake with SCRAM-SHA-256, which keeps its key in retained RAM.
#![no_std]
#![no_main]

mod sensor;

use board::Socket;
use core::hint::black_box;

mod guide {
    include!(concat!(env!("OUT_DIR"), "/flush.rs"));
}

board::entry!(|retained| {
    let retained = retained.first_chunk_mut()?;
    sensor::wake(|sensor| guide::flush(sensor, &mut Socket, retained, || black_box([7; _])))
});
