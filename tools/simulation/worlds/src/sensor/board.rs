//! The flash of a sensor, and its faults.

use crate::chip::{Fault, Tear};
use crate::dice::Dice;
use crate::feature::Feature;
use crate::flash::Blocking;
use crate::world::World;
use crate::world::sensor::Setup;

/// The most operations that a glitch spoils. After a power cut, the model lets nearly `usize::MAX` fail.
const MAX_GLITCH: usize = 300;

/// The number of bytes before a value in which a bit can flip, which reaches the header of its frame.
const HEADER_REACH: usize = 8;

pub struct Board<const W: usize, const P: usize> {
    flash: Blocking<W, P>,
    dice: Dice,
}

impl<const W: usize, const P: usize> Board<W, P> {
    pub fn new(world: &World, setup: &Setup) -> Self {
        let erased = if world.has(Feature::ErasesToZero) { 0 } else { 0xff };
        let flash = Blocking::blank(setup.pages, erased);
        flash.model.chip().random.seed(world.seed);
        Self { flash, dice: Dice::new(world.seed, "board") }
    }

    pub fn flash(&self) -> Blocking<W, P> {
        self.flash.clone()
    }

    /// Returns another chip with the same contents, and without faults.
    pub fn copy(&self) -> Blocking<W, P> {
        let model = self.flash.model.fork();
        model.chip().fault = None;
        model.chip().failing = 0;
        Blocking { model, erased: self.flash.erased }
    }

    pub fn power_on(&self) {
        self.flash.model.chip().failing = 0;
    }

    /// Returns `true` if the power has failed during a write or an erase.
    pub fn is_torn(&self) -> bool {
        self.flash.model.chip().failing > MAX_GLITCH
    }

    /// Returns [`is_torn`](Self::is_torn) as a function that borrows nothing.
    pub fn tear_detector(&self) -> Box<dyn Fn() -> bool> {
        let model = self.flash.model.clone();
        Box::new(move || model.chip().failing > MAX_GLITCH)
    }

    pub fn plan_tear(&mut self, after: usize) {
        let tear = self.dice.pick(&[Tear::Partial, Tear::Undefined, Tear::Unreadable]);
        self.flash.model.chip().fault = Some((Fault::Cut(tear), after));
    }

    pub fn plan_glitch(&mut self, after: usize) {
        let count = self.dice.size(1..=MAX_GLITCH);
        self.flash.model.chip().fault = Some((Fault::Glitch(count), after));
    }

    /// Ends the faults, and drops those that are planned.
    pub fn calm(&self) {
        self.flash.model.chip().fault = None;
        self.power_on();
    }

    /// Flips a bit in or right before a value. Returns `false` if the flash does not have it in one piece.
    pub fn damage(&mut self, value: &[u8]) -> bool {
        let stored: Vec<_> =
            value.iter().take(P / 2).map(|byte| byte ^ !self.flash.erased).collect();
        let bytes = &mut self.flash.model.chip().bytes;
        let found = bytes.windows(stored.len()).rposition(|window| window == stored);
        let Some(start) = found else { return false };
        let at = start.saturating_sub(HEADER_REACH) + self.dice.below(HEADER_REACH + stored.len());
        bytes[at] ^= 1 << self.dice.below(8);
        true
    }
}
