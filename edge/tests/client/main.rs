//! The tests of the client on `kafka-sim`, and of its stores. They are one program, so that generic code is compiled only
//! once.

#[path = "../support/chip.rs"]
mod chip;
#[path = "../support/device.rs"]
mod device;
#[path = "../support/disk.rs"]
mod disk;
#[path = "../support/seeds.rs"]
mod seeds;
#[path = "../support/woken.rs"]
mod woken;

mod backlog;
mod batches;
mod cluster;
#[cfg(feature = "std")]
mod compression;
mod connections;
#[cfg(feature = "std")]
mod delivery;
#[cfg(feature = "std")]
mod embassy_net;
mod flash;
#[cfg(feature = "std")]
mod follow;
mod foreign;
#[cfg(feature = "std")]
mod layers;
mod login;
mod offline;
mod progress;
mod run;
#[cfg(feature = "std")]
mod selection;
mod status;
mod steps;
#[cfg(feature = "std")]
mod stores;
#[cfg(feature = "std")]
mod subscribe;
mod subscriptions;
mod traffic;
mod waiting;
mod wake;

// `disk` imports these from its parent, because the unit tests include it too and cannot name `kafka_edge`.
use kafka_edge::{Store, StoreError};
