//! rskafka, on a runtime without further threads.

use super::{FETCH_BYTES, Reader, Writer, timestamp};
use crate::input::Entry;
use linux_bench::Result;
use rskafka::chrono::DateTime;
use rskafka::client::ClientBuilder;
use rskafka::client::partition::{Compression, PartitionClient, UnknownTopicHandling};
use rskafka::record::{Record, RecordAndOffset};
use rustix::net::sockopt::set_tcp_nodelay;
use std::collections::BTreeMap;
use std::fs;
use std::os::fd::BorrowedFd;
use tokio::runtime::{self, Runtime};

/// The default of the other two clients.
const MAX_WAIT_MS: i32 = 500;

pub struct Partition {
    client: PartitionClient,
    runtime: Runtime,
}

impl Partition {
    pub fn open(address: &str, topic: &str) -> Result<Self> {
        let runtime = runtime::Builder::new_current_thread().enable_all().build()?;
        let cluster = runtime.block_on(ClientBuilder::new(vec![address.into()]).build())?;
        let client =
            runtime.block_on(cluster.partition_client(topic, 0, UnknownTopicHandling::Error))?;
        disable_nagle()?;
        Ok(Self { client, runtime })
    }
}

impl Writer for Partition {
    fn write(&mut self, batch: &[Entry]) -> Result<()> {
        let timestamp = DateTime::from_timestamp_millis(timestamp()).ok_or("the clock is wrong")?;
        // `produce` takes only records that own their bytes.
        let records = batch.iter().cloned().map(|(key, value)| Record {
            key: Some(key),
            value: Some(value),
            headers: BTreeMap::new(),
            timestamp,
        });
        self.runtime
            .block_on(self.client.produce(records.collect(), Compression::NoCompression))?;
        Ok(())
    }
}

impl Reader for Partition {
    fn read(self, count: usize, mut visit: impl FnMut(&[u8], &[u8])) -> Result<()> {
        let mut next = 0;
        while next < count as i64 {
            let fetch = self.client.fetch_records(next, 1..FETCH_BYTES as i32 + 1, MAX_WAIT_MS);
            let (records, _) = self.runtime.block_on(fetch)?;
            for RecordAndOffset { record, offset } in records {
                visit(&record.key.unwrap_or_default(), &record.value.unwrap_or_default());
                next = offset + 1;
            }
        }
        Ok(())
    }
}

/// Sets `TCP_NODELAY` on all sockets of the process, as the other clients do on theirs.
// rskafka has no setting for it, and would wait 40 ms for a delayed acknowledgement in each batch of 16 KB.
fn disable_nagle() -> Result<()> {
    for entry in fs::read_dir("/proc/self/fd")? {
        let number = entry?.file_name().to_string_lossy().parse()?;
        // SAFETY: The descriptor has just been listed, and no other thread closes any.
        let descriptor = unsafe { BorrowedFd::borrow_raw(number) };
        // It fails for all but TCP sockets.
        _ = set_tcp_nodelay(descriptor, true);
    }
    Ok(())
}
