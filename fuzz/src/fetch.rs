//! Fetch responses around any bytes, and their events.

use kafka_codec::api::fetch::*;
use kafka_codec::record::{Batch, Batches, RecordBatchMut};
use kafka_codec::{Array, Decoder, Event, Message, Records, Result};

const VERSION: i16 = 12;

/// Returns a response. It can have valid checksums, and list the transaction of the first batch as aborted.
pub fn response(log: &[u8], repairs: bool, aborts: bool) -> Vec<u8> {
    let (mut records, mut aborted, mut start) = (log.to_vec(), vec![], 0);
    for batch in Batches::new(log) {
        let Ok(Batch::Records(batch)) = batch else { break };
        let end = start + batch.bytes().len();
        if repairs {
            RecordBatchMut::decode(&mut records[start..end]).expect("a batch").update_crc();
        }
        if aborts && start == 0 {
            let (producer_id, first_offset) = (batch.producer_id(), batch.base_offset());
            aborted.push(AbortedTransaction { producer_id, first_offset, ..Default::default() });
        }
        start = end;
    }
    encode(&records, &aborted)
}

/// Returns a response with one partition.
pub(crate) fn encode(records: &[u8], aborted: &[AbortedTransaction<'_>]) -> Vec<u8> {
    let (records, aborted_transactions) = (Some(Records(records)), Some(Array::Items(aborted)));
    let partitions = [PartitionData { records, aborted_transactions, ..Default::default() }];
    let topics =
        [FetchableTopicResponse { partitions: Array::Items(&partitions), ..Default::default() }];
    let response = FetchResponse { responses: Array::Items(&topics), ..Default::default() };
    let mut body = vec![0; response.encoded_len(VERSION).expect("a size")];
    response.encode(VERSION, &mut body).expect("room");
    body
}

/// Calls `on_event` with the events of a response that comes in pieces of these sizes, or at once if there are none.
pub fn walk(
    mut body: &[u8],
    sizes: &[u8],
    mut on_event: impl FnMut(&Event<'_, '_>) -> Result<()>,
) -> Result<()> {
    let mut decoder = Decoder::new(&FetchResponse::SCHEMA, VERSION, body.len()).expect("a message");
    let mut sizes = sizes.iter().cycle();
    while !body.is_empty() {
        let size = sizes.next().map_or(body.len(), |size| usize::from(*size).min(body.len()));
        let mut piece = body.split_off(..size).expect("bytes");
        while let Some(event) = decoder.next(&mut piece).expect("a message") {
            on_event(&event)?;
        }
    }
    Ok(())
}
