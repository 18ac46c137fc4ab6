//! Writes and reads a batch in memory.

use crate::{Memory, Result, calls};
use kafka_codec::record::{BatchBuilder, BatchOptions, Compression, RecordBatch};

/// Writes a batch with `value` to `packed`, and returns its size.
pub fn compress(codec: Compression, memory: &mut Memory, value: &[u8]) -> Result<usize> {
    let mut builder = BatchBuilder::new(&mut memory.plain, BatchOptions::default())?;
    builder.append(&calls::record(value))?;
    let len = builder.finish();
    Ok(RecordBatch::decode(&memory.plain[..len])?.compress_into(codec, &mut memory.packed)?)
}

/// Reads the batch of `len` bytes in `packed`.
pub fn decompress(len: usize, memory: &mut Memory, value: &[u8]) -> Result {
    let mut records =
        RecordBatch::decode(&memory.packed[..len])?.records_with(&mut memory.plain)?;
    assert!(records.next().transpose()?.is_some_and(|record| record.value == Some(value)));
    Ok(())
}
