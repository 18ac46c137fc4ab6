//! kafka-protocol with lz4_flex, through its hooks for other compressors. The working memory and the output are reused.

use crate::kafka_protocol::visit;
use bytes::{Buf, Bytes, BytesMut};
use kafka_codec_benches::case::{Cases, READ, WRITE};
use kafka_codec_benches::visit::Sum;
use kafka_protocol::records::{
    Compression, Record, RecordBatchDecoder, RecordBatchEncoder, RecordEncodeOptions,
};
use lz4_flex::frame::{BlockSize, FrameDecoder, FrameEncoder, FrameInfo};
use std::cell::RefCell;
use std::hint::black_box;
use std::io::{BufRead, Write};
use std::mem;

/// Adds the cases that read `batch` and write `records`.
pub fn add(cases: &mut Cases<'_>, batch: &'static [u8], records: Vec<Record>) {
    read(cases, Bytes::from_static(batch));
    write(cases, records);
}

fn read(cases: &mut Cases<'_>, batch: Bytes) {
    let size = cases.size;
    let state = RefCell::new((FrameDecoder::new(Bytes::new().reader()), BytesMut::new()));
    let decompress = move |compressed: &mut Bytes, _| {
        let (decoder, plain) = &mut *state.borrow_mut();
        *decoder.get_mut() = mem::take(compressed).reader();
        plain.reserve(size);
        while let block @ [_, ..] = decoder.fill_buf()? {
            plain.extend_from_slice(block);
            let len = block.len();
            decoder.consume(len);
        }
        Ok(plain.split().freeze())
    };
    cases.add(READ, move || {
        let (mut sum, mut batch) = (Sum::default(), black_box(&batch).clone());
        let set = RecordBatchDecoder::decode_with_custom_compression(&mut batch, Some(&decompress));
        set.iter().for_each(|set| visit(&set.records, &mut sum));
        sum.0
    });
}

fn write(cases: &mut Cases<'_>, records: Vec<Record>) {
    let format = FrameInfo::new().block_size(BlockSize::Max64KB);
    let encoder = RefCell::new(FrameEncoder::with_frame_info(format, Vec::new()));
    let compress = move |plain: &mut BytesMut, out: &mut Vec<u8>, _| {
        let mut encoder = encoder.borrow_mut();
        // The encoder owns its output, so it borrows the batch by a swap, which avoids a copy.
        mem::swap(encoder.get_mut(), out);
        encoder.write_all(plain)?;
        encoder.try_finish()?;
        mem::swap(encoder.get_mut(), out);
        Ok(())
    };
    let options = RecordEncodeOptions { version: 2, compression: Compression::Lz4 };
    let mut buffer = Vec::with_capacity(2 * cases.size);
    cases.add(WRITE, move || {
        buffer.clear();
        let (out, records) = (black_box(&mut buffer), black_box(&records));
        RecordBatchEncoder::encode_with_custom_compression(out, records, &options, Some(&compress))
            .map_or(0, |()| buffer.len() as u64)
    });
}
