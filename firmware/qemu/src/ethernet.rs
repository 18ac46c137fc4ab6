//! The driver of the board's Ethernet chip, a LAN9118.

use core::ptr::{read_volatile, write_volatile};
use core::task::Context;
use embassy_net_driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use static_cell::ConstStaticCell;

const CHIP: usize = 0x4020_0000;

// Registers, by their byte offset.
const RX_DATA: usize = 0x00;
const TX_DATA: usize = 0x20;
const RX_STATUS: usize = 0x40;
const TX_CONFIG: usize = 0x70;
const RX_FIFO: usize = 0x7c;
const MAC_COMMAND: usize = 0xa4;
const MAC_DATA: usize = 0xa8;

// Registers of the MAC, which are reached through `MAC_COMMAND` and `MAC_DATA`.
const MAC_CONTROL: u32 = 1;
const MAC_ADDRESS_HIGH: u32 = 2;
const MAC_ADDRESS_LOW: u32 = 3;

/// The size of the longest frame, without its checksum.
const LONGEST: usize = 1514;

type Words = [[u8; 4]; LONGEST.div_ceil(4)];

/// The driver. Its buffers are static, as they would need much of the stack.
pub struct Ethernet(&'static mut (Received, Sent));

/// A received frame.
pub struct Received(Words);

/// A frame to send.
pub struct Sent(Words);

fn read(register: usize) -> u32 {
    // SAFETY: the board has this chip at this address.
    unsafe { read_volatile((CHIP + register) as *const u32) }
}

fn write(register: usize, value: u32) {
    // SAFETY: as above. The chip does not access memory.
    unsafe { write_volatile((CHIP + register) as *mut u32, value) }
}

fn read_mac(register: u32) -> u32 {
    write(MAC_COMMAND, 1 << 31 | 1 << 30 | register);
    while read(MAC_COMMAND) >> 31 == 1 {}
    read(MAC_DATA)
}

fn write_mac(register: u32, value: u32) {
    write(MAC_DATA, value);
    write(MAC_COMMAND, 1 << 31 | register);
    while read(MAC_COMMAND) >> 31 == 1 {}
}

impl Ethernet {
    /// Switches the transmitter and the receiver on.
    ///
    /// # Panics
    /// Panics if it is called twice.
    pub fn start() -> Self {
        static BUFFERS: ConstStaticCell<(Received, Sent)> =
            ConstStaticCell::new((Received([[0; _]; _]), Sent([[0; _]; _])));
        // The driver does not read the status of sent frames, which may therefore overflow.
        write(TX_CONFIG, 1 << 2 | 1 << 1);
        write_mac(MAC_CONTROL, 1 << 20 | 1 << 3 | 1 << 2);
        Ethernet(BUFFERS.take())
    }
}

impl Driver for Ethernet {
    type RxToken<'a> = &'a mut Received;
    type TxToken<'a> = &'a mut Sent;

    fn receive(&mut self, context: &mut Context<'_>) -> Option<(&mut Received, &mut Sent)> {
        if read(RX_FIFO) >> 16 & 0xff == 0 {
            // Looks again after a millisecond. This is simpler than an interrupt, but needs more power.
            embassy_time_driver::schedule_wake(embassy_time_driver::now() + 1, context.waker());
            return None;
        }
        let (received, sent) = &mut *self.0;
        Some((received, sent))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<&mut Sent> {
        // There is always room: QEMU sends a frame as soon as it is complete.
        Some(&mut self.0.1)
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        capabilities.max_transmission_unit = LONGEST;
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        let [a, b, c, d] = read_mac(MAC_ADDRESS_LOW).to_le_bytes();
        let [e, f, ..] = read_mac(MAC_ADDRESS_HIGH).to_le_bytes();
        HardwareAddress::Ethernet([a, b, c, d, e, f])
    }
}

impl RxToken for &mut Received {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, process: F) -> R {
        // This includes the checksum of 4 bytes. The chip drops frames that are too long.
        let size = (read(RX_STATUS) >> 16 & 0x3fff) as usize;
        for index in 0..size.div_ceil(4) {
            let word = read(RX_DATA).to_le_bytes();
            if let Some(place) = self.0.get_mut(index) {
                *place = word;
            }
        }
        process(&mut self.0.as_flattened_mut()[..size - 4])
    }
}

impl TxToken for &mut Sent {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, size: usize, fill: F) -> R {
        let result = fill(&mut self.0.as_flattened_mut()[..size]);
        // The frame is a single piece, the first and the last one.
        write(TX_DATA, 1 << 13 | 1 << 12 | size as u32);
        write(TX_DATA, size as u32);
        for word in &self.0[..size.div_ceil(4)] {
            write(TX_DATA, u32::from_le_bytes(*word));
        }
        result
    }
}
