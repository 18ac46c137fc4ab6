//! The guide's `produce`, from the new connection to the offset in the response.
#![no_std]
#![no_main]

use board::{
    Socket,
    interface::{FIRST_TIMESTAMP, TOPIC},
};

board::guide!("produce");
board::entry!(|value| {
    let offset = board::count(|| guide::produce(Socket, TOPIC, value, FIRST_TIMESTAMP)).ok()?;
    (offset == 0).then_some(())
});
