//! A connection's `produce` with one record, up to the offset in the response.
#![no_std]
#![no_main]

use board::interface::{FIRST_TIMESTAMP, KEY, TOPIC};
use core::hint::black_box;
use kafka_codec::record::Record;

board::entry!(|value| {
    let timestamp = black_box(FIRST_TIMESTAMP);
    let record = Record { timestamp, key: Some(KEY), value: Some(value), ..Record::default() };
    let offset = board::count_connected(|kafka| kafka.produce(TOPIC, 0, [record]))?;
    (offset == 0).then_some(())
});
