//! A sensor's wake with SCRAM-SHA-256.
#![no_std]
#![no_main]

mod sensor;

use board::interface::{PASSWORD, USER};
use core::hint::black_box;
use kafka_sensor::sasl::{Scram, Sha256};

board::entry!(|_| sensor::wake(|| Scram::<Sha256>::new(USER, PASSWORD, black_box([7; _]))));
