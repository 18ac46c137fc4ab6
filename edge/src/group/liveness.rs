//! Ends the membership if the coordinator has not confirmed it for a session, or if the program has stopped polling.

use crate::base::time::{NEVER, Time};
use crate::base::wakers::Interest;
use crate::consumer::Consumer;
use crate::context::Context;
use crate::group::{Departure, Member, PollTimer};
use crate::status::cause::Cause;
use crate::status::problems::Scope;

/// The shortest time that a program gets to react after its task is woken.
const MIN_REACTION: Time = 100;

impl Member<'_> {
    pub(crate) fn set_counter(&mut self, counter: Option<fn() -> u64>) {
        self.counter = counter;
    }

    /// Notes that the program polls. A member that has left for lack of that joins again.
    pub(crate) fn handle_poll(&mut self, cx: &mut Context<'_>, consumer: &Consumer<'_>) {
        self.restart_poll_timer(cx, consumer, None);
        if self.departure.take_if(|reason| *reason == Departure::NotPolled).is_some() {
            cx.wake(Interest::Network);
        }
    }

    /// Restarts the poll timer at `now`, a reading of the driver's counter. If neither the caller nor the member can read that, the
    /// next review does it. This only puts off the end of the timer, so the driver need not be woken.
    pub(crate) fn restart_poll_timer(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &Consumer<'_>,
        now: Option<u64>,
    ) {
        if self.poll_timer == PollTimer::Off {
            return;
        }
        match now.or_else(|| self.counter.map(|read| read())) {
            Some(now) => {
                cx.clock.advance(now);
                self.begin_half(cx, consumer, PollTimer::FirstHalf);
            }
            None => self.poll_timer = PollTimer::Polled,
        }
    }

    /// Acts on the timers that have expired, and returns the time of the next one.
    pub(crate) fn review_timers(
        &mut self,
        cx: &mut Context<'_>,
        consumer: &mut Consumer<'_>,
    ) -> Time {
        if cx.now() >= self.session_ends_at {
            self.session_ends_at = NEVER;
            if consumer.assignment().partitions().next().is_some() {
                // The next request shows whether the coordinator still knows the member.
                self.is_reconciled = false;
                consumer.handle_session_expiry(cx);
                cx.raise(Scope::Group, Cause::SessionExpired);
                cx.wake(Interest::Network);
            }
        }
        self.review_polls(cx, consumer).min(self.session_ends_at)
    }

    fn review_polls(&mut self, cx: &mut Context<'_>, consumer: &mut Consumer<'_>) -> Time {
        let half = match self.poll_timer {
            _ if self.departure.is_some() => return NEVER,
            PollTimer::Off => return NEVER,
            PollTimer::Polled => PollTimer::FirstHalf,
            _ if cx.now() < self.half_ends_at => return self.half_ends_at,
            PollTimer::FirstHalf => {
                cx.wake(Interest::Progress);
                PollTimer::SecondHalf
            }
            PollTimer::SecondHalf => {
                cx.raise(Scope::Polling, Cause::PollIntervalExceeded);
                self.depart(cx, consumer, Departure::NotPolled);
                return NEVER;
            }
        };
        self.begin_half(cx, consumer, half);
        self.half_ends_at
    }

    fn begin_half(&mut self, cx: &Context<'_>, consumer: &Consumer<'_>, half: PollTimer) {
        self.poll_timer = half;
        self.half_ends_at =
            cx.now() + MIN_REACTION.max(consumer.assignment().max_poll_interval() / 2);
    }
}
