//! A socket, arguments and errors that the compiler cannot predict, for the images with a connection.
#![allow(dead_code, reason = "each image uses a part")]

mod download;

use core::hint::black_box;
use embedded_io::{ErrorKind, ErrorType, Read, Write};
use kafka_codec::{Connection, record::PartitionReader, session::io};
use size as _;

pub(crate) type Result<T> = io::Result<T, ErrorKind>;

pub(crate) fn topic() -> &'static str {
    black_box("readings")
}

pub(crate) fn download_after(login: impl FnOnce(&mut Connection<'_, Socket>) -> Result<()>) {
    connected(|kafka| {
        login(kafka)?;
        download::download(kafka, topic(), black_box(&mut PartitionReader::new(0)), program)
    });
}

pub(crate) fn connected<T>(work: impl FnOnce(&mut Connection<'_, Socket>) -> Result<T>) {
    let (mut incoming, mut outgoing) = ([0; 256], [0; 256]);
    _ = black_box(work(&mut Connection::new(Socket, "boiler-7", &mut incoming, &mut outgoing)));
}

pub(crate) fn program(address: usize, page: &[u8]) -> Result<()> {
    handle((address, page))
}

pub(crate) fn handle<T>(value: T) -> Result<()> {
    black_box(value);
    black_box(Ok(())).map_err(io::Error::Io)
}

pub(crate) struct Socket;

impl ErrorType for Socket {
    type Error = ErrorKind;
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> core::result::Result<usize, ErrorKind> {
        black_box(Ok(black_box(buffer).len()))
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> core::result::Result<usize, ErrorKind> {
        black_box(Ok(black_box(bytes).len()))
    }

    fn flush(&mut self) -> core::result::Result<(), ErrorKind> {
        black_box(Ok(()))
    }
}
