//! Compares the time for the checksum of a batch with that of the crates behind `crc-hardware`:
//!
//!     cargo run --release -p kafka-codec-benches --example crc

use crc_fast::CrcAlgorithm::Crc32Iscsi;
use kafka_codec::record::{BatchBuilder, BatchOptions, Record, RecordBatch};
use kafka_codec_benches::{samples, time};
use std::hint::black_box;

fn main() -> kafka_codec::Result<()> {
    println!("| Bytes | kafka-codec, ns | crc-fast | crc32c | Ratio to the faster |");
    println!("|--:|--:|--:|--:|--:|");
    for size in [100, 200, 300, 500, 1_000, 4_000, 16_000, 128_000, 1_000_000] {
        // The checksum also covers about 50 bytes of headers.
        let (value, buffer) = (vec![0xa5; size - 50], vec![0; size + 100].leak());
        let mut builder = BatchBuilder::new(buffer, BatchOptions::default())?;
        builder.append(&Record { value: Some(&value), ..Record::default() })?;
        let len = builder.finish();
        let (batch, bytes) =
            (RecordBatch::decode(&buffer[..len])?, samples::crc_covered(&buffer[..len]));
        assert_eq!(batch.computed_crc(), crc32c::crc32c(bytes));

        let runs: [time::Run<'_>; 3] = [
            &mut || black_box(&batch).computed_crc().into(),
            &mut || crc_fast::checksum(Crc32Iscsi, black_box(bytes)),
            &mut || crc32c::crc32c(black_box(bytes)).into(),
        ];
        let times = time::nanoseconds(runs);
        let (ours, crc_fast, crc32c) = (times[0], times[1], times[2]);
        let ratio = ours / crc_fast.min(crc32c);
        println!("| {} | {ours:.0} | {crc_fast:.0} | {crc32c:.0} | {ratio:.2} |", bytes.len());
    }
    Ok(())
}
