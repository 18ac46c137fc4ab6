//! Requests a producer id.

use crate::base::wakers::Interest;
use crate::connection::request::{Api, RequestWriter};
use crate::connection::response::Response;
use crate::context::Context;
use crate::producer::Producer;
use crate::producer::identity::ProducerEpoch;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use kafka_codec::api::init_producer_id::{InitProducerIdRequest, InitProducerIdResponse};
use kafka_codec::{ErrorCode, EventKind, compose};

// Without transactions, the versions mean the same. But tansu 0.6 lists all, and fails below 3.
static INIT_PRODUCER_ID: Api<InitProducerIdRequest<'_>, 0, 5> = Api::new()
    .throttle(InitProducerIdResponse::throttle_time_ms.id())
    .error(InitProducerIdResponse::error_code.id());

/// An InitProducerId request in flight.
pub(crate) struct ProducerIdRequest {
    id: Option<i64>,
}

impl Producer<'_> {
    pub(crate) fn needs_id(&self) -> bool {
        !self.identity.current.is_valid() && !self.is_idle() && self.is_started()
    }

    /// Requests a producer id, if records need one.
    pub(crate) fn poll_producer_id(
        &self,
        cx: &Context<'_>,
        out: &mut RequestWriter<'_>,
    ) -> Option<ProducerIdRequest> {
        if !self.needs_id() || cx.now() < self.identity.retry_at {
            return None;
        }
        out.write(
            cx,
            &INIT_PRODUCER_ID,
            compose!(InitProducerIdRequest { transactional_id: None }),
        );
        Some(ProducerIdRequest { id: None })
    }

    pub(crate) fn handle_producer_id(
        &mut self,
        cx: &mut Context<'_>,
        request: &mut ProducerIdRequest,
        response: Response<'_>,
    ) {
        match response {
            Response::Field(&EventKind::I64(InitProducerIdResponse::producer_id, id @ 0..)) => {
                request.id = Some(id)
            }
            Response::Field(_) | Response::Lost => {}
            // Another connection has asked too.
            Response::Complete(_) if self.identity.current.is_valid() => {}
            Response::Complete(ErrorCode::None) if request.id.is_some() => {
                let id = request.id.unwrap_or(-1);
                self.identity.set(ProducerEpoch { id, epoch: 0 });
                cx.random.mix(id as u64);
                self.redraw_sticky(cx);
                cx.wake(Interest::Network);
                cx.resolve(Scope::ProducerId);
                cx.wake(Interest::Store);
            }
            Response::Complete(error) => {
                self.identity.failures = self.identity.failures.saturating_add(1);
                self.identity.retry_at = cx.retry_at(self.identity.failures);
                cx.raise(Scope::ProducerId, Cause::Refused(error));
            }
        }
    }
}
