//! A proxy on loopback that delays traffic and can cut connections. It does not limit bandwidth.

use std::io::{self, BufReader, Read, Write};
use std::net::{Shutdown, SocketAddr, TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, Weak, mpsc};
use std::thread;
use std::time::{Duration, Instant};

/// The round trip of the slow link.
pub const FAR: Duration = Duration::from_millis(100);

/// The size of the pieces in which a frame is forwarded.
const CHUNK: usize = 64 << 10;

/// The number of bytes at the start of a response in which Metadata and FindCoordinator have the address of a single broker.
const HEAD: usize = 128;

/// A slow link to a broker. It is closed when dropped.
pub struct Link(Arc<Shared>);

struct Shared {
    address: SocketAddr,
    broker: SocketAddr,
    round_trip: Duration,
    is_down: AtomicBool,
    is_closed: AtomicBool,
    sockets: Mutex<Vec<Weak<TcpStream>>>,
}

impl Link {
    pub fn open(broker: SocketAddr, round_trip: Duration) -> io::Result<Self> {
        let listener = TcpListener::bind((broker.ip(), 0))?;
        let shared = Arc::new(Shared {
            address: listener.local_addr()?,
            broker,
            round_trip,
            is_down: AtomicBool::new(false),
            is_closed: AtomicBool::new(false),
            sockets: Mutex::default(),
        });
        let link = Self(shared.clone());
        thread::spawn(move || {
            let clients = listener.incoming().flatten();
            for client in clients.take_while(|_| !shared.is_closed.load(Relaxed)) {
                if !shared.is_down.load(Relaxed) {
                    let shared = shared.clone();
                    thread::spawn(move || shared.serve(client));
                }
            }
        });
        Ok(link)
    }

    pub fn address(&self) -> SocketAddr {
        self.0.address
    }

    /// Closes all connections, and drops the bytes that are on their way. Returns `true` if there were connections.
    pub fn cut(&self) -> bool {
        let mut sockets = self.0.sockets.lock().expect("no thread panics with the lock");
        let open: Vec<_> = sockets.drain(..).filter_map(|socket| socket.upgrade()).collect();
        open.iter().for_each(|socket| close(socket));
        !open.is_empty()
    }

    /// Closes every new connection at once.
    pub fn take_down(&self) {
        self.0.is_down.store(true, Relaxed);
    }
}

impl Drop for Link {
    fn drop(&mut self) {
        self.0.is_closed.store(true, Relaxed);
        self.cut();
        // Wakes the thread that accepts connections.
        drop(TcpStream::connect(self.0.address));
    }
}

impl Shared {
    fn serve(&self, client: TcpStream) -> io::Result<()> {
        let (client, broker) = (Arc::new(client), Arc::new(TcpStream::connect(self.broker)?));
        for socket in [&client, &broker] {
            socket.set_nodelay(true)?;
            let mut sockets = self.sockets.lock().expect("no thread panics with the lock");
            sockets.push(Arc::downgrade(socket));
        }
        // The handshake of TCP.
        thread::sleep(self.round_trip);
        thread::scope(|scope| {
            scope.spawn(|| self.forward(&client, &broker, |_| ()));
            self.forward(&broker, &client, |head| self.replace_address(head));
        });
        Ok(())
    }

    /// Forwards frames after half of the round trip, until a socket is closed. `edit` gets the first chunk of each frame.
    fn forward(&self, from: &TcpStream, mut to: &TcpStream, edit: impl Fn(&mut [u8])) {
        let (sender, chunks) = mpsc::channel::<(Instant, Vec<u8>)>();
        thread::scope(|scope| {
            scope.spawn(move || {
                for (due, chunk) in chunks {
                    thread::sleep(due.saturating_duration_since(Instant::now()));
                    if to.write_all(&chunk).is_err() {
                        break;
                    }
                }
                close(from);
                close(to);
            });
            let mut from = BufReader::new(from);
            let send =
                move |chunk| drop(sender.send((Instant::now() + self.round_trip / 2, chunk)));
            while read_frame(&mut from, &edit, &send).is_ok() {}
        });
    }

    /// Replaces the broker's advertised port with that of the link, so that clients do not bypass it.
    fn replace_address(&self, head: &mut [u8]) {
        let encode = |address: SocketAddr| {
            [address.ip().to_string().as_bytes(), &i32::from(address.port()).to_be_bytes()].concat()
        };
        let (old, new) = (encode(self.broker), encode(self.address));
        if let Some(start) = head.windows(old.len()).take(HEAD).position(|bytes| bytes == old) {
            head[start..][..new.len()].copy_from_slice(&new);
        }
    }
}

fn read_frame(
    from: &mut impl Read,
    edit: impl Fn(&mut [u8]),
    send: impl Fn(Vec<u8>),
) -> io::Result<()> {
    let mut size = [0; 4];
    from.read_exact(&mut size)?;
    let len = size.len() + u32::from_be_bytes(size) as usize;
    let mut frame = size.as_slice().chain(from);
    for start in (0..len).step_by(CHUNK) {
        let mut chunk = vec![0; CHUNK.min(len - start)];
        frame.read_exact(&mut chunk)?;
        if start == 0 {
            edit(&mut chunk);
        }
        send(chunk);
    }
    Ok(())
}

fn close(socket: &TcpStream) {
    // It fails if the socket is closed already.
    drop(socket.shutdown(Shutdown::Both));
}
