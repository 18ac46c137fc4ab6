//! Reads a Metadata response as events.
#![no_std]
#![no_main]

use board::interface::Sum;
use core::hint::black_box;
use kafka_codec::{Decoder, EventKind, Message, api::metadata::MetadataResponse};

board::entry!(|body| board::count_sum(|| {
    let mut decoder = Decoder::new(&MetadataResponse::SCHEMA, black_box(12), body.len()).ok()?;
    let (mut rest, mut sum) = (&*body, Sum::default());
    while let Some(event) = decoder.next(&mut rest).ok()? {
        match event.kind {
            EventKind::Bool(_, value) => sum.number(value),
            EventKind::I16(_, value) => sum.number(value),
            EventKind::I32(_, value) => sum.number(value),
            EventKind::Uuid(_, value) => sum.bytes(value.0),
            EventKind::Str(_, chunk) => sum.bytes(chunk.bytes),
            _ => {}
        }
    }
    decoder.finish().ok()?;
    Some(sum)
}));
