//! One direction of a connection.

use super::link::Link;
use crate::time::Time;
use std::collections::VecDeque;

/// The bytes on their way from one end of a connection to the other.
#[derive(Debug, Default)]
pub(super) struct Pipe {
    /// The writes that wait for their turn on the link.
    queued: VecDeque<VecDeque<u8>>,
    /// The segments that are on the link, or have arrived and are unread.
    segments: VecDeque<Segment>,
    /// The earliest time at which the receiver sees the end of the stream.
    ends_at: Option<Time>,
}

#[derive(Debug)]
struct Segment {
    arrives_at: Time,
    bytes: VecDeque<u8>,
    /// `true` for the last segment of a write.
    ends_write: bool,
}

/// The result of a read.
pub(super) struct Received {
    pub(super) len: usize,
    /// `true` if the last byte of a write was read.
    pub(super) ends_write: bool,
}

impl Pipe {
    pub(super) fn write(&mut self, bytes: Vec<u8>) {
        self.queued.push_back(bytes.into());
    }

    pub(super) const fn end(&mut self, at: Time) {
        self.ends_at = Some(at);
    }

    pub(super) fn has_queued(&self) -> bool {
        !self.queued.is_empty()
    }

    /// Puts the next segment on the link. Returns the time for which it occupies the link.
    pub(super) fn transmit(&mut self, link: &Link, first_byte_arrives: Time) -> Time {
        let Some(write) = self.queued.front_mut() else { return Time::ZERO };
        let ends_write = write.len() <= link.segment_len();
        let bytes = if ends_write {
            self.queued.pop_front().unwrap_or_default()
        } else {
            write.drain(..link.segment_len()).collect()
        };
        let time = link.transmission_time(bytes.len());
        self.segments.push_back(Segment {
            arrives_at: first_byte_arrives + time,
            bytes,
            ends_write,
        });
        time
    }

    /// Returns the time from which the next segment or the end of the stream can be read.
    pub(super) fn readable_at(&self) -> Option<Time> {
        match self.segments.front() {
            Some(segment) => Some(segment.arrives_at),
            None => self.ends_at.filter(|_| !self.has_queued()),
        }
    }

    pub(super) fn is_readable(&self, now: Time) -> bool {
        self.readable_at().is_some_and(|time| time <= now)
    }

    pub(super) fn has_ended(&self, now: Time) -> bool {
        self.segments.is_empty() && self.is_readable(now)
    }

    /// Passes at most `max` bytes of the next segment to `consume`, if it has arrived.
    pub(super) fn read(
        &mut self,
        now: Time,
        max: usize,
        consume: impl FnOnce(&[u8]),
    ) -> Option<Received> {
        let segment = self.segments.front_mut().filter(|segment| segment.arrives_at <= now)?;
        let len = max.min(segment.bytes.len());
        consume(&segment.bytes.make_contiguous()[..len]);
        segment.bytes.drain(..len);
        let ends_write = segment.bytes.is_empty() && segment.ends_write;
        if segment.bytes.is_empty() {
            self.segments.pop_front();
        }
        Some(Received { len, ends_write })
    }

    /// Loses everything that has not arrived by `now`.
    pub(super) fn sever(&mut self, now: Time) {
        let arrived = self.segments.iter().take_while(|segment| segment.arrives_at <= now).count();
        let loses_bytes = self.has_queued() || arrived < self.segments.len();
        self.ends_at.take_if(|time| loses_bytes || *time > now);
        self.segments.truncate(arrived);
        self.queued.clear();
    }
}
