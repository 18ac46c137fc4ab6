//! Messages as JSON.

use super::{Direction, Message};
use crate::records;
use kafka_codec::inspect::Json;
use std::fmt;

/// Prints a message as a JSON object in one line. Records are objects.
#[derive(Clone, Copy, Debug)]
pub struct MessageJson<'a> {
    /// The message.
    pub message: &'a Message<'a>,
    /// `true` to print secrets too. Otherwise they are masked.
    pub shows_secrets: bool,
}

impl fmt::Display for MessageJson<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Message { time, client, direction, ids, version, size, .. } = *self.message;
        write!(f, r#"{{"time":"{time}","connection":{}"#, client.connection)?;
        write!(f, r#","client":{}"#, serde_json::json!(client.id))?;
        write!(f, r#","address":"{}","broker":"{}""#, client.address, client.server)?;
        let direction = match direction {
            Direction::Request => "request",
            Direction::Response => "response",
        };
        write!(f, r#","direction":"{direction}""#)?;
        match ids {
            Some(ids) => {
                write!(f, r#","api":{}"#, serde_json::json!(ids.api_key.name()))?;
                write!(f, r#","apiKey":{},"version":{version}"#, ids.api_key.0)?;
                write!(f, r#","correlationId":{}"#, ids.correlation_id)?;
            }
            None => {
                f.write_str(r#","api":null,"apiKey":null,"version":null,"correlationId":null"#)?
            }
        }
        write!(f, r#","size":{size},"latencyMs":"#)?;
        match self.message.latency {
            Some(latency) => write!(f, "{}", latency as f64 / 1e6)?,
            None => f.write_str("null")?,
        }
        let errors: Vec<_> =
            self.message.gist.errors.iter().map(|fault| fault.code.name()).collect();
        write!(f, r#","errors":{}"#, serde_json::json!(errors))?;
        let opaque = || Some(self.message.gist.opaque?.to_string());
        if let Some(fault) = self.message.fault().or_else(opaque) {
            write!(f, r#","fault":{}"#, serde_json::json!(fault))?;
        }
        f.write_str(r#","body":"#)?;
        match self.message.subject(self.shows_secrets) {
            Some(subject) => write!(f, "{}}}", Json::new(subject).unpacked(records::unpack)),
            None => f.write_str("null}"),
        }
    }
}
