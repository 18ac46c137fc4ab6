//! Two stacks of embassy-net on a link in memory: a device, and a server with DNS.

use embassy_futures::select::{Either4, select4};
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use embassy_net::udp::{PacketMetadata, UdpSocket};
use embassy_net::{
    Config, ConfigV6, Ipv4Cidr, Ipv6Cidr, Stack, StackResources, StaticConfigV4, StaticConfigV6,
};
use embassy_time::{Duration, with_timeout};
use std::cell::{Cell, RefCell};
use std::collections::VecDeque;
use std::net::{Ipv4Addr, Ipv6Addr};
use std::task::{Context, Waker};

pub const SYN: u8 = 2;
pub const FIN: u8 = 1;
pub const RST: u8 = 4;
const DEVICE: u8 = 1;
const SERVER: u8 = 2;

/// One direction of the link.
#[derive(Default)]
pub struct Wire {
    packets: RefCell<VecDeque<Vec<u8>>>,
    receiver: Cell<Option<Waker>>,
    /// The IP version whose TCP segments are lost.
    pub unrouted: Cell<Option<u8>>,
    /// `true` if the sender cannot transmit.
    pub is_down: Cell<bool>,
    /// The IP version and the flag of each SYN, FIN and RST, without retransmissions.
    pub flags: RefCell<Vec<(u8, u8)>>,
}

/// Runs a test with the device's stack, the server's stack, and the wire from the device to the server.
pub fn run(test: impl AsyncFnOnce(Stack<'_>, Stack<'_>, &Wire)) {
    let (up, down) = (Wire::default(), Wire::default());
    let [one, two] = &mut [(); 2].map(|()| StackResources::<8>::new());
    let (device, mut one) = embassy_net::new(Port { rx: &down, tx: &up }, config(DEVICE), one, 1);
    let (server, mut two) = embassy_net::new(Port { rx: &up, tx: &down }, config(SERVER), two, 2);
    let test = with_timeout(Duration::from_secs(120), test(device, server, &up));
    let tasks = select4(one.run(), two.run(), serve_dns(server), test);
    let Either4::Fourth(result) = futures_lite::future::block_on(tasks);
    result.expect("the test hangs");
}

fn v4(host: u8) -> Ipv4Addr {
    Ipv4Addr::new(192, 0, 2, host)
}

fn v6(host: u8) -> Ipv6Addr {
    Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, host.into())
}

fn config(host: u8) -> Config {
    let (address, dns_servers) = (Ipv4Cidr::new(v4(host), 24), [v4(SERVER)].into_iter().collect());
    let mut config = Config::ipv4_static(StaticConfigV4 { address, gateway: None, dns_servers });
    let (address, dns_servers) = (Ipv6Cidr::new(v6(host), 64), Default::default());
    config.ipv6 = ConfigV6::Static(StaticConfigV6 { address, gateway: None, dns_servers });
    config
}

/// Gives a name the server's IPv4 address if it contains `v4`, and its IPv6 address if it contains `v6`.
async fn serve_dns(stack: Stack<'_>) -> ! {
    let ([rx_meta, tx_meta], [rx, tx, query]) =
        (&mut [[PacketMetadata::EMPTY; 4]; 2], &mut [[0; 1_024]; 3]);
    let mut socket = UdpSocket::new(stack, rx_meta, rx, tx_meta, tx);
    socket.bind(53).unwrap();
    loop {
        let (len, client) = socket.recv_from(query).await.unwrap();
        let (name, kind) = (&query[12..len - 4], query[len - 3]);
        let (mark, address) = match kind {
            1 => (b"v4", v4(SERVER).octets().to_vec()),
            _ => (b"v6", v6(SERVER).octets().to_vec()),
        };
        let mut response = query[..len].to_vec();
        response[2] |= 0x80;
        if name.windows(2).any(|pair| pair == mark) {
            // One answer: a pointer to the name, type, class, time to live, and the address.
            response[7] = 1;
            response.extend([0xc0, 12, 0, kind, 0, 1, 0, 0, 0, 60, 0, address.len() as u8]);
            response.extend(address);
        }
        socket.send_to(&response, client).await.unwrap();
    }
}

struct Port<'w> {
    rx: &'w Wire,
    tx: &'w Wire,
}

struct Packet(Vec<u8>);

impl Driver for Port<'_> {
    type RxToken<'a>
        = Packet
    where
        Self: 'a;
    type TxToken<'a>
        = &'a Wire
    where
        Self: 'a;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Packet, &Wire)> {
        self.rx.receiver.set(Some(task.waker().clone()));
        Some((Packet(self.rx.packets.borrow_mut().pop_front()?), self.transmit(task)?))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<&Wire> {
        (!self.tx.is_down.get()).then_some(self.tx)
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        capabilities.max_transmission_unit = 1_500;
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        HardwareAddress::Ip
    }
}

impl RxToken for Packet {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(mut self, read: F) -> R {
        read(&mut self.0)
    }
}

impl TxToken for &Wire {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, write: F) -> R {
        const TCP: u8 = 6;
        let mut packet = vec![0; len];
        let result = write(&mut packet);
        let version = packet[0] >> 4;
        let (protocol, payload) =
            if version == 4 { (packet[9], &packet[20..]) } else { (packet[6], &packet[40..]) };
        if protocol == TCP {
            let (flag, mut flags) = (payload[13] & (SYN | FIN | RST), self.flags.borrow_mut());
            if flag != 0 && flags.last() != Some(&(version, flag)) {
                flags.push((version, flag));
            }
            if self.unrouted.get() == Some(version) {
                return result;
            }
        }
        self.packets.borrow_mut().push_back(packet);
        self.receiver.take().into_iter().for_each(Waker::wake);
        result
    }
}
