//! What an exchange finds in both directions of a connection must not depend on the pieces in which the bytes come.
//!
//! The input is: the size of the pieces, the number of bytes from the client, and the bytes of both sides.
#![no_main]

use kafka_codec::exchange::Exchange;
use kafka_codec::{Error, api};
use libfuzzer_sys::fuzz_target;

fuzz_target!(|input: &[u8]| {
    let [size, high, low, bytes @ ..] = input else { return };
    let from_client = usize::from(u16::from_be_bytes([*high, *low])).min(bytes.len());
    let (client, broker) = bytes.split_at(from_client);
    assert_eq!(watch(client, broker, usize::from(*size).max(1)), watch(client, broker, usize::MAX));
});

/// The beginnings of the messages with their bodies, and the error that has ended them.
type Seen = (Vec<(String, Vec<u8>)>, Option<Error>);

fn watch(client: &[u8], broker: &[u8], size: usize) -> [Seen; 2] {
    let mut exchange = Exchange::<4>::new(api::find_api, 1_000);
    let requests = in_pieces(client, size, |input, bodies| {
        if let Some((_, body)) = bodies.last_mut() {
            body.extend(exchange.request_body(input));
        }
        let head = exchange.request(input)?;
        Ok(head.map(|head| format!("{head:?}")))
    });
    let responses = in_pieces(broker, size, |input, bodies| {
        if let Some((_, body)) = bodies.last_mut() {
            body.extend(exchange.response_body(input));
        }
        let head = exchange.response(input)?;
        Ok(head.map(|head| format!("{head:?}")))
    });
    [requests, responses]
}

/// Calls `next` with the bytes that were not read yet, and with `size` more each time it needs them.
fn in_pieces(
    bytes: &[u8],
    size: usize,
    mut next: impl FnMut(&mut &[u8], &mut Vec<(String, Vec<u8>)>) -> Result<Option<String>, Error>,
) -> Seen {
    let (mut seen, mut read, mut given) = (vec![], 0, 0);
    loop {
        let mut input = &bytes[read..given];
        let head = next(&mut input, &mut seen);
        read = given - input.len();
        match head {
            Ok(Some(head)) => seen.push((head, vec![])),
            Ok(None) if given == bytes.len() => return (seen, None),
            Ok(None) => given = given.saturating_add(size).min(bytes.len()),
            Err(error) => return (seen, Some(error)),
        }
    }
}
