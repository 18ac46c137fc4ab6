//! Delivers a record through Mbed TLS and reads it back, without an executor. Ends with the cause if TLS fails.

mod host;

use kafka_edge::{Cause, Event, Line, Memory, Options, Record, Start};
use kafka_mbedtls::{Settings, Tunnel};
use std::io::{self, ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::{Duration, Instant};

fn main() -> host::Result<()> {
    let library = host::library();
    let (brokers, settings) = host::arguments(&library)?;
    let start = Instant::now();

    let mut memory: Memory<4096> = Memory::new();
    let (kafka, runner) = kafka_edge::with_options(&mut memory, Options::new(&brokers));
    let mut steps = runner.into_steps();
    steps.set_encrypted(true);
    steps.set_time(start.elapsed(), host::unix_ms());
    let value = host::unix_ms().to_string();
    kafka.try_send("readings", Record::new(value.as_bytes()))?;
    let mut readings = kafka.subscribe("readings", Start::Oldest)?;

    let mut link: Option<Link<'_>> = None;
    loop {
        while let Some(event) = readings.try_poll(&mut [0; 64]) {
            if matches!(event, Event::Record(record) if record.value == value.as_bytes()) {
                println!("{}, and read back", kafka.status());
                return Ok(());
            }
        }
        // A device would log the problem, and let the client try again.
        if let Some(problem) = kafka.problems().find(|it| matches!(it.cause(), Cause::Tls(..))) {
            return Err(problem.to_string().into());
        }

        let now = start.elapsed();
        match link.as_mut().map(Link::poll) {
            Some(Ok(true)) => steps.connected(now, true),
            Some(Ok(false)) | None => {}
            Some(Err(cause)) => {
                steps.failed(now, cause);
                link = None;
            }
        }
        let mut outgoing = [0; 256];
        let received = link.as_ref().map_or(&[][..], |link| &link.received);
        let step = steps.poll(now, received, &mut outgoing);
        if let Some(link) = &mut link {
            link.received.drain(..step.read);
            link.requests.extend(&outgoing[..step.write]);
        }
        let is_idle = step.read == 0 && step.write == 0;
        match step.line {
            Line::Keep => {}
            Line::Close => link = None,
            Line::Open { host, port } => match Link::open(&settings, host, port) {
                Ok(opened) => link = Some(opened),
                Err(cause) => steps.failed(now, cause),
            },
        }
        if is_idle {
            // A device sleeps until its socket is ready, or until `step.wake`.
            std::thread::sleep(Duration::from_millis(1));
        }
    }
}

/// A non-blocking socket with TLS, and the plaintext on its way in and out.
struct Link<'d> {
    socket: TcpStream,
    tunnel: Tunnel<'d>,
    is_open: bool,
    received: Vec<u8>,
    requests: Vec<u8>,
}

impl<'d> Link<'d> {
    fn open(settings: &Settings<'d>, host: &str, port: u16) -> Result<Self, Cause> {
        let tunnel = Tunnel::new(settings, host, Some(host::unix_ms()))?;
        // The standard library can only connect by blocking.
        let socket = TcpStream::connect((host, port)).map_err(unreachable)?;
        socket.set_nonblocking(true).map_err(unreachable)?;
        Ok(Self { socket, tunnel, is_open: false, received: Vec::new(), requests: Vec::new() })
    }

    /// Moves the bytes that can move without waiting. Returns `true` once, when the handshake has ended.
    fn poll(&mut self) -> Result<bool, Cause> {
        let mut chunk = [0; 256];
        while self.received.is_empty() {
            match self.tunnel.read(&mut chunk)? {
                0 => match self.socket.read(&mut chunk) {
                    Ok(len @ 1..) => self.tunnel.receive(&chunk[..len])?,
                    Err(error) if error.kind() == ErrorKind::WouldBlock => break,
                    Err(error) if error.kind() != ErrorKind::ConnectionReset => {
                        return Err(unreachable(error));
                    }
                    _ => return Err(self.tunnel.closed()),
                },
                len => self.received.extend(&chunk[..len]),
            }
        }
        if self.tunnel.unsent().is_empty() {
            let len = self.tunnel.write(&self.requests)?;
            self.requests.drain(..len);
        }
        if let unsent @ [_, ..] = self.tunnel.unsent() {
            // If the socket has failed, the next read tells so, after the broker's alert.
            let len = self.socket.write(unsent).unwrap_or(0);
            self.tunnel.sent(len);
        }
        let was_open = std::mem::replace(&mut self.is_open, self.tunnel.handshake()?);
        Ok(self.is_open && !was_open)
    }
}

fn unreachable(error: io::Error) -> Cause {
    Cause::Unreachable(error.kind().into())
}
