//! Tests of the public API, on `kafka-sim` and on the model of flash that tests `kafka-edge`.

mod rig;

mod batches;
mod busy_chip;
mod changes;
mod clocks;
mod commands;
mod compression;
mod cost;
mod doubt;
mod embassy_net;
mod examples;
mod flash_faults;
mod format;
mod futures;
mod layers;
mod leaders;
mod lying_flash;
mod mixed_faults;
mod network;
mod quotas;
mod records;
mod refusals;
mod released;
mod reset;
mod restores;
mod scram;
mod silent_chip;
mod transactions;
mod worn_page;
