//! The evidence for requests that were found by their content. They are held back until a response agrees with them, since
//! the records in other requests can contain frames too. Where no response comes, they are judged by themselves.

use super::Dialog;
use crate::traffic::search::{self, Guess, newer};
use crate::traffic::side::{Frame, Place};
use crate::traffic::{Time, Watch};
use kafka_codec::frame::RequestIds;
use std::mem;

/// The number of requests in a row, and the time in nanoseconds, after which they are believed without a response. The
/// capture can lack that direction, and Produce requests with acks 0 get none.
const MANY: usize = 3;
const LONG: i64 = 1_000_000_000;

/// The number of requests in a row that are believed at once.
const PLENTY: usize = 256;

/// The number of bytes from which the start of a request without a client id is no coincidence.
const TELLING: usize = 48;

/// The number of bytes of requests that are held back.
const MAX_HELD: usize = 32 << 20;

/// A request that is not certain.
#[derive(Debug)]
pub(super) struct Held {
    time: Time,
    bytes: Vec<u8>,
    pub(super) ids: RequestIds,
}

impl Dialog {
    /// Holds back a request that was found by its content, unless there is enough evidence for it.
    pub(super) fn hold(&mut self, frame: Frame<'_>, time: Time, watch: &mut Watch<'_>) {
        let Ok(ids) = RequestIds::of(frame.content()) else { return };
        if (self.is_guessed || !newer::is_named(frame))
            && self.held.last().is_some_and(|last| newer::contradicts(last.ids, ids))
        {
            self.drop_held();
        }
        self.held.push(Held { time, bytes: frame.bytes.to_vec(), ids });
        let is_first = mem::take(&mut self.is_opening);
        let is_certain = is_first && search::is_request(frame.content(), frame.len);
        let is_full = self.held.len() >= PLENTY
            || self.held.iter().map(|held| held.bytes.len()).sum::<usize>() > MAX_HELD;
        if is_certain || self.holds_many() && (is_full || time.since(self.held[0].time) > LONG) {
            self.believe(watch);
        } else if is_full {
            self.drop_held();
        }
    }

    /// Returns `true` if several requests in a row are held back.
    pub(super) fn holds_many(&self) -> bool {
        self.held.len() >= MANY
    }

    /// Reads the requests that are held back if one of them is evidence enough. On the port of a broker, less is needed.
    pub(super) fn believe_unanswered(&mut self, watch: &mut Watch<'_>) {
        let is_enough = |held: &Held| {
            let Some(frame) = Frame::at(&held.bytes) else { return false };
            let is_telling = frame.missing() == 0 || held.bytes.len() >= TELLING;
            search::is_evident(frame)
                || self.has_port
                    && is_telling
                    && (newer::is_named(frame) || !newer::is_newer(frame))
                    && self.guess_request(&held.bytes, true) == Guess::Yes
        };
        if self.holds_many() || self.held.iter().any(is_enough) {
            self.believe(watch);
        }
    }

    /// Returns `true` if the segment at `start` in `bytes` begins a request that is better evidence than the newer requests
    /// that were found so far. Only the headers of those were checked, and a false one would hide all bytes up to its size.
    pub(super) fn gives_way(&self, from: usize, bytes: &[u8], start: usize) -> bool {
        let Some(client) = self.client_side else { return false };
        let side = &self.sides[client];
        if side.place != Place::Likely || self.is_opening {
            return false;
        }
        let is_doubtful = if from == client {
            let is_weak =
                |frame| newer::is_newer(frame) && !(side.is_aligned && newer::is_named(frame));
            start > 0 && self.held.is_empty() && Frame::at(bytes).is_some_and(is_weak)
        } else {
            let is_newer = match &self.held[..] {
                [] => Frame::at(side.bytes()).is_some_and(newer::is_newer),
                all => all.iter().all(|held| !search::is_known(held.ids)),
            };
            start == 0 && self.is_guessed && is_newer && self.guess(from, bytes) == Guess::No
        };
        let segment = bytes.get(start..).unwrap_or_default();
        is_doubtful
            && self.guess_request(segment, true) == Guess::Yes
            && Frame::at(segment)
                .is_some_and(|frame| !newer::is_newer(frame) || newer::is_evident(frame))
    }

    /// Passes over the requests that are not certain, and looks for others.
    pub(super) fn withdraw(&mut self, time: Time, watch: &mut Watch<'_>) {
        if let Some(client) = self.client_side {
            self.mistake(client, time, watch);
            self.sides[client].lose();
        }
    }

    /// Compares a response with the requests that wait. If it agrees with one of them, the places of both are certain.
    pub(super) fn compare(
        &mut self,
        frame: Frame<'_>,
        after: &[u8],
        time: Time,
        watch: &mut Watch<'_>,
    ) {
        let from = self.client_side.map_or(0, |side| 1 - side);
        let is_sure = self.sides[from].place == Place::Sure;
        let agrees = |ids: &RequestIds| {
            frame.content().starts_with(&ids.correlation_id.to_be_bytes())
                && (search::is_response_to(*ids, frame.content(), frame.len)
                    || !search::is_known(*ids))
        };
        let is_followed = after.is_empty() || self.guess(from, after) != Guess::No;
        let request = self.requests().find(agrees).filter(|_| is_sure || is_followed);
        if request.is_some_and(|request| self.held.iter().any(|held| held.ids == request)) {
            self.believe(watch);
        }
        if is_sure || request.is_some() {
            self.sides[from].place = Place::Sure;
            self.response(frame, time, watch);
        } else {
            self.sides[from].place = Place::Lost;
            self.sides[from].passed += frame.bytes.len() as u64;
        }
    }

    /// Reads the requests that were held back.
    fn believe(&mut self, watch: &mut Watch<'_>) {
        let Some(side) = self.client_side else { return };
        self.is_guessed = false;
        self.sides[side].place = Place::Sure;
        for held in mem::take(&mut self.held) {
            if let Some(frame) = Frame::at(&held.bytes) {
                self.request(frame, held.time, watch);
            }
        }
    }

    /// Passes over the requests that were held back.
    pub(super) fn drop_held(&mut self) {
        let dropped: usize = self.held.drain(..).map(|held| held.bytes.len()).sum();
        if let Some(side) = self.client_side {
            self.sides[side].passed += dropped as u64;
        }
    }
}
