//! Measures the RAM of values: each symbol has the size of one type.
#![no_std]
#![no_main]

use kafka_codec::gateway::Gateway;
use kafka_codec::record::{BatchBuilder, RecordChunks, StreamedRecords};
use kafka_codec::session::Session;
use kafka_codec::{Decoder, Encoder};

size::sizes! {
    DECODER: Decoder;
    ENCODER: Encoder<'static>;
    SESSION: Session<4>;
    GATEWAY: Gateway<'static>;
    BATCH_BUILDER: BatchBuilder<'static>;
    RECORD_CHUNKS: RecordChunks<'static>;
    STREAMED_RECORDS: StreamedRecords<'static>;
}
