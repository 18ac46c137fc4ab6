//! The producer as brokers know it: its id and its epoch.

use crate::base::time::Time;
use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::{ErrorCode, EventKind, compose};

// Without transactions, the versions mean the same. But tansu 0.6 lists all, and fails below 3.
static INIT_PRODUCER_ID: Api<InitProducerIdRequest<'_>, 0, 5> = Api::new()
    .throttle(InitProducerIdResponse::throttle_time_ms.id())
    .error(InitProducerIdResponse::error_code.id());

/// The source of producer ids and epochs for partitions that begin at sequence number 0.
///
/// A partition keeps the pair that it has taken. Whenever one gives its pair up, the epoch rises, so that no sequence number
/// is used twice.
#[derive(Default)]
pub(crate) struct Identity {
    current: ProducerEpoch,
    /// `true` if `current` has changed since the last [`snapshot`](Self::snapshot).
    has_changed: bool,
    /// The number of consecutive requests for a producer id that were refused.
    failures: u8,
    /// The end of the backoff after that.
    retry_at: Time,
}

/// A producer id and an epoch, or by default none.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct ProducerEpoch {
    pub(crate) id: i64,
    pub(crate) epoch: i16,
}

/// An InitProducerId request in flight.
#[derive(Default)]
pub(crate) struct ProducerIdRequest {
    id: Option<i64>,
}

impl Default for ProducerEpoch {
    fn default() -> Self {
        Self { id: -1, epoch: 0 }
    }
}

impl ProducerEpoch {
    pub(crate) fn is_valid(self) -> bool {
        self.id >= 0
    }
}

impl Identity {
    pub(crate) fn current(&self) -> ProducerEpoch {
        self.current
    }

    pub(crate) fn has_changed(&self) -> bool {
        self.has_changed
    }

    /// Returns the current pair, for a keeper that brings it back after a restart.
    pub(crate) fn snapshot(&mut self) -> ProducerEpoch {
        self.has_changed = false;
        self.current
    }

    /// Continues with the pair of a [`snapshot`](Self::snapshot).
    pub(crate) fn restore(&mut self, cx: &mut Context<'_>, current: ProducerEpoch) {
        if current.is_valid() {
            cx.random.mix(current.id as u64);
        }
        self.current = current;
    }

    pub(super) fn set(&mut self, current: ProducerEpoch) {
        self.current = current;
        self.has_changed = true;
    }

    /// Gives the producer id up, so that a new one is requested.
    pub(crate) fn renounce(&mut self) {
        self.set(ProducerEpoch::default());
    }

    /// Gives up a restored producer id. The keeper need not know that, since the next start does the same.
    pub(crate) fn forget(&mut self) {
        self.current = ProducerEpoch::default();
    }

    /// Raises the epoch. After the last one comes a new producer id.
    pub(crate) fn bump(&mut self) {
        match self.current.epoch.checked_add(1) {
            Some(epoch) => self.set(ProducerEpoch { epoch, ..self.current }),
            None => self.renounce(),
        }
    }

    /// Returns `true` if the last request for a producer id was refused.
    pub(super) fn is_refused(&self) -> bool {
        self.failures > 0
    }

    /// Returns the earliest time for the next request.
    pub(super) fn retry_at(&self) -> Time {
        self.retry_at
    }

    /// Requests a producer id, unless there is one, or a backoff lasts.
    pub(crate) fn poll_request(
        &self,
        cx: &Context<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProducerIdRequest> {
        if self.current.is_valid() || cx.now() < self.retry_at {
            return None;
        }
        out.write(
            cx,
            &INIT_PRODUCER_ID,
            compose!(InitProducerIdRequest { transactional_id: None, transaction_timeout_ms: 0 }),
        );
        Some(ProducerIdRequest::default())
    }

    /// Returns `true` if the response has brought a new producer id.
    pub(crate) fn handle_response(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProducerIdRequest,
        response: Response<'_>,
    ) -> bool {
        match (response, request.id) {
            (
                Response::Field(&EventKind::I64(InitProducerIdResponse::producer_id, id @ 0..)),
                _,
            ) => request.id = Some(id),
            (Response::Field(_) | Response::Lost, _) => {}
            // Another connection has asked too.
            (Response::Complete(_), _) if self.current.is_valid() => {}
            (Response::Complete(ErrorCode::None), Some(id)) => {
                // Not in `set`, which `bump` also calls while a request for an id is refused.
                (self.failures, self.retry_at) = Default::default();
                self.set(ProducerEpoch { id, epoch: 0 });
                cx.random.mix(id as u64);
                cx.wake(Interest::Network);
                cx.resolve(Scope::ProducerId);
                return true;
            }
            (Response::Complete(error), _) => {
                self.failures = self.failures.saturating_add(1);
                self.retry_at = cx.retry_at(self.failures);
                cx.raise(Scope::ProducerId, Cause::Refused(error));
            }
        }
        false
    }
}
