//! The settings and the memory of the device.

use crate::clock::{HOUR, MINUTE};
use crate::dice::Dice;
use crate::feature::{Feature, Features};
use crate::world::broker::{Broker, bootstrap_list};
use crate::world::topic::Topic;
use std::fmt;
use std::time::Duration;

pub const USER: &str = "sensor";
pub const GROUP: &str = "devices";

/// The most members that join the device's group with [`Feature::SecondMember`]. A rebalance that waits can keep all of them.
pub const OTHER_MEMBERS: usize = 3;

/// The parameters of `Memory`: bytes, `PARTITIONS` and `FOLLOWED`.
pub const MEMORIES: [(usize, usize, usize); 6] = [
    (4_096, 8, 8),
    (4_096, 8, 40),
    (8_192, 8, 100),
    (16_384, 16, 40),
    (32_768, 8, 400),
    (131_072, 64, 400),
];

/// The sizes of a word and of a page of the flash, without and with [`Feature::Geometry`].
pub const GEOMETRIES: [(usize, usize); 2] = [(4, 4_096), (8, 1_024)];

/// The room in a request for all but names, secrets and values.
const REQUEST_OVERHEAD: usize = 250;

/// The room for the client id, the user name, the group id and the member id.
const SETTINGS_OVERHEAD: usize = 70;

pub struct Firmware {
    pub bootstrap: String,
    /// The password or token.
    pub secret: String,
    /// An index into [`MEMORIES`].
    pub memory: usize,
    pub connections: usize,
    pub linger: Duration,
    pub max_poll_interval: Duration,
    /// The reading of the device's counter when the client starts.
    pub uptime: Duration,
    /// The most bytes that the transport moves in one call.
    pub chunk: usize,
    pub flash_size: usize,
    pub page_size: usize,
    /// The size of the largest value that the program sends.
    pub max_value: usize,
    /// The size of the largest value that other producers send.
    pub max_foreign_value: usize,
}

impl Firmware {
    pub fn draw(seed: u64, features: Features, brokers: &[Broker], topics: &[Topic]) -> Self {
        use Feature::*;
        let mut dice = Dice::new(seed, "firmware");
        let mut size = |feature, range, otherwise| {
            Some(dice.size(range)).filter(|_| features.has(feature)).unwrap_or(otherwise)
        };
        let connections = size(Connections, 2..=3, 1);
        let secret_len = size(LongSecret, 100..=if features.has(Token) { 2_048 } else { 500 }, 8);
        let max_value = size(LargeRecords, 100..=900, 30).max(size(Oversized, 320..=400, 0));
        // Few records fill the store, which saves real time.
        let max_value = if features.has(FullStore) { max_value.max(150) } else { max_value };
        let max_foreign_value = size(LongRecords, 1_000..=10_000, max_value);
        let linger = Duration::from_millis(size(Linger, 10..=30_000, 5) as u64);
        let smallest = size(LargeMemory, 2..=MEMORIES.len() - 1, 0);
        let overflow = dice.pick(&[1 << 31, 1 << 32]) - dice.size(1..=100_000) as u64;

        let bootstrap = bootstrap_list(seed, features, brokers);
        let names: usize = topics.iter().map(|topic| topic.name.len()).sum();
        let consumed: usize =
            topics.iter().filter(|topic| topic.is_consumed).map(|topic| topic.max_partitions).sum();
        let settings =
            SETTINGS_OVERHEAD + bootstrap.len() + if features.has(Token) { 0 } else { secret_len };
        let assignment = if features.has(Group) { 30 * topics.len() + 8 * consumed } else { 0 };
        // The leader of a classic group sends the id and the topics of each member.
        let members = if features.has(SecondMember) { OTHER_MEMBERS } else { 0 };
        let assignment = assignment + members * (70 + 10 * topics.len() + names);
        let request = REQUEST_OVERHEAD + secret_len.max(names + max_value.max(assignment));
        let fits = |index: &usize| {
            let (bytes, _, followed) = MEMORIES[*index];
            // A stored record may have a quarter of the memory that the requests, the strings and the consumer leave.
            let records =
                (bytes * 11 / 16).saturating_sub(settings) / if consumed > 0 { 2 } else { 1 };
            consumed <= followed
                && (!features.has(Store) || max_value + 30 <= records / 4)
                && settings <= bytes / 8 * 3
                && names <= (bytes / 16).saturating_sub(settings).max(bytes / 32)
                && request <= bytes / 4 / connections
        };
        let chunk = dice.pick(&[61, 536, 1_460, 1_460, 4_096]);
        let page_size = GEOMETRIES[usize::from(features.has(Geometry))].1;
        let scale = dice.size(8..=24);
        let is_small = features.any(&[SmallFlash, DropOldest]);
        // A store needs four pages.
        let own = if is_small { (scale * 512 + 2_048).max(4 * page_size) } else { scale * 4_096 };
        // Each consumed partition has a value with the name of its topic.
        let offsets: usize = topics
            .iter()
            .filter(|topic| topic.is_consumed)
            .map(|topic| topic.max_partitions * (200 + 2 * topic.name.len()))
            .sum();
        Self {
            memory: (smallest..MEMORIES.len()).find(fits).expect("the largest memory fits"),
            bootstrap,
            connections,
            linger,
            max_poll_interval: max_poll_interval(features),
            uptime: Duration::from_millis(if features.has(Uptime) { overflow } else { 0 }),
            chunk,
            flash_size: (own + offsets).next_multiple_of(page_size),
            page_size,
            secret: dice.pad(String::new(), secret_len),
            max_value,
            max_foreign_value,
        }
    }
}

/// Returns the default, or a time that exceeds the deadlines, so that a rebalance which waits for a poll fails the seed.
fn max_poll_interval(features: Features) -> Duration {
    use Feature::*;
    // The client also waits that long for a JoinGroup response that is lost.
    let loses_responses = features.any(&[Faults, Crashes, Outages, Nat, Doubts, FullStore]);
    if features.has(PollPauses) && !loses_responses { HOUR / 2 } else { 5 * MINUTE }
}

impl fmt::Display for Firmware {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { bootstrap, connections, linger, chunk, .. } = self;
        let (bytes, partitions, followed) = MEMORIES[self.memory];
        write!(
            f,
            "Memory<{bytes}, {partitions}, {followed}>, {connections} connections, linger {linger:?}, "
        )?;
        write!(f, "flash of {} B in pages of {} B, ", self.flash_size, self.page_size)?;
        write!(f, "chunks of {chunk} B, secret of {} B, bootstrap {bootstrap:?}", self.secret.len())
    }
}
