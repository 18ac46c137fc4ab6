//! Makes each call of a connection with a socket, arguments and errors that the compiler cannot predict.
#![allow(dead_code, reason = "each image uses a part")]

use crate::guide::{Result, Socket, connected, handle, program, topic};
use core::hint::black_box;
use kafka_codec::Connection;
use kafka_codec::record::{
    Page, PartitionReader, PartitionWriter, Record, TransactionSlot, ValueSum,
};
use kafka_codec::session::io::Fetching;

pub(crate) fn record() -> Record<'static> {
    Record { timestamp: black_box(0), value: Some(size::input()), ..Record::default() }
}

pub(crate) fn produce() -> Result<i64> {
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = Connection::new(Socket, "boiler-7", &mut incoming, &mut outgoing);
    kafka.produce(topic(), 0, [record()])
}

pub(crate) fn deliver() {
    connected(|kafka| {
        let mut buffer = [0; 256];
        let mut writer = PartitionWriter::new(topic(), 0, &mut buffer);
        writer.push(record())?;
        kafka.deliver(black_box(&mut writer))
    });
}

pub(crate) fn fetch() {
    connected(|kafka| {
        let (reader, mut buffer) = (&mut PartitionReader::new(0), [0; 256]);
        read(kafka.fetch(topic(), 0, black_box(reader), &mut buffer))
    });
}

#[cfg(feature = "unpack")]
pub(crate) fn fetch_compressed() {
    connected(|kafka| {
        let (reader, mut buffer, mut window) = (&mut PartitionReader::new(0), [0; 256], [0; 512]);
        let unpacker = &mut kafka_codec::record::Unpacker::new(&mut window);
        read(kafka.fetch(topic(), 0, black_box(reader), &mut buffer).with_unpacker(unpacker))
    });
}

/// Finds the leader, produces, and fetches.
pub(crate) fn consume() {
    connected(|kafka| {
        black_box(kafka.find_leader(topic(), 0)?);
        black_box(kafka.produce(topic(), 0, [record()])?);
        let (mut buffer, mut aborted) = ([0; 256], [TransactionSlot::EMPTY; 128]);
        let reader = &mut PartitionReader::new(0);
        read(
            kafka.fetch(topic(), 0, black_box(reader), &mut buffer).with_transactions(&mut aborted),
        )
    });
}

// As a call, this would copy its large argument, which a program's own loop does not.
#[inline(always)]
fn read(mut records: Fetching<'_, '_, '_, Socket>) -> Result<()> {
    while let Some(record) = records.next()? {
        handle(record)?;
    }
    Ok(())
}

pub(crate) fn produce_large() {
    let read = |position, chunk: &mut [u8]| -> Result<usize> {
        handle((position, &mut *chunk))?;
        Ok(if black_box(true) { chunk.len() } else { 0 })
    };
    connected(|kafka| {
        let (mut chunk, mut sum) = ([0; 32], ValueSum::default());
        while let len @ 1.. = read(sum.len as usize, &mut chunk)? {
            sum.update(chunk.get(..len).unwrap_or(&chunk));
        }
        let record = Record { timestamp: black_box(0), ..Record::default() };
        let (mut large, mut position) = (kafka.produce_large(topic(), 0, record, sum)?, 0);
        while let len @ 1.. = read(position, &mut chunk)? {
            large.write_all(chunk.get(..len).unwrap_or(&chunk))?;
            position += len;
        }
        large.finish()
    });
}

pub(crate) fn download() {
    connected(|kafka| {
        let (reader, mut page) = (&mut PartitionReader::new(0), [0; 256]);
        let mut pages = kafka.download(topic(), 0, black_box(reader), &mut page);
        while let Some(page) = pages.next()? {
            match page {
                Page::Bytes { at, bytes, .. } => program(at, bytes)?,
                Page::Verified { len, .. } => {
                    pages.finish();
                    return Ok(Some(len));
                }
                _ => {}
            }
        }
        Ok(None)
    });
}
