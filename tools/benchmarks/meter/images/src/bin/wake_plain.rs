//! A sensor's wake with PLAIN.
#![no_std]
#![no_main]

mod sensor;

use board::interface::{PASSWORD, USER};
use kafka_sensor::sasl::Plain;

board::entry!(|_| sensor::wake(|| Plain { username: USER, password: PASSWORD }));
