//! The end of a connection: the requests without a response, and the bytes that have not become a message.

use super::{Dialog, Protocol};
use crate::traffic::search::Guess;
use crate::traffic::side::Place;
use crate::traffic::{Notice, Time, Watch};

impl Dialog {
    /// Reports that the side `from` closes the connection.
    pub(in crate::traffic) fn close(&mut self, from: usize, time: Time, watch: &mut Watch<'_>) {
        if self.client_side.is_some_and(|side| self.sides[side].is_aligned) {
            self.believe_unanswered(watch);
        }
        if self.protocol == Protocol::Kafka {
            let by_client = self.client_side == Some(from);
            let (unanswered, first) = (self.requests().count(), self.requests().next());
            let pairs = self.pairs.iter();
            pairs.flat_map(|pairs| pairs.contexts()).for_each(|request| watch.give_up(request));
            watch.notice(time, &mut self.client, Notice::Closed { by_client, unanswered, first });
        }
    }

    /// Reports what has not become a message, at the end of the connection or of the capture.
    pub(in crate::traffic) fn finish(&mut self, time: Time, watch: &mut Watch<'_>) {
        if let Some(side) = self.client_side {
            self.last_requests(side, time, watch);
        }
        self.drop_held();
        match self.protocol {
            Protocol::Kafka => {
                for from in [0, 1] {
                    let bytes = self.sides[from].len() as u64;
                    if self.sides[from].place == Place::Sure && bytes > 0 {
                        let notice = Notice::Unfinished { direction: self.direction(from), bytes };
                        watch.notice(time, &mut self.client, notice);
                    } else {
                        self.sides[from].lose();
                    }
                    self.report_passed(from, time, watch);
                }
            }
            Protocol::Unknown
                if self.sides.iter().any(|side| side.passed > 0 || !side.is_empty()) =>
            {
                self.leave(self.why_no_message(), time, watch);
            }
            Protocol::Unknown | Protocol::Other => {}
        }
    }

    /// Reads the requests that are held back, or the start of the only request.
    fn last_requests(&mut self, from: usize, time: Time, watch: &mut Watch<'_>) {
        let side = &self.sides[from];
        // Frames inside of records rarely begin with a segment, and never end with the request.
        if !(side.is_aligned || side.is_empty() || self.holds_many()) {
            return;
        }
        let is_only = self.protocol == Protocol::Unknown && self.held.is_empty();
        if is_only && side.place == Place::Likely && self.guess(from, side.bytes()) == Guess::Yes {
            self.end_cut(from, time, watch);
        }
        self.believe_unanswered(watch);
    }

    /// Returns the notice for a connection that has bytes, but no message.
    fn why_no_message(&self) -> Notice {
        match (self.client_side, self.first_response) {
            (Some(client), Some(correlation_id)) if !self.has_begun[client] => {
                let broker = &self.sides[1 - client];
                Notice::Unasked { correlation_id, bytes: broker.passed + broker.len() as u64 }
            }
            _ => Notice::Unrecognized,
        }
    }
}
