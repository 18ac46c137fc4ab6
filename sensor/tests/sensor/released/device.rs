//! The flash and the modem of the device. They have no faults, so that they also build against each release.

use embedded_io::{Read, Write};
use embedded_storage::nor_flash::{ErrorType, NorFlash, NorFlashErrorKind, ReadNorFlash};
use kafka_sensor::{Config, Modem, Sensor, Time};
use kafka_sim::{Cluster, Stream};
use std::io;
use std::time::Duration;

/// Pages of 256 bytes, so that the state's rings have three each.
pub(super) type SmallPages = Flash<1, 256, 20, 0xff>;
/// Pages of 1 KiB, so that each of the state's rings is one page.
pub(super) type LargePages = Flash<4, 1024, 7, 0xff>;
/// The widest words, on a chip that erases to zero.
pub(super) type ErasesToZero = Flash<32, 512, 14, 0>;

/// A chip that can be saved as an image. The store takes all of it.
pub(super) trait Chip: NorFlash + Sized {
    /// Returns the name of the directory with the images of this kind of chip.
    fn name() -> String;

    fn blank() -> Self;

    fn bytes(&mut self) -> &mut [u8];

    /// Opens the store, with a buffer that takes a record larger than any of the pages.
    fn boot<'a>(&'a mut self, config: &'a Config<'a>) -> Sensor<'a, &'a mut Self, [u8; 2048]> {
        let region = 0..self.capacity() as u32;
        Sensor::open_with(config, self, region, [0; 2048]).unwrap()
    }
}

/// Flash in memory that writes words of `WORD` bytes, and erases `PAGES` pages of `PAGE` bytes to the value `ERASED`.
pub(super) struct Flash<const WORD: usize, const PAGE: usize, const PAGES: usize, const ERASED: u8>(
    Vec<u8>,
);

impl<const W: usize, const P: usize, const N: usize, const E: u8> Chip for Flash<W, P, N, E> {
    fn name() -> String {
        format!("flash-{W}-{P}-{E:02x}")
    }

    fn blank() -> Self {
        Self(vec![E; N * P])
    }

    fn bytes(&mut self) -> &mut [u8] {
        &mut self.0
    }
}

impl<const W: usize, const P: usize, const N: usize, const E: u8> ErrorType for Flash<W, P, N, E> {
    type Error = NorFlashErrorKind;
}

impl<const W: usize, const P: usize, const N: usize, const E: u8> ReadNorFlash
    for Flash<W, P, N, E>
{
    const READ_SIZE: usize = 1;

    fn read(&mut self, at: u32, bytes: &mut [u8]) -> Result<(), Self::Error> {
        bytes.copy_from_slice(&self.0[at as usize..][..bytes.len()]);
        Ok(())
    }

    fn capacity(&self) -> usize {
        self.0.len()
    }
}

impl<const W: usize, const P: usize, const N: usize, const E: u8> NorFlash for Flash<W, P, N, E> {
    const WRITE_SIZE: usize = W;
    const ERASE_SIZE: usize = P;

    fn erase(&mut self, from: u32, to: u32) -> Result<(), Self::Error> {
        let (from, to) = (from as usize, to as usize);
        assert!(from.is_multiple_of(P) && to.is_multiple_of(P), "unaligned erase");
        self.0[from..to].fill(E);
        Ok(())
    }

    fn write(&mut self, at: u32, bytes: &[u8]) -> Result<(), Self::Error> {
        let at = at as usize;
        assert!(at.is_multiple_of(W) && bytes.len().is_multiple_of(W), "unaligned write");
        let cells = &mut self.0[at..][..bytes.len()];
        assert!(cells.iter().all(|cell| *cell == E), "the write at {at} overwrites data");
        cells.copy_from_slice(bytes);
        Ok(())
    }
}

/// A modem whose clock is that of the cluster.
pub(super) struct Link<'c> {
    cluster: &'c Cluster,
    stream: Option<Stream>,
    timeout: Duration,
}

impl<'c> Link<'c> {
    pub(super) fn new(cluster: &'c Cluster) -> Self {
        Self { cluster, stream: None, timeout: Duration::ZERO }
    }
}

impl embedded_io::ErrorType for Link<'_> {
    type Error = io::Error;
}

impl Read for Link<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let stream = self.stream.as_mut().unwrap();
        stream.set_read_timeout(self.timeout);
        stream.read(buffer)
    }
}

impl Write for Link<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.stream.as_mut().unwrap().write(bytes)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

impl Modem for Link<'_> {
    fn now(&mut self) -> Time {
        let millis = self.cluster.now().as_millis() as u32;
        Time { millis, unix_millis: Some(self.cluster.timestamp()) }
    }

    fn sleep(&mut self, millis: u32) {
        self.cluster.advance(Duration::from_millis(millis.into()));
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout = Duration::from_millis(millis.into());
    }

    fn connect(&mut self, host: &str, port: u16) -> io::Result<()> {
        self.stream = Some(self.cluster.try_connect(&format!("{host}:{port}"))?);
        Ok(())
    }

    fn close(&mut self) {
        self.stream = None;
    }
}
