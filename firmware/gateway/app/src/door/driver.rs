//! The wrapper of the driver, which takes SYNs out of the frames for the stack, and puts them back when their turn comes.

use super::Door;
use super::segment::{Frame, Segment};
use super::state::Admission;
use core::task::Context;
use embassy_net::driver::{Capabilities, Driver, HardwareAddress, LinkState, RxToken};

/// A driver whose SYNs wait at a [`Door`].
pub struct Guarded<'d, D, const N: usize> {
    driver: D,
    door: &'d Door<N>,
}

/// A frame for the stack.
pub enum Received<'d, R, const N: usize> {
    New(R, &'d Door<N>),
    Due(&'d Door<N>),
}

impl<'d, D, const N: usize> Guarded<'d, D, N> {
    pub(super) const fn new(driver: D, door: &'d Door<N>) -> Self {
        Self { driver, door }
    }
}

impl<'d, D: Driver, const N: usize> Driver for Guarded<'d, D, N> {
    type RxToken<'a>
        = Received<'d, D::RxToken<'a>, N>
    where
        Self: 'a;
    type TxToken<'a>
        = D::TxToken<'a>
    where
        Self: 'a;

    fn receive(&mut self, task: &mut Context<'_>) -> Option<(Self::RxToken<'_>, D::TxToken<'_>)> {
        if self.door.state.borrow().is_frame_due() {
            return self.driver.transmit(task).map(|tx| (Received::Due(self.door), tx));
        }
        self.driver.receive(task).map(|(rx, tx)| (Received::New(rx, self.door), tx))
    }

    fn transmit(&mut self, task: &mut Context<'_>) -> Option<D::TxToken<'_>> {
        self.driver.transmit(task)
    }

    fn link_state(&mut self, task: &mut Context<'_>) -> LinkState {
        self.driver.link_state(task)
    }

    fn capabilities(&self) -> Capabilities {
        self.driver.capabilities()
    }

    fn hardware_address(&self) -> HardwareAddress {
        self.driver.hardware_address()
    }
}

impl<R: RxToken, const N: usize> RxToken for Received<'_, R, N> {
    fn consume<T, F: FnOnce(&mut [u8]) -> T>(self, process: F) -> T {
        match self {
            Self::New(rx, door) => rx.consume(|frame| match &mut door.intercept(frame) {
                Fate::Passed => process(frame),
                // The stack ignores an empty frame.
                Fate::Taken => process(&mut []),
                Fate::Replaced(other) => process(other),
            }),
            Self::Due(door) => {
                let mut frame = door.state.borrow_mut().next_frame();
                process(frame.as_mut().map_or(&mut [], |frame| frame))
            }
        }
    }
}

/// The things that can happen to a frame on its way to the stack.
enum Fate {
    Passed,
    Taken,
    Replaced(Frame),
}

impl<const N: usize> Door<N> {
    fn intercept(&self, frame: &[u8]) -> Fate {
        self.state.borrow_mut().handle_frame(frame);
        let segment = Segment::parse(frame).filter(|it| self.ports.contains(&it.client().port));
        let Some(segment) = segment else { return Fate::Passed };
        if !segment.is_syn() {
            self.state.borrow_mut().handle_segment(segment.client(), segment.is_reset());
            return Fate::Passed;
        }
        match segment.to_syn() {
            Some(syn) if self.update(|state| state.handle_syn(syn)) == Admission::Conflict => {
                Fate::Replaced(syn.challenge())
            }
            _ => Fate::Taken,
        }
    }
}
