//! Shows the oracle all frames of one connection to a broker. It also lets SASL sessions expire, which kafka-sim does not.

use super::oracle::{Oracle, Passed};
use crate::clock::now;
use crate::cloud;
use crate::site::Site;
use kafka_codec::ApiKey;
use kafka_sim::Stream;
use std::collections::VecDeque;
use std::io::{ErrorKind, Read, Result, Write};

pub struct Tap<'s> {
    site: &'s Site,
    oracle: &'s Oracle,
    port: u16,
    stream: Stream,
    /// The streams of earlier sessions, in which the broker may still read requests with acks 0.
    earlier: Vec<Stream>,
    /// The start of the next request, and that of the next response.
    request: Vec<u8>,
    response: Vec<u8>,
    /// The rest of the responses that the oracle has seen.
    unread: VecDeque<u8>,
    in_flight: VecDeque<Passed>,
    session_end: Option<u64>,
}

impl<'s> Tap<'s> {
    pub fn new(site: &'s Site, oracle: &'s Oracle, port: u16, stream: Stream) -> Self {
        let (earlier, request, response, unread, in_flight) = Default::default();
        let session_end = None;
        Self {
            site,
            oracle,
            port,
            stream,
            earlier,
            request,
            response,
            unread,
            in_flight,
            session_end,
        }
    }

    fn pass_request(&mut self, frame: &[u8]) -> Result<()> {
        let passed = self.oracle.check_request(frame);
        match (passed.api, self.session_end) {
            (ApiKey::SASL_HANDSHAKE, Some(_)) => {
                assert!(self.in_flight.is_empty(), "a login begins while responses are due");
                let new = cloud::connect(self.site, self.port)?;
                self.earlier.push(std::mem::replace(&mut self.stream, new));
                self.session_end = None;
            }
            (_, Some(end)) if now() > end => return Err(ErrorKind::BrokenPipe.into()),
            _ => {}
        }
        if passed.has_response {
            self.in_flight.push_back(passed);
        }
        self.stream.write_all(frame)
    }

    fn pass_response(&mut self, mut frame: Vec<u8>) {
        let session_ms = self.site.setup.session_ms;
        match self.in_flight.pop_front().unwrap() {
            Passed { id: Some(id), .. } => self.oracle.handle_response(id, &frame),
            Passed { api: ApiKey::SASL_AUTHENTICATE, .. } if session_ms > 0 => {
                // In version 1, the lifetime is the last field.
                *frame.last_chunk_mut().unwrap() = session_ms.to_be_bytes();
                self.session_end = Some(now() + session_ms);
            }
            _ => {}
        }
        self.unread.extend(frame);
    }
}

impl Write for Tap<'_> {
    fn write(&mut self, bytes: &[u8]) -> Result<usize> {
        self.request.extend(bytes);
        while let Some(frame) = take_frame(&mut self.request) {
            self.pass_request(&frame)?;
        }
        Ok(bytes.len())
    }

    fn flush(&mut self) -> Result<()> {
        Ok(())
    }
}

impl Read for Tap<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize> {
        while self.unread.is_empty() {
            let len @ 1.. = self.stream.read(buffer)? else { return Ok(0) };
            self.response.extend(&buffer[..len]);
            while let Some(frame) = take_frame(&mut self.response) {
                self.pass_response(frame);
            }
        }
        self.unread.read(buffer)
    }
}

/// Returns the length of the frame that begins with `start`, with its size.
pub fn frame_len(start: &[u8]) -> Option<usize> {
    Some(size_of::<u32>() + u32::from_be_bytes(*start.first_chunk()?) as usize)
}

fn take_frame(bytes: &mut Vec<u8>) -> Option<Vec<u8>> {
    let len = frame_len(bytes)?;
    (bytes.len() >= len).then(|| bytes.drain(..len).collect())
}
