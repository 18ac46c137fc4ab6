//! The guide's `produce`, from the new connection to the offset in the response.
#![no_std]
#![no_main]

use board::{Socket, interface::TOPIC};

board::guide!("produce");
board::entry!(
    |value| (board::count(|| guide::produce(Socket, TOPIC, value)).ok()? == 0).then_some(())
);
