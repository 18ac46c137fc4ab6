//! A connection's `produce_large`, with the content of the flash as the value.
#![no_std]
#![no_main]

use board::interface::{FIRST_TIMESTAMP, LARGE_VALUE, TOPIC};
use board::{Error, Flash};
use embedded_io::ErrorKind;
use embedded_storage::nor_flash::ReadNorFlash;
use kafka_codec::record::{Record, ValueSum};

board::entry!(|_| board::count_connected(|kafka| {
    let mut sum = ValueSum::default();
    read_value(|chunk| {
        sum.update(chunk);
        Ok(())
    })?;
    let record = Record { timestamp: FIRST_TIMESTAMP, ..Record::default() };
    let mut large = kafka.produce_large(TOPIC, 0, record, sum)?;
    read_value(|chunk| large.write_all(chunk))?;
    large.finish().map(drop)
}));

/// Passes the value to `each` in chunks.
fn read_value(mut each: impl FnMut(&[u8]) -> Result<(), Error>) -> Result<(), Error> {
    let mut chunk = [0; 32];
    for address in (0..LARGE_VALUE).step_by(chunk.len()) {
        Flash.read(address as u32, &mut chunk).map_err(|_| Error::Io(ErrorKind::Other))?;
        each(&chunk)?;
    }
    Ok(())
}
