//! The driver of a node.

use super::{CLOUD, Network, mac};
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken, TxToken};
use std::cell::RefCell;
use std::task::Context;

#[derive(Clone, Copy)]
pub struct Interface {
    pub network: &'static RefCell<Network>,
    pub node: u8,
}

pub struct Frame(Vec<u8>);

impl Driver for Interface {
    type RxToken<'a> = Frame;
    type TxToken<'a> = Self;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Frame, Self)> {
        let mut network = self.network.borrow_mut();
        let node = network.nodes.get_mut(&self.node)?;
        node.waker = Some(task.waker().clone());
        Some((Frame(node.inbox.pop_front()?), *self))
    }

    fn transmit(&mut self, _: &mut Context<'_>) -> Option<Self> {
        Some(*self)
    }

    fn link_state(&mut self, _: &mut Context<'_>) -> LinkState {
        LinkState::Up
    }

    fn capabilities(&self) -> Capabilities {
        let mut capabilities = Capabilities::default();
        // smoltcp counts the header of Ethernet.
        capabilities.max_transmission_unit = if self.node == CLOUD { 1_500 } else { 1_514 };
        capabilities
    }

    fn hardware_address(&self) -> HardwareAddress {
        match self.node {
            CLOUD => HardwareAddress::Ip,
            node => HardwareAddress::Ethernet(mac(node)),
        }
    }
}

impl RxToken for Frame {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(mut self, read: F) -> R {
        read(&mut self.0)
    }
}

impl TxToken for Interface {
    fn consume<R, F: FnOnce(&mut [u8]) -> R>(self, len: usize, write: F) -> R {
        let mut frame = vec![0; len];
        let result = write(&mut frame);
        self.network.borrow_mut().sent.push((self.node, frame));
        result
    }
}
