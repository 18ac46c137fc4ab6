//! The surroundings of the processor, which outlast a reset.

use crate::emulator::Profile;
use crate::interface::{BROKER, FLASH, TOPIC, call};
use embedded_io::{Read, Write};
use kafka_sim::{Cluster, Settings, Stream};
use std::time::Duration;

/// A flash, retained RAM and a broker.
pub(crate) struct Board {
    pub(crate) cluster: Cluster,
    pub(crate) flash: Vec<u8>,
    /// The input of the image, as the last run has left it.
    pub(crate) ram: Vec<u8>,
    pub(crate) output: Vec<u8>,
    pub(crate) profile: Profile,
    socket: Option<Stream>,
}

impl Board {
    pub(crate) fn new(input: &[u8]) -> Self {
        Self::with_users(input, Vec::new())
    }

    /// Returns a board whose broker requires SASL, unless `users` is empty.
    pub(crate) fn with_users(input: &[u8], users: Vec<(String, String)>) -> Self {
        let settings =
            Settings { brokers: 1, replicas: 1, min_in_sync: 1, users, ..Settings::default() };
        let cluster = Cluster::new(settings);
        cluster.create_topic(TOPIC, 1);
        Self {
            cluster,
            flash: vec![0xff; FLASH],
            ram: input.to_vec(),
            output: Vec::new(),
            profile: Profile::new(),
            socket: None,
        }
    }

    pub(crate) fn connect(&mut self) {
        self.socket = Some(self.cluster.connect(BROKER).expect("the broker is up"));
    }

    /// Carries out an operation of a driver, and returns its result.
    pub(crate) fn serve(&mut self, service: u32, bytes: &mut [u8], number: usize) -> usize {
        let socket = self.socket.as_mut().expect("a run begins with a connection");
        let cells = number..number + bytes.len();
        match service {
            call::OUTPUT => self.output.extend(&*bytes),
            call::CONNECT => self.connect(),
            call::SEND => return socket.write(bytes).expect("the broker reads"),
            call::RECEIVE => return socket.read(bytes).expect("the broker responds"),
            call::NOW => bytes.copy_from_slice(&self.cluster.timestamp().to_le_bytes()),
            call::SLEEP => self.cluster.advance(Duration::from_millis(number as u64)),
            call::READ_FLASH => bytes.copy_from_slice(&self.flash[cells]),
            call::WRITE_FLASH => {
                self.flash[cells].iter_mut().zip(bytes).for_each(|(cell, byte)| *cell &= *byte)
            }
            call::ERASE_FLASH => self.flash[cells].fill(0xff),
            _ => panic!("the service {service} does not exist"),
        }
        0
    }
}
