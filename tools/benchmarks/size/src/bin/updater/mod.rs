//! Downloads a firmware image into flash, as docs/codec.md does.

use crate::wire::Wire;
use core::convert::Infallible;
use core::hint::black_box;
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::record::{PartitionReader, RecordEvent};
use kafka_codec::{BatchFault, Connection, ErrorKind, Pinned, compose, session::io};
use size as _;

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;

#[expect(dead_code, reason = "only `black_box` reads the causes")]
enum Error {
    Kafka(io::Error<Infallible>),
    Flash(u8),
}

impl From<io::Error<Infallible>> for Error {
    fn from(error: io::Error<Infallible>) -> Self {
        Self::Kafka(error)
    }
}

/// Connects, calls `login`, and downloads.
pub(crate) fn run(login: impl FnOnce(&mut Connection<'_, Wire>) -> io::Result<(), Infallible>) {
    let (mut incoming, mut outgoing) = ([0; 256], [0; 256]);
    let mut kafka = Connection::new(Wire, "updater", &mut incoming, &mut outgoing);
    if black_box(login(&mut kafka)).is_ok() {
        _ = black_box(download(&mut kafka, black_box("images"), black_box(&mut 0)));
    }
}

fn program(address: usize, bytes: &[u8]) -> Result<(), Error> {
    black_box((address, bytes));
    black_box(Ok(())).map_err(Error::Flash)
}

fn download(
    kafka: &mut Connection<'_, Wire>,
    topic: &str,
    offset: &mut i64,
) -> Result<Option<usize>, Error> {
    let (mut reader, mut page) = (PartitionReader::new(*offset), [0; 256]);
    loop {
        let partitions =
            [compose!(FetchPartition { fetch_offset: *offset, partition_max_bytes: 1 })];
        let topics = [compose!(FetchTopic { topic, partitions })];
        let isolation_level = IsolationLevel::READ_COMMITTED;
        kafka.session_mut().give_up();
        let sent = kafka.send_pinned(FETCH, compose!(FetchRequest { isolation_level, topics }))?;

        let (mut chunks, mut len, mut verified, mut fault) =
            (reader.chunks(&mut page), None, None, None);
        let walked = kafka.try_walk(sent, |event| {
            while let Some(part) = chunks
                .next(event)
                .inspect_err(|error| fault = Some(error.kind))
                .map_err(io::Error::from)?
            {
                match part {
                    RecordEvent::Record(_) => (len, verified) = (None, None),
                    RecordEvent::Value(Some(chunk)) if !chunk.bytes.is_empty() => {
                        let address = len.unwrap_or(0);
                        program(address, chunk.bytes)?;
                        len = Some(address + chunk.bytes.len());
                    }
                    RecordEvent::BatchEnd(_) => verified = len,
                    _ => {}
                }
            }
            Ok::<_, Error>(())
        });
        if !matches!(fault, Some(ErrorKind::Batch(BatchFault::Transactions))) {
            walked?;
            *offset = reader.next_offset();
            return Ok(verified);
        }
    }
}
