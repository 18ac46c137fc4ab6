//! The clients that can run in a world.

use crate::clock;
use crate::failure::{self, Verdict};
use crate::feature::{Feature, Features};
use crate::world::World;
use std::time::Duration;

#[derive(Clone, Copy, PartialEq)]
pub enum Client {
    Edge,
    Sensor,
}

impl Client {
    /// Returns the features that the client's worlds can have.
    pub fn features(self) -> Features {
        use Feature::*;
        let foreign: Features = match self {
            Self::Edge => {
                let later = Features::all().iter().skip_while(|feature| *feature != Flush);
                Features::from_iter(later).without(Features::from_iter([
                    DropOldest,
                    OwnTimestamps,
                    Backdated,
                    FutureTimestamps,
                    Geometry,
                    SmallFlash,
                    TornFlash,
                    Damage,
                    Doubts,
                    Compaction,
                    Retention,
                    FullStore,
                    MissingKeys,
                    InvalidIds,
                    UnsetClock,
                    BusyChip,
                    Seeks,
                    Assigns,
                    ChosenStarts,
                    PollPauses,
                    SecondMember,
                    DeviceId,
                    ReplacedLeaders,
                ]))
            }
            // The features that need one of these are never drawn either.
            Self::Sensor => Features::from_iter([
                Topics,
                Runner,
                LargeMemory,
                Store,
                Linger,
                Lz4,
                Consumer,
                Keys,
                InvalidNames,
                TlsScheme,
                FullStore,
                MissingKeys,
                DeviceId,
            ]),
        };
        Features::all().without(foreign).possible(self.given())
    }

    /// Returns the features that the client has in each world, and that are therefore not drawn.
    pub fn given(self) -> Features {
        Features::from_iter((self == Self::Sensor).then_some(Feature::Store))
    }
}

/// Runs a world, and returns its first failure.
pub fn run(world: &World) -> Verdict {
    clock::set(Duration::ZERO);
    clock::take_alarm();
    let play = || match &world.sensor {
        Some(setup) => crate::sensor::play(world, setup),
        None => crate::run::play(world),
    };
    failure::catch(play).map_err(|mut failure| {
        failure.detail = format!("at {:.3}: {}", clock::now().as_secs_f64(), failure.detail);
        failure
    })
}
