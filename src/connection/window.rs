//! Limits how far requests are written ahead of responses.

use crate::session::Session;
use heapless::Deque;

/// The number of bytes that may be written while the broker owes a response to an earlier request.
///
/// A broker does not read a request before it has sent its last response. So if both sides only write, neither
/// makes progress once the buffers of the network are full. By default, the receive buffer of a broker holds
/// 100 KB.
const AHEAD: u32 = 65_536;

/// Knows where requests end in the stream to the broker. Positions are modulo 2^32.
pub(super) struct Window<const N: usize> {
    /// The number of bytes that have been written.
    written: u32,
    /// The requests whose responses may be large, oldest first.
    requests: Deque<Request, N>,
    /// The request before `requests`. Perhaps only a part of its response has been read.
    before: Option<Request>,
}

#[derive(Clone, Copy)]
struct Request {
    correlation_id: i32,
    /// The position after its last byte.
    end: u32,
}

impl<const N: usize> Window<N> {
    pub(super) const fn new() -> Self {
        Self { written: 0, requests: Deque::new(), before: None }
    }

    /// Adds the request that has just been written.
    pub(super) fn add(&mut self, correlation_id: i32) {
        if self.requests.is_full() {
            // No more than `N` requests are in flight, so the response to the oldest one has begun to arrive.
            self.before = self.requests.pop_front();
        }
        let _ = self.requests.push_back(Request { correlation_id, end: self.written });
    }

    pub(super) fn written(&mut self, len: usize) {
        self.written = self.written.wrapping_add(len as u32);
    }

    /// Returns the number of bytes that may be written now. `reading` is the correlation id of the response whose
    /// body has not been read completely.
    pub(super) fn len(&self, session: &Session<N>, reading: Option<i32>) -> usize {
        let owed = |id| session.waiting.position(id).is_some() || reading == Some(id);
        let (older, newer) = self.requests.as_slices();
        for requests in [self.before.as_slice(), older, newer] {
            if let Some(request) = requests.iter().find(|request| owed(request.correlation_id)) {
                let ahead = request.end.wrapping_add(AHEAD).wrapping_sub(self.written);
                return (ahead as i32).max(0) as usize;
            }
        }
        usize::MAX
    }
}
