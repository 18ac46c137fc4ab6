//! One direction of a TCP connection: its bytes in order, from segments that can be captured out of order, twice, or
//! not at all.

use super::Time;
use std::collections::VecDeque;

/// The time after which no segment is expected to be sent again.
const TOO_LATE: i64 = 10_000_000_000;

/// The number of bytes after a gap for which the stream waits.
const MAX_EARLY: usize = 4 << 20;

/// Returns `true` if a segment that was sent earlier than another one will not appear after it any more.
///
/// `waited` is the time since the other one, and `segments` the number of segments in the connection since then. Captures
/// on several queues of a network card mix up packets, but by less than this.
pub(super) fn is_over(waited: i64, segments: u64) -> bool {
    const LATE: i64 = 100_000_000;
    const MANY: u64 = 10;
    waited > TOO_LATE || waited > LATE && segments > MANY
}

/// Puts the segments of one direction in order.
#[derive(Debug, Default)]
pub(super) struct Stream {
    /// The number of the next byte. `None` before the first segment.
    next: Option<u32>,
    /// The segments after a gap, in the order of their numbers.
    early: VecDeque<Early>,
    early_len: usize,
    /// The number of the next byte that the receiver expects.
    acknowledged: Option<u32>,
    /// The number of the byte after the last one.
    end: Option<u32>,
    /// The number of segments in both directions so far.
    segments: u64,
}

#[derive(Debug)]
struct Early {
    time: Time,
    /// The number of segments before it.
    after: u64,
    sequence: u32,
    data: Vec<u8>,
    missing: u32,
}

/// A part of the stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Piece<'a> {
    /// The data of a segment, without the bytes that were already known.
    Data(&'a [u8]),
    /// The number of bytes that the capture lacks.
    Lost(u32),
}

impl Stream {
    /// Sets the number of the first byte. Returns `false` if it is known.
    pub(super) fn begin(&mut self, sequence: u32) -> bool {
        let is_new = self.next.is_none();
        self.next.get_or_insert(sequence);
        is_new
    }

    /// Returns `true` if a stream that begins at `sequence` cannot be this one.
    pub(super) fn is_before(&self, sequence: u32) -> bool {
        self.next.is_some_and(|next| distance(next, sequence).unsigned_abs() > MAX_EARLY as u32)
    }

    /// Notes the number of the byte after the last one.
    pub(super) fn end(&mut self, sequence: u32) {
        self.end = Some(sequence);
    }

    /// Returns the number of bytes before `acknowledged` that have not been read.
    pub(super) fn behind(&self, acknowledged: u32) -> u32 {
        let Some(next) = self.next else { return 0 };
        // Receivers count the end of a stream as one more byte.
        let has_end = self.end.is_some_and(|end| distance(end, acknowledged) > 0);
        u32::try_from(distance(next, acknowledged) - i32::from(has_end)).unwrap_or(0)
    }

    /// Returns the number of bytes at the end of the stream that the capture lacks.
    pub(super) fn lost_end(&self) -> u32 {
        self.acknowledged.map_or(0, |acknowledged| self.behind(acknowledged))
    }

    /// Reads a segment. Passes all pieces that are now in order to `each`, with the times of their segments.
    pub(super) fn push(
        &mut self,
        time: Time,
        sequence: u32,
        data: &[u8],
        missing: u32,
        each: &mut impl FnMut(Piece<'_>, Time),
    ) {
        self.segments += 1;
        if data.is_empty() && missing == 0 {
            return;
        }
        let next = *self.next.get_or_insert(sequence);
        let ahead = distance(next, sequence);
        if ahead <= 0 {
            self.next = Some(in_order(next, ahead, data, missing, time, each));
        } else {
            let place = self.early.partition_point(|other| distance(next, other.sequence) <= ahead);
            self.early_len += data.len();
            let (after, data) = (self.segments, data.to_vec());
            self.early.insert(place, Early { time, after, sequence, data, missing });
        }
        self.settle(time, each);
    }

    /// Notes which bytes the receiver has got.
    pub(super) fn acknowledge(
        &mut self,
        time: Time,
        sequence: u32,
        each: &mut impl FnMut(Piece<'_>, Time),
    ) {
        self.acknowledged = Some(sequence);
        self.segments += 1;
        if !self.early.is_empty() {
            self.settle(time, each);
        }
    }

    /// Passes on what is in order, and gives up gaps that will not be filled.
    fn settle(&mut self, now: Time, each: &mut impl FnMut(Piece<'_>, Time)) {
        while let (Some(next), Some(first)) = (self.next, self.early.front()) {
            let gap = distance(next, first.sequence);
            if gap > 0 && !self.is_lost(first, now) {
                return;
            }
            self.take_early(next, each);
        }
    }

    fn is_lost(&self, first: &Early, now: Time) -> bool {
        let has_arrived = self.acknowledged.is_some_and(|seen| distance(first.sequence, seen) >= 0);
        let waited = now.since(first.time);
        has_arrived && is_over(waited, self.segments - first.after)
            || waited > TOO_LATE
            || self.early_len > MAX_EARLY
    }

    fn take_early(&mut self, next: u32, each: &mut impl FnMut(Piece<'_>, Time)) {
        let Some(Early { time, sequence, data, missing, .. }) = self.early.pop_front() else {
            return;
        };
        self.early_len -= data.len();
        let gap = distance(next, sequence);
        if gap > 0 {
            each(Piece::Lost(gap as u32), time);
            self.next = Some(in_order(sequence, 0, &data, missing, time, each));
        } else {
            self.next = Some(in_order(next, gap, &data, missing, time, each));
        }
    }

    /// Returns the time of the first segment that waits for others.
    pub(super) fn waits_since(&self) -> Option<Time> {
        self.early.front().map(|early| early.time)
    }

    /// Gives up the bytes before `acknowledged`, unless some of them wait.
    pub(super) fn skip_to(&mut self, acknowledged: u32) -> Option<Piece<'static>> {
        let len = self.behind(acknowledged);
        let waits =
            self.early.front().is_some_and(|first| distance(first.sequence, acknowledged) > 0);
        if len == 0 || waits {
            return None;
        }
        self.next = self.next.map(|next| next.wrapping_add(len));
        Some(Piece::Lost(len))
    }

    /// Gives up the gap before the first segment that waits.
    pub(super) fn skip_gap(&mut self, each: &mut impl FnMut(Piece<'_>, Time)) {
        if let Some(next) = self.next {
            self.take_early(next, each);
        }
    }
}

/// Passes on the new part of a segment that begins `ahead` bytes after `next`, which is at most 0. Returns the number
/// of the next byte.
fn in_order(
    next: u32,
    ahead: i32,
    data: &[u8],
    missing: u32,
    time: Time,
    each: &mut impl FnMut(Piece<'_>, Time),
) -> u32 {
    let known = ahead.unsigned_abs();
    let len = data.len() as u32;
    if known < len {
        each(Piece::Data(&data[known as usize..]), time);
    }
    let lost = missing.saturating_sub(known.saturating_sub(len));
    if lost > 0 {
        each(Piece::Lost(lost), time);
    }
    next.wrapping_add(len.saturating_sub(known)).wrapping_add(lost)
}

/// Returns how far `to` is after `from`. The numbers begin again at 0 after 4 GiB.
pub(super) fn distance(from: u32, to: u32) -> i32 {
    to.wrapping_sub(from) as i32
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Reads segments of `bytes`, each given by its first and its last byte, and returns the pieces. Then the other side
    /// acknowledges the bytes before `acknowledged`, after a second.
    fn read(first: u32, segments: &[(u32, u32)], acknowledged: Option<u32>) -> Vec<String> {
        let bytes: Vec<u8> = (b'a'..=b'z').collect();
        let (mut stream, mut pieces) = (Stream::default(), Vec::new());
        let mut each = |piece: Piece<'_>, _: Time| {
            pieces.push(match piece {
                Piece::Data(data) => String::from_utf8_lossy(data).into_owned(),
                Piece::Lost(len) => len.to_string(),
            });
        };
        stream.begin(first);
        for (begin, end) in segments {
            let data = &bytes[*begin as usize..*end as usize];
            stream.push(Time::new(0, 0), first.wrapping_add(*begin), data, 0, &mut each);
        }
        if let Some(acknowledged) = acknowledged {
            for _ in 0..20 {
                stream.acknowledge(Time::new(1, 0), first.wrapping_add(acknowledged), &mut each);
            }
        }
        pieces
    }

    #[test]
    fn segments_come_in_order_and_once() {
        for first in [0, 1_000, u32::MAX - 5] {
            assert_eq!(read(first, &[(0, 3), (3, 6)], None), ["abc", "def"]);
            assert_eq!(
                read(first, &[(3, 6), (8, 10), (6, 8), (0, 3)], None),
                ["abc", "def", "gh", "ij"]
            );
            assert_eq!(read(first, &[(0, 3), (0, 3), (1, 5), (2, 4)], None), ["abc", "de"]);
            assert_eq!(read(first, &[(0, 2), (4, 8), (3, 9), (2, 5)], None), ["ab", "cde", "fghi"]);
        }
    }

    #[test]
    fn gaps_are_given_up_only_when_they_are_certain() {
        let segments = [(0, 3), (5, 8)];
        assert_eq!(read(0, &segments, None), ["abc"]);
        assert_eq!(read(0, &segments, Some(3)), ["abc"]);
        assert_eq!(read(0, &segments, Some(8)), ["abc", "2", "fgh"]);
    }

    #[test]
    fn bytes_that_were_cut_are_lost() {
        let (mut stream, mut pieces) = (Stream::default(), Vec::new());
        let mut each = |piece: Piece<'_>, _: Time| {
            pieces.push(match piece {
                Piece::Data(data) => data.len() as i64,
                Piece::Lost(len) => -i64::from(len),
            });
        };
        let time = Time::default();
        stream.push(time, 10, b"abc", 4, &mut each);
        // The segment is repeated, and then one that ends one byte later.
        stream.push(time, 10, b"abc", 4, &mut each);
        stream.push(time, 12, b"c", 5, &mut each);
        stream.push(time, 18, b"xy", 0, &mut each);
        assert_eq!(pieces, [3, -4, -1, 2]);
    }
}
