//! The network of a computer, in place of a firmware's TCP stack.

use crate::proxy::{End, Network};
use embedded_io::{ErrorType, Read, ReadReady, Write, WriteReady};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::cell::RefCell;
use std::io;
use std::net::{TcpListener, TcpStream};
use std::rc::Rc;
use std::sync::{Arc, OnceLock};
use std::thread;

/// Sockets of the standard library that do not block.
pub(crate) struct Computer {
    host: String,
    listeners: Vec<(u16, TcpListener)>,
    awaited: Awaited,
}

/// A connection.
pub(crate) struct Socket {
    stream: Stream,
    awaited: Awaited,
}

/// A socket, which is missing while a thread connects it.
type Stream = Arc<OnceLock<io::Result<TcpStream>>>;

/// The sockets that were not ready, with the event that each waits for.
type Awaited = Rc<RefCell<Vec<(Stream, PollFlags)>>>;

impl Computer {
    /// Returns a network that listens on `host`.
    pub(crate) fn new(host: &str) -> Self {
        Self { host: host.into(), listeners: Vec::new(), awaited: Awaited::default() }
    }

    /// Ends a round of the loop. If it was idle, waits until a socket that was not ready in it is.
    pub(crate) fn end_round(&self, is_idle: bool) {
        let awaited = self.awaited.take();
        if !is_idle {
            return;
        }
        let listeners =
            self.listeners.iter().map(|(_, listener)| PollFd::new(listener, PollFlags::IN));
        let sockets = awaited
            .iter()
            .filter_map(|(stream, event)| Some(PollFd::new(stream.get()?.as_ref().ok()?, *event)));
        // A thread that has connected wakes nobody. After an error, such as a signal, the next round tries again.
        let timeout = Timespec { tv_sec: 0, tv_nsec: 10_000_000 };
        _ = poll(&mut listeners.chain(sockets).collect::<Vec<_>>(), Some(&timeout));
    }

    fn socket(&self, stream: Stream) -> Socket {
        Socket { stream, awaited: self.awaited.clone() }
    }
}

impl Network for Computer {
    type Socket = Socket;

    fn listen(&mut self, port: u16) -> bool {
        let bound = TcpListener::bind((&*self.host, port)).and_then(|listener| {
            listener.set_nonblocking(true)?;
            self.listeners.push((port, listener));
            Ok(())
        });
        bound
            .inspect_err(|error| eprintln!("cannot listen on {}:{port}: {error}", self.host))
            .is_ok()
    }

    fn accept(&mut self) -> Option<(u16, Socket)> {
        let (port, (stream, _)) = self
            .listeners
            .iter()
            .find_map(|(port, listener)| Some((*port, listener.accept().ok()?)))?;
        Some((port, self.socket(Arc::new(prepare(stream).into()))))
    }

    fn connect(&mut self, host: &str, port: u16) -> Option<Socket> {
        let (host, stream) = (host.to_owned(), Stream::default());
        let socket = self.socket(stream.clone());
        // The standard library can only wait for DNS and for the connection.
        let connect = move || {
            let connected = TcpStream::connect((&*host, port)).and_then(prepare);
            _ =
                stream
                    .set(connected.inspect_err(|error| {
                        eprintln!("cannot connect to {host}:{port}: {error}")
                    }));
        };
        thread::Builder::new().spawn(connect).ok().map(|_| socket)
    }

    fn log(&mut self, port: u16, end: End) {
        match end {
            End::Closed => {}
            End::Failed(error) => eprintln!("port {port}: a socket has failed: {error}"),
            End::Stopped(stop) => eprintln!("port {port}: {stop}"),
            End::Busy => eprintln!("port {port}: there is no room for another client"),
        }
    }
}

fn prepare(stream: TcpStream) -> io::Result<TcpStream> {
    stream.set_nonblocking(true)?;
    // Otherwise the end of a large frame waits for the acknowledgement of its start.
    stream.set_nodelay(true)?;
    Ok(stream)
}

impl Socket {
    fn connected(&self) -> io::Result<&TcpStream> {
        let stream = self.stream.get().ok_or(io::ErrorKind::NotConnected)?;
        stream.as_ref().map_err(|error| error.kind().into())
    }

    fn is_ready(&self, event: PollFlags) -> io::Result<bool> {
        let is_ready = self.stream.get().is_some()
            && poll(&mut [PollFd::new(self.connected()?, event)], Some(&Timespec::default()))? > 0;
        if !is_ready {
            self.awaited.borrow_mut().push((self.stream.clone(), event));
        }
        Ok(is_ready)
    }
}

impl ErrorType for Socket {
    type Error = io::Error;
}

impl ReadReady for Socket {
    fn read_ready(&mut self) -> io::Result<bool> {
        self.is_ready(PollFlags::IN)
    }
}

impl WriteReady for Socket {
    fn write_ready(&mut self) -> io::Result<bool> {
        self.is_ready(PollFlags::OUT)
    }
}

impl Read for Socket {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        io::Read::read(&mut self.connected()?, buffer)
    }
}

impl Write for Socket {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        io::Write::write(&mut self.connected()?, bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
