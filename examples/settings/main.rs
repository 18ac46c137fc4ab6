//! Runs the device in `device.rs` on this computer's loopback address. Admin clients configure it as broker 1:
//!
//!     cargo run --example settings -- 9092
//!
//! `tools/benchmarks/size/src/bin/settings.rs` builds the same device for a Cortex-M4.

mod device;

use device::{BUFFER_LEN, Device};
use kafka_codec::frame;
use std::error::Error;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex};

const HOST: &str = "127.0.0.1";

fn main() -> Result<(), Box<dyn Error>> {
    let port = std::env::args().nth(1).ok_or("usage: settings PORT")?.parse()?;
    let listener = TcpListener::bind((HOST, port))?;
    let port = listener.local_addr()?.port();
    println!("listening on port {port}");
    let device =
        Arc::new(Mutex::new(Device { host: HOST.try_into()?, port, ..Default::default() }));
    // A client can keep its first connection open while it uses a second one, so serve them side by side.
    for socket in listener.incoming() {
        let (socket, device) = (socket?, device.clone());
        std::thread::spawn(move || {
            if let Err(error) = serve(socket, &device) {
                eprintln!("closing a connection: {error}");
            }
        });
    }
    Ok(())
}

fn serve(mut socket: TcpStream, device: &Mutex<Device>) -> Result<(), Box<dyn Error + '_>> {
    let (mut incoming, mut outgoing, mut len) = ([0; BUFFER_LEN], [0; BUFFER_LEN], 0);
    while let read @ 1.. = socket.read(&mut incoming[len..])? {
        let end = len + read;
        let mut unread = &incoming[..end];
        while let Some(request) = frame::next(&mut unread, (BUFFER_LEN - frame::SIZE.end) as u32)? {
            let response = device.lock()?.respond(request, &mut outgoing)?;
            socket.write_all(response)?;
        }
        len = unread.len();
        incoming.copy_within(end - len..end, 0);
    }
    Ok(())
}
