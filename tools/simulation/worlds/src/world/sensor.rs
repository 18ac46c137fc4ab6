//! The settings and the flash of a device with `kafka-sensor`.

use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::oracle::ledger::Route;
use crate::world::World;
use crate::world::broker::{Broker, bootstrap_list};
use crate::world::commands::Subscription;
use crate::world::firmware::Firmware;
use crate::world::topic::Topic;
use std::fmt;
use std::time::Duration;

/// The sizes of a word and of a page.
pub const GEOMETRIES: [(usize, usize); 6] =
    [(4, 4_096), (1, 256), (2, 128), (8, 2_048), (16, 512), (32, 128)];

/// The default of `Config::max_search_bytes`.
const DEFAULT_SEARCH: usize = 64 * 1_024;

/// The room in the buffer for all but names, secrets and values.
const BUFFER_OVERHEAD: usize = 250;

const HOUR_MS: i64 = 3_600_000;
const START_OF_2000: i64 = 946_684_800_000;

pub struct Setup {
    pub key: String,
    pub partition: Option<usize>,
    /// The bootstrap lists between which updates switch.
    pub bootstraps: [String; 2],
    /// An index into [`GEOMETRIES`].
    pub geometry: usize,
    pub pages: usize,
    pub buffer: usize,
    pub max_search_bytes: usize,
    /// The time by which a short wake exceeds a visit to one broker.
    pub wake_margin: Duration,
    pub wrong_clock: Option<WrongClock>,
    /// The topics' `message.timestamp.before.max.ms`.
    pub max_age_ms: Option<i64>,
}

/// The way in which the time of day is wrong.
#[derive(Clone, Copy, Debug)]
pub enum WrongClock {
    /// It is ahead by these milliseconds, like a clock on local time.
    Ahead(i64),
    /// It counts from this Unix time at each start, like a clock that was never set.
    Unset(i64),
}

impl WrongClock {
    fn draw(seed: u64, features: Features) -> Option<Self> {
        let mut dice = Dice::new(seed, "clock");
        let (hours, start) = (dice.size(2..=14) as i64, dice.pick(&[0, START_OF_2000]));
        let ahead = features.has(Feature::ClockAhead).then_some(Self::Ahead(hours * HOUR_MS));
        ahead.or(features.has(Feature::UnsetClock).then_some(Self::Unset(start)))
    }
}

impl Setup {
    pub fn draw(
        seed: u64,
        features: Features,
        brokers: &[Broker],
        topics: &[Topic],
        firmware: &Firmware,
    ) -> Self {
        use Feature::*;
        let mut dice = Dice::new(seed, "sensor");
        let key_len = dice.size(2..=16);
        let fewest = topics.iter().map(|topic| topic.min_partitions).min().unwrap_or(1);
        let partition = Some(dice.below(fewest)).filter(|_| features.has(FixedPartition));
        let geometry = dice.below(GEOMETRIES.len()) * usize::from(features.has(Geometry));
        let (page, budget) = (GEOMETRIES[geometry].1, dice.size(1..=3_000) - 1);
        let (small, large) = (dice.size(1..=2_000), dice.size(8_000..=32_000));
        let size = if features.has(SmallFlash) { small } else { large };
        let name = topics.iter().map(|topic| topic.name.len()).max().unwrap_or(0);
        let longest = firmware.max_value.max(firmware.secret.len());
        // `Sensor::open_with` states the buffer that Redpanda's SCRAM needs.
        let least_buffer = if features.has(Redpanda) && features.has(Scram) { 640 } else { 512 };
        Self {
            key: dice.pad(String::new(), key_len),
            partition,
            bootstraps: [firmware.bootstrap.clone(), bootstrap_list(!seed, features, brokers)],
            geometry,
            pages: (size + 2 * firmware.max_value) / page + (3_072 / page).max(4),
            buffer: (BUFFER_OVERHEAD + name + longest).max(least_buffer),
            wake_margin: Duration::from_millis(dice.below(40_000) as u64),
            wrong_clock: WrongClock::draw(seed, features),
            max_age_ms: features
                .has(AgeLimit)
                .then(|| Dice::new(seed, "age").size(1..=200) as i64 * HOUR_MS),
            max_search_bytes: match (features.has(SmallSearch), features.has(OtherProducers)) {
                (true, _) => budget,
                (false, true) => 16 * DEFAULT_SEARCH,
                (false, false) => DEFAULT_SEARCH,
            },
        }
    }

    pub fn route(&self) -> Route {
        match self.partition {
            Some(partition) => Route::Pinned(self.key.clone(), partition),
            None => Route::Key(self.key.clone()),
        }
    }

    /// Returns an upper bound for the bytes of a search, a batch and a response with commands.
    pub fn max_transfer(&self, world: &World) -> usize {
        let others = if world.has(Feature::OtherProducers) { 2 * DEFAULT_SEARCH } else { 0 };
        let commands = world.commands.as_ref().map_or(0, Subscription::max_response);
        2 * self.flash_size() + others.min(self.max_search_bytes) + commands
    }

    pub fn flash_size(&self) -> usize {
        self.pages * GEOMETRIES[self.geometry].1
    }
}

impl fmt::Display for Setup {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { pages, buffer, max_search_bytes, bootstraps, .. } = self;
        let (word, page) = GEOMETRIES[self.geometry];
        write!(f, "{:?}, {pages} pages of {page} B, words of {word} B, ", self.route())?;
        write!(
            f,
            "buffer of {buffer} B, search of {max_search_bytes} B, bootstrap {bootstraps:?}"
        )?;
        self.wrong_clock.iter().try_for_each(|clock| write!(f, ", clock {clock:?}"))?;
        self.max_age_ms.iter().try_for_each(|age| write!(f, ", timestamps up to {age} ms old"))
    }
}
