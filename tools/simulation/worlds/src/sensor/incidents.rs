//! The faults of the flash, the changes of the clock, the firmware updates, the clones and the restored flash of a sensor.

use crate::clock;
use crate::failure::{Verdict, ensure};
use crate::feature::Feature;
use crate::run::BOOT_TIME;
use crate::sensor::Run;
use crate::sensor::board::Board;
use crate::sensor::ending::PROBE_LEN;
use crate::sensor::login::Login;
use crate::story::incidents::Incident;
use crate::trace::trace;
use kafka_sensor::Cause;
use std::time::Duration;

/// The time that writing a dump back takes.
const RESTORE_TIME: Duration = Duration::from_secs(5);

impl<const W: usize, const P: usize> Run<'_, W, P> {
    pub(super) fn suffer(&mut self, incident: Incident) -> Verdict {
        self.meter.disturb();
        match incident {
            Incident::Produce => unreachable!("it is a cue"),
            Incident::Tear(after) => self.board.plan_tear(after),
            // The driver of an SPI chip does not notice a glitch, which is then a silence.
            Incident::Glitch(after) => match self.dice.below(4) {
                0 => return self.reset_with(Board::plan_silence),
                1 => self.board.silences = self.dice.size(1..=40),
                _ => self.board.plan_glitch(after),
            },
            Incident::Misreads(count) => self.board.misreads = count,
            Incident::FalseErrors(count) => self.board.false_errors = count,
            Incident::BusyReset => return self.reset_with(Board::stay_busy),
            Incident::Silence => unreachable!("only kafka-edge has {incident:?}"),
            Incident::Damage => self.damage(),
            Incident::ClockChange => self.set_clock(self.modem.wrong_clock.is_some())?,
            Incident::NewBootstrap => {
                self.image.bootstrap ^= 1;
                return self.restart(BOOT_TIME);
            }
            Incident::NewTopic(topic) => {
                if std::mem::replace(&mut self.image.topic, topic) != topic {
                    self.oracle.ledger.redirect(topic);
                    self.counts.allow_move(&self.oracle.ledger);
                }
                return self.restart(BOOT_TIME);
            }
            Incident::Clone => {
                self.cut_power();
                self.run_original();
                self.image.serial += 1;
                self.counts.allow_move(&self.oracle.ledger);
                return self.restart(BOOT_TIME);
            }
            Incident::Restore => {
                self.cut_power();
                // docs/clients/delivery.md#what-can-go-undetected: records that wait in a copy are written again, and new ones can
                // be lost on Redpanda, without a right clock, or if they are backdated.
                use Feature::*;
                let is_detectable = self.modem.witness.shows_create_time
                    && !self.world.features.any(&[
                        Redpanda,
                        NoClock,
                        ClockAhead,
                        UnsetClock,
                        OwnTimestamps,
                        Backdated,
                    ]);
                let is_empty = self
                    .open(self.board.copy(), false)
                    .is_ok_and(|copy| copy.status().waiting == 0);
                if is_empty && is_detectable {
                    self.run_original();
                    self.counts.excuse(&self.oracle.ledger);
                }
                return self.restart(RESTORE_TIME);
            }
        }
        self.board.plan_driver_faults();
        Ok(())
    }

    /// Opens the store on a chip that `fault` makes busy or silent.
    ///
    /// Only a write can tell such a chip from a blank one, so the status is checked after the first `send` or wake.
    fn reset_with(&mut self, fault: fn(&mut Board<W, P>)) -> Verdict {
        self.cut_power();
        self.modem.pass(BOOT_TIME);
        self.power_on();
        fault(&mut self.board);
        if !self.boot()? {
            return self.restart(BOOT_TIME);
        }
        let has_failed = if self.dice.percent(60) {
            self.store(PROBE_LEN, None)? == Err(Cause::Flash)
        } else {
            self.meter.wake();
            self.work_unaudited(clock::now() + self.wake_time())?;
            self.status().cause == Some(Cause::Flash)
        };
        // A driver waits for its chip once it writes or erases, so only another fault can spoil the whole call.
        let faults =
            [Feature::TornFlash, Feature::FlashGlitches, Feature::Misreads, Feature::FalseErrors];
        ensure!(
            !has_failed || self.world.features.any(&faults),
            "progress: a chip that was busy at the start spoils a call",
            "{:?}",
            self.status()
        );
        if has_failed { self.restart(BOOT_TIME) } else { self.audit() }
    }

    pub(super) fn set_clock(&mut self, is_right: bool) -> Verdict {
        self.sync()?;
        self.modem.wrong_clock = self.setup.wrong_clock.filter(|_| !is_right);
        if !is_right {
            self.timestamps().note_wrong_clock();
        }
        Ok(())
    }

    /// Flips a bit in or right before one of the newest records.
    fn damage(&mut self) {
        let age = self.dice.size(1..=self.status().waiting as usize + 2) - 1;
        let Some(entry) = self.oracle.ledger.entries().iter().rev().nth(age) else { return };
        let id = entry.draft.id;
        if self.board.damage(entry.draft.value.as_bytes()) {
            trace!("world", "#{id} is damaged");
            self.oracle.ledger.damage(|draft| draft.id == id);
            self.counts.note_damage();
        }
    }

    /// Lets the original of a clone use the next sequence numbers, with records that count as another producer's.
    fn run_original(&mut self) {
        let Ok(mut original) = self.open(self.board.copy(), false) else { return };
        for _ in 0..self.dice.size(1..=3) {
            _ = original.send(b"original");
        }
        let (world, is_wrong) = (self.world, self.modem.site.suffers(&[Feature::WrongPassword]));
        let (login, timeout) = (|| Login::new(world, is_wrong), self.wake_time());
        _ = match login() {
            Some(_) => {
                original.flush_with_sasl(&mut self.modem, timeout, || login().expect("it has one"))
            }
            None => original.flush(&mut self.modem, timeout),
        };
        // The cost is not the clone's.
        self.network.take_usage();
    }
}
