//! Runs a gateway between a client and a broker that are byte strings. The fuzz target `gateway` shares this file.

use kafka_codec::gateway::{Gateway, Pipe, Stop};
use kafka_codec::{ErrorCode, Event, Value, frame};

/// The host and the port of the gateway.
pub(crate) const HOST: &str = "gateway.plant.example";
pub(crate) const PORT: u16 = 19_092;

/// The bytes that the peers have received, and the stop if there was one.
#[derive(Debug, Default)]
pub(crate) struct Outcome {
    pub(crate) broker: Vec<u8>,
    pub(crate) client: Vec<u8>,
    /// The id, host and port of each broker that the program was asked about.
    pub(crate) routed: Vec<(i32, String, i32)>,
    pub(crate) stop: Option<Stop>,
}

/// Returns the complete frames of a stream, without their sizes.
pub(crate) fn frames(mut stream: &[u8]) -> Vec<&[u8]> {
    std::iter::from_fn(|| frame::next(&mut stream, u32::MAX).unwrap()).collect()
}

/// Sends all requests at once. The broker sends `responses[n]` when it has all of request `n`. `chunk` returns the most
/// bytes of the next read or write. After a stop, the peers still get the output, as with a careless program.
///
/// Fails if the gateway stalls.
pub(crate) fn run<const N: usize>(
    gateway: &mut Gateway<'_, N>,
    mut requests: &[u8],
    responses: &[Vec<u8>],
    mut chunk: impl FnMut() -> usize,
    mut inspect: impl FnMut(&Event<'_, '_>) -> Result<Option<Value<'static>>, ErrorCode>,
) -> Outcome {
    let (mut outcome, mut responses) = (Outcome::default(), responses.iter());
    let (mut due, mut taken, mut answered) = (Vec::new(), 0, 0);
    loop {
        let mut moved = pump(&mut gateway.requests, &mut requests, &mut outcome.broker, &mut chunk);
        for request in frames(&outcome.broker[answered..]) {
            due.extend(responses.next().into_iter().flatten());
            answered += 4 + request.len();
        }
        let mut input = &due[taken..];
        moved += pump(&mut gateway.responses, &mut input, &mut outcome.client, &mut chunk);
        taken = due.len() - input.len();
        let route = |id, host: &str, port| {
            outcome.routed.push((id, host.into(), port));
            Some(PORT)
        };
        outcome.stop = gateway.advance(route, &mut inspect).err();
        if outcome.stop.is_some() {
            outcome.broker.extend(gateway.requests.output());
            outcome.client.extend(gateway.responses.output());
            return outcome;
        }
        if moved == 0 {
            assert!(!gateway.responses.space().is_empty(), "responses have stalled");
            // Requests may wait only for a response that is missing.
            let is_waiting = frames(&outcome.broker).len() >= frames(&outcome.client).len() + N;
            assert!(!gateway.requests.space().is_empty() || is_waiting, "requests have stalled");
            return outcome;
        }
    }
}

fn pump(
    pipe: &mut Pipe<'_>,
    input: &mut &[u8],
    output: &mut Vec<u8>,
    chunk: &mut impl FnMut() -> usize,
) -> usize {
    let read = pipe.space().len().min(input.len()).min(chunk());
    pipe.space()[..read].copy_from_slice(input.split_off(..read).unwrap());
    pipe.received(read);
    let written = pipe.output().len().min(chunk());
    output.extend(&pipe.output()[..written]);
    pipe.sent(written);
    read + written
}
