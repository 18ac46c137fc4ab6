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
mod compat;
mod compression;
mod connections;
mod consume;
mod delivery;
#[cfg(feature = "std")]
mod embassy_net;
mod flash;
mod foreign;
mod items;
#[cfg(feature = "std")]
mod layers;
mod login;
mod offline;
mod progress;
mod run;
mod selection;
mod status;
mod steps;
#[cfg(feature = "std")]
mod stores;
mod subscribe;
mod subscriptions;
mod traffic;
mod waiting;
mod wake;

// `disk` imports these from its parent, because the unit tests include it too and cannot name `kafka_edge`.
use kafka_edge::{Store, StoreError};
