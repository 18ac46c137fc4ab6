//! Keeps the board on its Wi-Fi network.
//!
//! cyw43 0.7 ignores the events with which an access point drops a station, and keeps reporting a link. So the driver's wrapper
//! asks for the router with ARP, and the board joins again if it receives no frame at all for a minute. The router responds to
//! ARP also during an outage behind it.

use core::cell::Cell;
use core::net::Ipv4Addr;
use core::task::Context;
use cyw43::{Control, JoinOptions, NetDriver};
use defmt::{Debug2Format, info, warn};
use embassy_futures::select::{Either, select};
use embassy_net::Stack;
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, TxToken};
use embassy_sync::blocking_mutex::CriticalSectionMutex;
use embassy_sync::waitqueue::AtomicWaker;
use embassy_time::{Duration, Timer, WithTimeout};
use portable_atomic::{AtomicBool, Ordering::Relaxed};
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetAddress, EthernetFrame, EthernetProtocol,
    EthernetRepr,
};

/// The time without a frame after which the router is asked.
const QUIET: Duration = Duration::from_secs(10);
/// The number of such times in a row after which the access point has dropped the board.
const MAX_QUIET: u8 = 6;

/// `true` if a frame has arrived since the last look.
static HAS_RECEIVED: AtomicBool = AtomicBool::new(false);
/// The board's address and that of its router, while an ARP request is due.
static REQUEST: CriticalSectionMutex<Cell<Option<(Ipv4Addr, Ipv4Addr)>>> =
    CriticalSectionMutex::new(Cell::new(None));
static STACK_TASK: AtomicWaker = AtomicWaker::new();

/// The radio's driver for the network stack. It lets [`stay_joined`] notice when the access point drops the board.
pub struct Wifi(NetDriver<'static>);

/// Joins the Wi-Fi network, and joins it again whenever the link is lost or the access point drops the board.
#[embassy_executor::task]
pub async fn stay_joined(
    mut control: Control<'static>,
    network: Stack<'static>,
    ssid: &'static str,
    password: &'static str,
) {
    loop {
        let options = match password {
            "" => JoinOptions::new_open(),
            password => JoinOptions::new(password.as_bytes()),
        };
        // The driver waits for events of the radio without a timeout of its own.
        let join = async {
            control.join(ssid, options).await?;
            network.wait_link_up().await;
            Ok::<_, cyw43::JoinError>(())
        };
        match join.with_timeout(Duration::from_secs(30)).await {
            Ok(Ok(())) => {
                info!("joined {}", ssid);
                match select(network.wait_link_down(), wait_for_silence(network)).await {
                    Either::First(()) => warn!("lost {}", ssid),
                    Either::Second(()) => warn!(
                        "lost {}: nothing has arrived for a minute, so the access point may have dropped this board",
                        ssid
                    ),
                }
            }
            Ok(Err(cause)) => warn!("cannot join {}: {}", ssid, Debug2Format(&cause)),
            Err(_) => warn!("cannot join {}: timeout", ssid),
        }
        // If the radio still counts itself as joined, it can refuse the next join, at which the driver panics.
        control.leave().await;
        Timer::after_secs(5).await;
    }
}

/// Returns when no frame has arrived for a minute, although the router or a DHCP server should have responded.
async fn wait_for_silence(network: Stack<'_>) {
    // Counting steps leaves out the time for which a TLS handshake blocks all tasks.
    let mut quiet = 0;
    while quiet < MAX_QUIET {
        Timer::after(QUIET).await;
        quiet += 1;
        match network.config_v4().map(|config| (config.address.address(), config.gateway)) {
            _ if HAS_RECEIVED.swap(false, Relaxed) => quiet = 0,
            Some((own, Some(router))) => {
                REQUEST.lock(|request| request.set(Some((own, router))));
                STACK_TASK.wake();
            }
            // Without a router, a quiet network looks the same. The end of its lease makes the board ask again.
            Some((_, None)) => quiet = 0,
            // The stack keeps asking for a lease.
            None => {}
        }
    }
}

impl Wifi {
    pub(crate) fn new(driver: NetDriver<'static>) -> Self {
        Self(driver)
    }

    /// Sends the ARP request that is due. If the driver has no room, the next one follows soon enough.
    fn ask_for_router(&mut self, task: &mut Context<'_>) {
        STACK_TASK.register(task.waker());
        if let Some((own, router)) = REQUEST.lock(Cell::take)
            && let HardwareAddress::Ethernet(mac) = self.0.hardware_address()
            && let Some(tx) = self.0.transmit(task)
        {
            let (src_addr, dst_addr) = (EthernetAddress(mac), EthernetAddress::BROADCAST);
            let header = EthernetRepr { src_addr, dst_addr, ethertype: EthernetProtocol::Arp };
            let request = ArpRepr::EthernetIpv4 {
                operation: ArpOperation::Request,
                source_hardware_addr: src_addr,
                source_protocol_addr: own,
                target_hardware_addr: dst_addr,
                target_protocol_addr: router,
            };
            tx.consume(header.buffer_len() + request.buffer_len(), |frame| {
                let mut frame = EthernetFrame::new_unchecked(frame);
                header.emit(&mut frame);
                request.emit(&mut ArpPacket::new_unchecked(frame.payload_mut()));
            });
        }
    }
}

impl Driver for Wifi {
    type RxToken<'a> = <NetDriver<'static> as Driver>::RxToken<'a>;
    type TxToken<'a> = <NetDriver<'static> as Driver>::TxToken<'a>;

    fn receive(
        &mut self,
        task: &mut Context<'_>,
    ) -> Option<(Self::RxToken<'_>, Self::TxToken<'_>)> {
        self.ask_for_router(task);
        self.0.receive(task).inspect(|_| HAS_RECEIVED.store(true, Relaxed))
    }

    fn transmit(&mut self, task: &mut Context<'_>) -> Option<Self::TxToken<'_>> {
        self.0.transmit(task)
    }

    fn link_state(&mut self, task: &mut Context<'_>) -> LinkState {
        self.0.link_state(task)
    }

    fn capabilities(&self) -> Capabilities {
        self.0.capabilities()
    }

    fn hardware_address(&self) -> HardwareAddress {
        self.0.hardware_address()
    }
}
