// The guide's `download` in 0.1.4, unchanged. It shows what programs with `try_walk` cost today.

use embedded_io::{Read, Write};
use kafka_codec::api::{constants::IsolationLevel, fetch::*};
use kafka_codec::record::{PartitionReader, RecordEvent};
use kafka_codec::{BatchFault, Connection, ErrorKind, Pinned, compose, session::io::Error};

const FETCH: Pinned<FetchRequest<'_>, 6> = Pinned::NEWEST;

/// Fetches one batch of partition 0, and advances `offset`. Returns the length of the image in flash, if it is verified.
/// `program` erases as needed, and writes a page at an address. Each record overwrites the previous one, from address 0.
pub fn download<T: Read + Write, E: From<Error<T::Error>>>(
    kafka: &mut Connection<'_, T>,
    topic: &str,
    offset: &mut i64,
    mut program: impl FnMut(usize, &[u8]) -> Result<(), E>,
) -> Result<Option<usize>, E> {
    let (mut reader, mut page) = (PartitionReader::new(*offset), [0; 256]);
    loop {
        // A broker sends the first batch even if it is above this limit.
        let partitions =
            [compose!(FetchPartition { fetch_offset: *offset, partition_max_bytes: 1 })];
        let topics = [compose!(FetchTopic { topic, partitions })];
        // Without this level, the image of an aborted transaction would count too.
        let isolation_level = IsolationLevel::READ_COMMITTED;
        // After a timeout, the previous request is still in flight.
        kafka.session_mut().give_up();
        let sent = kafka.send_pinned(FETCH, compose!(FetchRequest { isolation_level, topics }))?;

        let (mut chunks, mut len, mut verified, mut fault) =
            (reader.chunks(&mut page), None, None, None);
        let walked = kafka.try_walk(sent, |event| {
            while let Some(part) = chunks
                .next(event)
                .inspect_err(|error| fault = Some(error.kind))
                .map_err(Error::from)?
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
            Ok::<_, E>(())
        });
        // If many aborted transactions overlap, the same reader has to fetch the batch a second time.
        if !matches!(fault, Some(ErrorKind::Batch(BatchFault::Transactions))) {
            walked?;
            *offset = reader.next_offset();
            return Ok(verified);
        }
    }
}
