//! Tells a program on a host why a record was refused.

use crate::driver::host::client::Client;
use crate::producer::record::Ticket;
use crate::status::report::RefusalCause;
use crate::store::worker::SharedClient;

impl Client {
    /// Returns the cause for which a record was refused, or `None` if it is delivered or still waits. It does not wait.
    ///
    /// ```no_run
    /// use kafka_edge::{Record, host::Client};
    ///
    /// let kafka = Client::new("localhost:9092");
    /// let ticket = kafka.send("orders", Record::keyed(b"4711", b"paid"))?;
    /// kafka.flush();
    /// if let Some(cause) = kafka.refusal_cause(ticket) {
    ///     eprintln!("order 4711 was refused: {cause:?}");
    /// }
    /// # Ok::<(), kafka_edge::SendError>(())
    /// ```
    pub fn refusal_cause(&self, ticket: Ticket) -> Option<RefusalCause> {
        self.shared().with(|client| client.refusal_cause(ticket))
    }
}
