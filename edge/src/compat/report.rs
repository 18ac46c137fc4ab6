//! Delivery reports without an unknown outcome, and the calls that return only a summary of the status.

use crate::base::wakers::Interest;
use crate::handle::Kafka;
use crate::producer::record::Ticket;
use crate::status::report::{Outcome, Reason, Report};

/// The delivery report of a record.
#[deprecated(since = "0.1.2", note = "use `Outcome`")]
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Fate {
    /// The cluster has acknowledged it.
    Delivered,
    /// The cluster will never store it. This also stands for [`Outcome::Unknown`], which may have been delivered, so check the
    /// [outcome](Kafka::outcome) before sending a record again.
    Refused(Reason),
}

/// An unknown outcome counts as refused, so that no record is falsely reported as delivered.
impl From<Outcome> for Fate {
    fn from(outcome: Outcome) -> Self {
        match outcome {
            Outcome::Delivered => Self::Delivered,
            Outcome::Refused(reason) => Self::Refused(reason),
            Outcome::Unknown => Self::Refused(Reason::Invalid),
        }
    }
}

impl<'d> Kafka<'d> {
    /// Waits until the cluster has acknowledged a record, or refuses it for good.
    #[deprecated(since = "0.1.2", note = "use `outcome`")]
    pub async fn fate(&self, ticket: Ticket) -> Fate {
        self.outcome(ticket).await.into()
    }

    /// Returns the delivery report of a record, or `None` if the record still waits.
    #[deprecated(since = "0.1.2", note = "use `try_outcome`")]
    pub fn try_fate(&self, ticket: Ticket) -> Option<Fate> {
        self.try_outcome(ticket).map(Fate::from)
    }

    /// Returns a summary of the [`status`](Self::status).
    #[deprecated(since = "0.1.2", note = "use `status`")]
    pub fn report(&self) -> Report {
        self.with(|client| client.report())
    }

    /// Waits until the report is different from `seen`.
    #[deprecated(since = "0.1.2", note = "use `status_changed`")]
    pub async fn changed(&self, seen: Report) -> Report {
        self.wait_for(Interest::Status, |client| {
            Some(client.report()).filter(|report| *report != seen)
        })
        .await
    }
}
