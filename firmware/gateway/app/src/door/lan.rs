//! A device whose sockets echo, and a computer with clients, on Ethernet in memory and in virtual time.

use crate::door::{Door, Ends};
use embassy_futures::select::{Either, select};
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use embassy_net::tcp::TcpSocket;
use embassy_net::{Config, Ipv4Cidr, Stack, StackResources, StaticConfigV4};
use embassy_time::{Duration, Instant, MockDriver};
use embedded_io_async::Write;
use futures::executor::LocalPool;
use futures::task::LocalSpawnExt;
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::ops::RangeInclusive;
use std::sync::Mutex;
use std::task::{Context, Waker};

pub const PORTS: RangeInclusive<u16> = 19_000..=19_004;
pub const DEVICE: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);
pub const COMPUTER: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 2);
/// The device resets the connection after this byte, and closes it after the next one.
pub const RESET: u8 = b'!';
pub const CLOSE: u8 = b'.';

pub struct Lan {
    computer: Stack<'static>,
    pub to_device: &'static Wire,
    pub to_computer: &'static Wire,
    pub accepted: RefCell<Vec<Ends>>,
    pub evicted: RefCell<Vec<Ends>>,
    pub was_anyone_overdue: Cell<bool>,
}

/// Runs a test with a device that has `N` sockets.
pub fn run<const N: usize>(test: impl AsyncFnOnce(&'static Lan) + 'static) {
    // All threads share the virtual clock.
    static CLOCK: Mutex<()> = Mutex::new(());
    let _clock = CLOCK.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
    MockDriver::get().reset();

    let (to_device, to_computer) = (&*leak(Wire::default()), &*leak(Wire::default()));
    let door = &*leak(Door::<N>::new(PORTS));
    let mut tasks = LocalPool::new();
    let device = start(&tasks, DEVICE, door.guard(Nic(DEVICE, to_device, to_computer)));
    let computer = start(&tasks, COMPUTER, Nic(COMPUTER, to_computer, to_device));
    let (accepted, evicted, was_anyone_overdue) = Default::default();
    let lan =
        &*leak(Lan { computer, to_device, to_computer, accepted, evicted, was_anyone_overdue });
    for _ in 0..N {
        tasks.spawner().spawn_local(echo(device, door, lan)).unwrap();
    }
    let is_done = &*leak(Cell::new(false));
    let test = async move {
        test(lan).await;
        is_done.set(true);
    };
    tasks.spawner().spawn_local(test).unwrap();
    while !is_done.get() {
        assert!(Instant::now().as_secs() < 900, "the test hangs");
        MockDriver::get().advance(Duration::from_millis(1));
        tasks.run_until_stalled();
        lan.was_anyone_overdue.update(|was| was || door.is_anyone_overdue());
    }
}

impl Lan {
    pub fn socket(&self) -> TcpSocket<'static> {
        TcpSocket::new(self.computer, leak([0; 1_024]), leak([0; 1_024]))
    }

    /// Returns a new connection, after a byte has passed both ways.
    pub async fn connect(&self, port: u16) -> TcpSocket<'static> {
        let mut socket = self.socket();
        socket.connect((DEVICE, port)).await.unwrap();
        ping(&mut socket).await;
        let address = SocketAddrV4::new(COMPUTER, socket.local_endpoint().unwrap().port);
        assert!(self.accepted.borrow().contains(&Ends { address, port }));
        socket
    }
}

pub async fn ping(socket: &mut TcpSocket<'_>) {
    let mut byte = [0];
    socket.write_all(b"?").await.unwrap();
    assert_eq!((socket.read(&mut byte).await, &byte), (Ok(1), b"?"));
}

/// Uses the door as the gateway does.
async fn echo<const N: usize>(stack: Stack<'static>, door: &Door<N>, lan: &Lan) {
    let mut socket = TcpSocket::new(stack, leak([0; 1_024]), leak([0; 1_024]));
    let mut buffer = [0; 512];
    loop {
        let client = door.accept(&mut socket).await;
        lan.accepted.borrow_mut().push(client);
        let needs_reset = loop {
            match select(socket.read(&mut buffer), door.make_room()).await {
                Either::First(Ok(len @ 1..)) => {
                    if buffer[len - 1] != RESET {
                        _ = socket.write_all(&buffer[..len]).await;
                    }
                    if let last @ (RESET | CLOSE) = buffer[len - 1] {
                        break last == RESET;
                    }
                }
                Either::First(_) => break false,
                Either::Second(()) => {
                    lan.evicted.borrow_mut().push(client);
                    break false;
                }
            }
        };
        door.close(&mut socket, client, needs_reset).await;
    }
}

fn start(tasks: &LocalPool, address: Ipv4Addr, driver: impl Driver + 'static) -> Stack<'static> {
    let (address, dns_servers) = (Ipv4Cidr::new(address, 24), Default::default());
    let config = Config::ipv4_static(StaticConfigV4 { address, gateway: None, dns_servers });
    let (stack, mut runner) =
        embassy_net::new(driver, config, leak(StackResources::<256>::new()), 1);
    tasks.spawner().spawn_local(async move { runner.run().await }).unwrap();
    stack
}

fn leak<T>(value: T) -> &'static mut T {
    Box::leak(Box::new(value))
}

/// One direction of the link.
#[derive(Default)]
pub struct Wire {
    frames: RefCell<VecDeque<Vec<u8>>>,
    receiver: Cell<Option<Waker>>,
    /// Each SYN that has been transmitted, also with ACK.
    pub syns: RefCell<Vec<Vec<u8>>>,
    /// The source ports whose TCP segments are lost.
    pub muted: RefCell<Vec<u16>>,
    /// The percentage of frames that are lost, and that of SYNs that arrive twice.
    pub noise: Cell<u8>,
}

impl Wire {
    pub fn deliver(&self, frame: &[u8]) {
        self.frames.borrow_mut().push_back(frame.into());
        self.receiver.take().into_iter().for_each(Waker::wake);
    }
}

/// A network interface: its address, the wire that it receives from, and the wire that it transmits to.
pub struct Nic<'w>(pub Ipv4Addr, pub &'w Wire, pub &'w Wire);

pub struct Frame(Vec<u8>);

impl Driver for Nic<'_> {
    type RxToken<'a>
        = Frame
    where
        Self: 'a;
    type TxToken<'a>
        = &'a Wire
    where
        Self: 'a;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Frame, &Wire)> {
        self.1.receiver.set(Some(task.waker().clone()));
        Some((Frame(self.1.frames.borrow_mut().pop_front()?), self.2))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<&Wire> {
        Some(self.2)
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        capabilities.max_transmission_unit = 1_514;
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        HardwareAddress::Ethernet([2, 0, 0, 0, 0, self.0.octets()[3]])
    }
}

impl RxToken for Frame {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(mut self, read: F) -> R {
        read(&mut self.0)
    }
}

impl TxToken for &Wire {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, write: F) -> R {
        let mut frame = vec![0; len];
        let result = write(&mut frame);
        let is_tcp = frame[12..14] == [8, 0] && frame[23] == 6;
        let is_syn = is_tcp && frame[47] & 2 != 0;
        let happens = || fastrand::u8(..100) < self.noise.get();
        if is_syn {
            self.syns.borrow_mut().push(frame.clone());
        }
        let is_muted =
            is_tcp && self.muted.borrow().contains(&u16::from_be_bytes([frame[34], frame[35]]));
        if !is_muted && !happens() {
            self.deliver(&frame);
        }
        if is_syn && happens() {
            self.deliver(&frame);
        }
        result
    }
}
