//! A loop over `Gateway::advance` with a filter, on sockets that the compiler cannot predict.

use crate::proxy;
use core::hint::black_box;
use kafka_codec::ApiKey;
use kafka_codec::gateway::{Gateway, Pipe, Stop};
use kafka_codec::schema::ApiSchema;

/// Serves clients with the APIs that `find` returns.
// Inlined, so that the buffer is in the frame of `start`, which does not count as stack.
#[inline(always)]
pub fn run(find: fn(ApiKey) -> Option<ApiSchema>) {
    let mut buffer = [0; 4096];
    let mut gateway = Gateway::new(find, "gateway.local", &mut buffer)
        .only_topics(&|topic| topic.starts_with("plant."))
        .allow_topic_maintenance();
    loop {
        if black_box(step(black_box(&mut gateway))).is_err() {
            gateway.reset();
        }
    }
}

#[inline(never)]
fn step(gateway: &mut Gateway<'_>) -> Result<(), Stop> {
    let route = |id, host: &str, port| black_box((id, host, port, None)).3;
    gateway.advance(route, |event| Ok(proxy::edit(event)))?;
    pump(&mut gateway.responses);
    pump(&mut gateway.requests);
    Ok(())
}

/// Writes the output, or else reads input.
fn pump(pipe: &mut Pipe<'_>) {
    if pipe.output().is_empty() {
        let len = black_box(pipe.space()).len();
        pipe.received(len);
    } else {
        pipe.sent(black_box(pipe.output()).len());
    }
}
