//! The guide's `leader`. Outputs the leader's host.
#![no_std]
#![no_main]

use board::interface::TOPIC;

board::guide!("leader");
board::entry!(|_| {
    let leader = board::count_connected(|kafka| guide::leader(kafka, TOPIC))?;
    board::output(leader.host.as_bytes());
    Some(())
});
