//! The network of a host. On a device, `embassy-net` takes its place.

#![allow(unreachable_pub, reason = "the tests use this module from a library")]

use async_net::TcpStream;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use embedded_nal_async::{AddrType, Dns, TcpConnect};
use futures_lite::{AsyncReadExt, AsyncWriteExt};
use std::io;
use std::net::{IpAddr, SocketAddr};

pub struct Network;

pub struct Socket(TcpStream);

impl TcpConnect for Network {
    type Error = io::Error;
    type Connection<'a> = Socket;

    async fn connect(&self, address: SocketAddr) -> io::Result<Socket> {
        TcpStream::connect(address).await.map(Socket)
    }
}

impl Dns for Network {
    type Error = ErrorKind;

    async fn get_host_by_name(&self, host: &str, _: AddrType) -> Result<IpAddr, ErrorKind> {
        let found = async_net::resolve((host, 0)).await.map_err(|error| error.kind())?;
        // Like `embassy-net`, prefers IPv4.
        let address = found.iter().find(|address| address.is_ipv4()).or(found.first());
        address.map(SocketAddr::ip).ok_or(ErrorKind::AddrNotAvailable)
    }

    async fn get_host_by_address(&self, _: IpAddr, _: &mut [u8]) -> Result<usize, ErrorKind> {
        Err(ErrorKind::Unsupported)
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl Read for Socket {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0.read(buffer).await
    }
}

impl Write for Socket {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0.write(bytes).await
    }

    async fn flush(&mut self) -> io::Result<()> {
        self.0.flush().await
    }
}
