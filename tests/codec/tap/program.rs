use kafka_codec::frame::{self, Frame, RequestIds};
use kafka_codec::{Decoder, Event, Result, api};

/// Passes the fields in the first bytes of a request to `visit`. Keep the ids that it returns for the response.
pub fn tap_request(captured: &[u8], visit: impl FnMut(Event<'_, '_>)) -> Result<RequestIds> {
    let (size, start) = split(captured);
    read(&frame::decode_request(start)?, size, visit)?;
    RequestIds::of(start)
}

/// Passes the fields in the first bytes of the response to `request` to `visit`.
pub fn tap_response(
    request: RequestIds,
    captured: &[u8],
    visit: impl FnMut(Event<'_, '_>),
) -> Result<()> {
    let Some(api) = api::find_api(request.api_key) else { return Ok(()) };
    let (size, start) = split(captured);
    read(&frame::decode_response(api.response, request.api_version, start)?, size, visit)
}

/// Returns the size that a frame declares, and the part of the frame that was captured.
fn split(captured: &[u8]) -> (usize, &[u8]) {
    let Some((size, rest)) = captured.split_first_chunk() else { return (0, &[]) };
    let size = u32::from_be_bytes(*size) as usize;
    (size, &rest[..size.min(rest.len())])
}

fn read<H>(frame: &Frame<'_, H>, size: usize, mut visit: impl FnMut(Event<'_, '_>)) -> Result<()> {
    let mut decoder = Decoder::new(frame.schema, frame.version, size - frame.body_offset as usize)?;
    let mut chunk = frame.body;
    while let Some(event) = decoder.next(&mut chunk)? {
        visit(event);
    }
    Ok(()) // `finish` would report that the rest is missing.
}
