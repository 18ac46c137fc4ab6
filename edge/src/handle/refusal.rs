//! Tells a task why a record was refused.

use crate::handle::Kafka;
use crate::producer::record::Ticket;
use crate::status::report::RefusalCause;

impl Kafka<'_> {
    /// Returns the cause for which a record was refused, or `None` if it is delivered or still waits. It does not wait.
    ///
    /// ```
    /// use kafka_edge::{Kafka, Outcome, RefusalCause, Ticket};
    ///
    /// async fn was_dropped(kafka: Kafka<'_>, ticket: Ticket) -> bool {
    ///     kafka.outcome(ticket).await != Outcome::Delivered
    ///         && kafka.refusal_cause(ticket) == Some(RefusalCause::Dropped)
    /// }
    /// ```
    pub fn refusal_cause(&self, ticket: Ticket) -> Option<RefusalCause> {
        self.with(|client| client.refusal_cause(ticket))
    }
}
