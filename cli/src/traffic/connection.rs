//! A TCP connection: its two streams, and the conversation over them.

use super::dialog::Dialog;
use super::segment::Segment;
use super::stream::{self, Piece, Stream};
use super::{Ports, Time, Watch};
use std::net::SocketAddr;

/// The number of connections between the same addresses that are told apart.
const MAX_NETWORKS: usize = 64;

/// The distance of sequence numbers up to which segments in two networks, or with two pairs of addresses, belong to one connection.
const NEAR: u32 = 4 << 20;

/// A TCP connection.
#[derive(Debug)]
pub(super) struct Connection {
    /// The bytes that each side has sent.
    streams: [Stream; 2],
    /// `true` for each side that has closed its stream. Segments can still follow, since captures mix them up.
    is_closed: [bool; 2],
    /// Segments that answer others which have not been read.
    early: Vec<Early>,
    dialog: Dialog,
    /// The virtual network of the last segment of each side.
    networks: [Option<u32>; 2],
    /// The last sequence number of each side that a segment has named.
    sequences: [Option<u32>; 2],
    /// The time of the first segment with data.
    first_data: Option<Time>,
    /// The time of the last segment.
    seen: Time,
    /// The number of segments.
    segments: u64,
}

/// A segment that the capture contains before one that was sent earlier by the other side.
#[derive(Debug)]
struct Early {
    time: Time,
    /// The number of segments before it.
    after: u64,
    from: usize,
    sequence: u32,
    acknowledged: u32,
    data: Vec<u8>,
    missing: u32,
}

impl Connection {
    /// Returns the connection between two addresses.
    pub(super) fn new(addresses: [SocketAddr; 2], ports: &Ports) -> Self {
        Self {
            streams: Default::default(),
            is_closed: [false; 2],
            early: Vec::new(),
            dialog: Dialog::new(addresses, ports),
            networks: [None; 2],
            sequences: [None; 2],
            first_data: None,
            seen: Time::default(),
            segments: 0,
        }
    }

    /// Returns the index of the segment's connection among those between its addresses, or `None` if it is a new one.
    ///
    /// Virtual networks can use the same addresses. But the network does not identify a connection: its directions
    /// can take different tunnels, and a capture can have a segment both inside and outside of one. So sequence numbers
    /// count first.
    pub(super) fn find(all: &[Self], segment: &Segment<'_>, from: usize) -> Option<usize> {
        let ranks = all.iter().enumerate().map(|(index, connection)| {
            let distance = connection.distance(segment, from);
            let is_far = distance > if segment.opens { 1 } else { NEAR };
            let is_elsewhere = !connection.networks.contains(&Some(segment.network));
            (is_far, is_elsewhere, distance, index)
        });
        let (is_far, is_elsewhere, _, index) = ranks.min()?;
        (!(is_far && is_elsewhere) || all.len() == MAX_NETWORKS).then_some(index)
    }

    /// Returns how far the numbers of a segment are from the last ones of this connection.
    fn distance(&self, segment: &Segment<'_>, from: usize) -> u32 {
        let between = |last: Option<u32>, number: Option<u32>| match last.zip(number) {
            Some((last, number)) => stream::distance(last, number).unsigned_abs(),
            None => u32::MAX,
        };
        between(self.sequences[from], Some(segment.sequence))
            .min(between(self.sequences[1 - from], segment.acknowledged))
    }

    /// Returns `true` if the numbers of a segment from the side `from` fit this connection.
    pub(super) fn is_near(&self, segment: &Segment<'_>, from: usize) -> bool {
        self.distance(segment, from) <= NEAR
    }

    /// Returns the time of the first segment with data.
    pub(super) fn first_data(&self) -> Option<Time> {
        self.first_data
    }

    /// Returns the time of the last segment.
    pub(super) fn last_seen(&self) -> Time {
        self.seen
    }

    /// Returns `true` if the segment opens another connection between the same addresses.
    pub(super) fn is_before(&self, segment: &Segment<'_>, from: usize) -> bool {
        let first = segment.sequence.wrapping_add(1);
        segment.opens && (self.is_closed == [true; 2] || self.streams[from].is_before(first))
    }

    /// Returns `true` if no segments are expected any more.
    pub(super) fn is_over(&self, now: Time) -> bool {
        const SECOND: i64 = 1_000_000_000;
        const HOUR: i64 = 3_600 * SECOND;
        now.since(self.seen) > if self.is_closed == [true; 2] { SECOND } else { HOUR }
    }

    /// Reads a segment from the side `from`.
    pub(super) fn read(&mut self, segment: &Segment<'_>, from: usize, watch: &mut Watch<'_>) {
        let Segment { time, sequence, data, missing, .. } = *segment;
        self.seen = time;
        if !data.is_empty() {
            self.first_data.get_or_insert(time);
        }
        self.segments += 1;
        self.networks[from] = Some(segment.network);
        self.sequences[from] = Some(sequence);
        self.sequences[1 - from] = segment.acknowledged.or(self.sequences[1 - from]);
        let Self { streams, dialog, .. } = self;
        if segment.opens {
            let mut is_new = streams[from].begin(sequence.wrapping_add(1));
            let mut client = from;
            // The answer also tells where the stream of the client begins.
            if let Some(acknowledged) = segment.acknowledged {
                is_new = streams[1 - from].begin(acknowledged);
                client = 1 - from;
            }
            if is_new {
                dialog.open(client);
            }
            return;
        }
        let was_closed = self.is_closed;
        if segment.closes {
            streams[from].end(sequence.wrapping_add(data.len() as u32).wrapping_add(missing));
            self.is_closed[from] = true;
        }
        if segment.resets {
            self.is_closed = [true; 2];
        }
        if let Some(acknowledged) = segment.acknowledged {
            streams[1 - from].acknowledge(time, acknowledged, &mut |piece, time| {
                dialog.read(1 - from, piece, time, watch);
            });
        }
        match segment.acknowledged {
            Some(acknowledged)
                if !data.is_empty() && streams[1 - from].behind(acknowledged) > 0 =>
            {
                let (after, data) = (self.segments, data.to_vec());
                self.early.push(Early { time, after, from, sequence, acknowledged, data, missing });
            }
            _ => streams[from].push(time, sequence, data, missing, &mut |piece, time| {
                dialog.read(from, piece, time, watch);
            }),
        }
        if !self.early.is_empty() {
            self.read_early(time, watch);
        }
        if was_closed == [false; 2] && self.is_closed != was_closed {
            self.dialog.close(from, time, watch);
        }
    }

    /// Reads the early segments that need not wait any longer.
    fn read_early(&mut self, now: Time, watch: &mut Watch<'_>) {
        while let Some(index) = self.early.iter().position(|early| {
            self.streams[1 - early.from].behind(early.acknowledged) == 0
                || stream::is_over(now.since(early.time), self.segments - early.after)
        }) {
            self.take_early(index, watch);
        }
    }

    fn take_early(&mut self, index: usize, watch: &mut Watch<'_>) {
        let Self { streams, dialog, early, .. } = self;
        let Early { time, from, sequence, acknowledged, data, missing, .. } = early.remove(index);
        // A request whose end is missing has to come before its response.
        if let Some(lost) = streams[1 - from].skip_to(acknowledged) {
            dialog.read(1 - from, lost, time, watch);
        }
        streams[from].push(time, sequence, &data, missing, &mut |piece, time| {
            dialog.read(from, piece, time, watch);
        });
    }

    /// Reads what waits for others, at the end of the connection or of the capture.
    pub(super) fn finish(mut self, watch: &mut Watch<'_>) {
        loop {
            self.read_early(self.seen, watch);
            let Self { streams, dialog, early, .. } = &mut self;
            let waiting = streams.iter().map(Stream::waits_since).enumerate();
            let first = waiting.filter_map(|(from, since)| Some((since?, from))).min();
            match (first, early.first()) {
                (Some((since, from)), early) if early.is_none_or(|early| since <= early.time) => {
                    streams[from]
                        .skip_gap(&mut |piece, time| dialog.read(from, piece, time, watch));
                }
                (_, Some(_)) => self.take_early(0, watch),
                (_, None) => break,
            }
        }
        for (from, stream) in self.streams.iter().enumerate() {
            if let len @ 1.. = stream.lost_end() {
                self.dialog.read(from, Piece::Lost(len), self.seen, watch);
            }
        }
        self.dialog.finish(self.seen, watch);
    }
}
