//! The calls allocate nothing, and run in a task of tokio.

use super::*;
use embedded_io::{ErrorType, Read, Write};
use kafka_codec::Connection;

/// Records what it reads from a broker or, without one, reads that again.
struct Tape(Option<Broker>, Vec<u8>);

impl ErrorType for Tape {
    type Error = Io;
}

impl Read for Tape {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Io> {
        match &mut self.0 {
            Some(broker) => self.1.extend(broker.read(&mut buffer[..1]).map(|_| buffer[0])),
            None => buffer[0] = self.1.remove(0),
        }
        Ok(1)
    }
}

impl Write for Tape {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, Io> {
        self.0.as_mut().map_or(Ok(bytes.len()), |broker| broker.write(bytes))
    }

    fn flush(&mut self) -> Result<(), Io> {
        self.0.as_mut().map_or(Ok(()), Write::flush)
    }
}

/// Makes each blocking call, and returns a number from each.
fn blocking(tape: &mut Tape) -> Result<[i64; 7], Error> {
    let ([incoming, outgoing, buffer], reader) = (&mut [[0; 256]; 3], &mut PartitionReader::new(0));
    let mut kafka = Connection::new(tape, "test", incoming, outgoing);
    let leader = kafka.find_leader("t", 0)?.node_id.into();
    let small = kafka.produce("t", 0, [record(b"small")])?;
    let mut large = kafka.produce_large("t", 0, Record::default(), sum(b"large"))?;
    large.write_all(b"large")?;
    let large = large.finish()?;
    let mut writer = PartitionWriter::for_key("t", b"key", buffer);
    writer.push(reading(b"once"))?;
    kafka.find_leader_for(&mut writer)?;
    let once = kafka.deliver(&mut writer)?;
    let end = kafka.find_offset("t", 0, i64::MAX)?;
    let mut pages = kafka.download("t", 0, reader, buffer);
    while pages.next()?.is_some() {}
    pages.finish();
    let downloaded = reader.next_offset();
    let (mut records, mut count) = (kafka.fetch("t", 0, reader, buffer), 0);
    while records.next()?.is_some() {
        count += 1;
    }
    Ok([leader, small, large, once, end, downloaded, count])
}

#[test]
fn no_call_allocates() {
    let (tape, expected) = (&mut Tape(Some(Broker::sample()), vec![]), Ok([2, 7, 8, 9, 10, 3, 5]));
    assert_eq!(blocking(tape), expected);
    tape.0 = None;
    let counts = allocation_counter::measure(|| assert_eq!(blocking(tape), expected));
    assert_eq!(counts.count_total, 0);
}

#[test]
fn each_call_can_be_spawned() {
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).build().unwrap();
    let task = runtime.spawn(async {
        let (kafka, values) =
            (&mut Broker::sample().connect(32), [String::from("a"), String::from("b")]);
        for call in Call::ALL {
            call.make(kafka).await.unwrap();
        }
        let (reader, buffer, window) = (&mut PartitionReader::new(0), &mut [0; 64], &mut [0; 64]);
        let unpacker = &mut kafka_codec::record::Unpacker::new(window);
        assert!(
            kafka
                .fetch("t", 0, reader, buffer)
                .with_unpacker(unpacker)
                .next()
                .await
                .unwrap()
                .is_some()
        );
        kafka.produce("t", 0, values.iter().map(|value| record(value.as_bytes()))).await
    });
    assert_eq!(runtime.block_on(task).unwrap(), Ok(10));
}
