//! Lets the brokers use Linux's TCP in place of smoltcp, since the sender's stack decides how well it fills the gateway's window.
//! `tunnel.py` provides the TUN device at the far end of the link.

use crate::cloud::{connect, retry};
use crate::site::Site;
use embassy_futures::select::select;
use embassy_time::Timer;
use kafka_sim::{Settings, Stream};
use std::cell::RefCell;
use std::fs::File;
use std::io::{self, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::os::fd::AsFd;

/// The TUN device.
pub struct Tunnel(File);

impl Tunnel {
    pub fn from_standard_input() -> Self {
        Self(io::stdin().as_fd().try_clone_to_owned().unwrap().into())
    }

    pub fn send(&mut self, packet: &[u8]) {
        self.0.write_all(packet).unwrap();
    }

    /// Returns the next IPv4 packet that Linux has sent.
    pub fn receive(&mut self) -> Option<Vec<u8>> {
        let mut packet = [0; 1_500];
        loop {
            let len = self.0.read(&mut packet).ok()?;
            if packet[0] >> 4 == 4 {
                return Some(packet[..len].into());
            }
        }
    }
}

/// Accepts connections for each broker.
pub fn listen(site: &'static Site) {
    for port in (Settings::default().port..).take(site.setup.brokers.into()) {
        let listener = TcpListener::bind((site.setup.cloud_address(), port))
            .expect("`linux=1` needs the namespace that the script `run` sets up");
        listener.set_nonblocking(true).unwrap();
        site.spawn(async move {
            while let Ok((socket, _)) = retry(|| listener.accept()).await {
                site.spawn(bridge(site, socket, connect(site, port).unwrap()));
            }
        });
    }
}

async fn bridge(site: &Site, socket: TcpStream, stream: Stream) {
    socket.set_nonblocking(true).unwrap();
    socket.set_nodelay(true).unwrap();
    // TLS takes one round trip.
    Timer::after_millis(site.setup.round_trip_ms).await;
    let (socket, stream) = (RefCell::new(socket), RefCell::new(stream));
    select(copy(&socket, &stream), copy(&stream, &socket)).await;
}

/// Copies between two streams that never block, until either ends.
async fn copy(from: &RefCell<impl Read>, to: &RefCell<impl Write>) {
    let mut chunk = vec![0; 16_384];
    while let Ok(len @ 1..) = retry(|| from.borrow_mut().read(&mut chunk)).await {
        let mut rest = &chunk[..len];
        while !rest.is_empty() {
            let Ok(len) = retry(|| to.borrow_mut().write(rest)).await else { return };
            rest = &rest[len..];
        }
    }
}
