//! Looks up why a record was refused.

use crate::client::Client;
use crate::producer::record::Ticket;
use crate::status::report::{Outcome, RefusalCause};

impl Client<'_> {
    /// Returns `None` if the record is delivered or still waits.
    pub(crate) fn refusal_cause(&self, ticket: Ticket) -> Option<RefusalCause> {
        match self.outcome(ticket)? {
            Outcome::Delivered => None,
            // Only the records that the store has lost are noted elsewhere.
            Outcome::Refused(_) => self
                .producer
                .sender()
                .outcomes()
                .refusal_cause(ticket.index())
                .or(Some(RefusalCause::Lost)),
            Outcome::Unknown => Some(RefusalCause::Unknown),
        }
    }
}
