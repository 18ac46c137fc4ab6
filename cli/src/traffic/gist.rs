//! What a message is about: topics, groups, errors and a few other things, the same way for all APIs.

mod again;
mod meaning;
mod nested;
mod places;
mod read;

pub(super) use again::Unsure;
pub(super) use nested::Opaque;

use super::units::Size;
use kafka_codec::record::Compression;
use kafka_codec::{ApiKey, ErrorCode, Remedy, Uuid};
use places::Places;
use std::fmt;

/// The subject of a message: its topics, group, errors and more.
#[derive(Clone, Debug, Default)]
pub struct Gist {
    /// The errors in a response.
    pub errors: Vec<Fault>,
    /// The group, if there is one.
    pub group: String,
    /// The id of the group's member that the message is about.
    pub member: String,
    /// The name of a static member (`group.instance.id`).
    pub instance: String,
    /// The generation of a group, or the epoch of a member.
    pub generation: Option<i32>,
    /// The reason to join or leave a group.
    pub reason: String,
    /// The time in milliseconds after which a silent member is removed from its group.
    pub session_timeout: Option<i32>,
    /// The time in milliseconds that members have to join again, which is `max.poll.interval.ms` of Java's consumers.
    pub rebalance_timeout: Option<i32>,
    /// `true` if the message tells a member of a group which partitions it gets.
    pub is_assignment: bool,
    /// The transactional id of a producer.
    pub transaction: String,
    /// The records in the message.
    pub records: Records,
    /// `true` if the records were sent before, and the broker may have them twice.
    pub is_repeated: bool,
    /// The partitions in which a consumer waits for the end of a transaction, and the offsets at which it begins.
    pub transactions: Vec<(String, i64)>,
    /// Numbers that identify the batches in a request. Those of idempotent producers are left out.
    batches: Vec<u64>,
    /// `true` if a consumer reads records of transactions only after their end.
    is_isolated: bool,
    /// Other things that a person wants to know.
    details: String,
    /// The topics and partitions, without those that have an error.
    places: Places,
    /// The ids of topics in the message.
    pub(super) topic_ids: Vec<Uuid>,
    /// The error with which decoding ended, if the message is malformed.
    pub malformed: Option<kafka_codec::Error>,
    /// The last subscription, assignment or records in the message that could not be read.
    pub(super) opaque: Option<Opaque>,
}

/// An error that a broker reports, for the whole request or parts of it.
#[derive(Clone, Debug)]
pub struct Fault {
    /// The error.
    pub code: ErrorCode,
    /// The topics and partitions to which it applies.
    places: Places,
    /// The broker's description.
    pub message: String,
    /// `true` if the error is a usual step, such as the answer to the first JoinGroup request of a consumer.
    pub is_step: bool,
}

impl Fault {
    /// Returns the names of the topics to which the error applies.
    pub fn topics(&self) -> impl Iterator<Item = &str> {
        self.places.topics()
    }
}

/// Returns `true` if an API uses an error for a usual step.
const fn is_step(api: ApiKey, error: ErrorCode) -> bool {
    match error {
        ErrorCode::MemberIdRequired => true,
        // Tells the member that the group begins a new generation. A commit has failed, however.
        ErrorCode::RebalanceInProgress => {
            !matches!(api, ApiKey::OFFSET_COMMIT | ApiKey::TXN_OFFSET_COMMIT)
        }
        // Clients begin with the newest version that they know.
        ErrorCode::UnsupportedVersion => matches!(api, ApiKey::API_VERSIONS),
        _ => matches!(error.remedy(), Remedy::Nothing),
    }
}

/// The number and size of records.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Records {
    /// The number of records. Batches that are incomplete do not count.
    pub count: u64,
    /// The size of their batches in bytes.
    pub bytes: u64,
    /// The codec of the last batch.
    pub compression: Option<Compression>,
}

/// The parts of a request that its response does not repeat.
#[derive(Clone, Debug, Default)]
pub struct Context {
    group: String,
    member: String,
    instance: String,
    transaction: String,
    batches: Vec<u64>,
    is_isolated: bool,
}

impl Gist {
    fn clear(&mut self) {
        self.group.clear();
        self.member.clear();
        self.instance.clear();
        self.reason.clear();
        self.transaction.clear();
        self.details.clear();
        self.places.clear();
        self.topic_ids.clear();
        self.errors.clear();
        (self.generation, self.is_assignment) = (None, false);
        (self.session_timeout, self.rebalance_timeout) = (None, None);
        (self.records, self.malformed) = (Records::default(), None);
        (self.is_repeated, self.is_isolated) = (false, false);
        self.opaque = None;
        self.batches.clear();
        self.transactions.clear();
    }

    /// Returns what the response may not repeat.
    pub(super) fn context(&self) -> Option<Box<Context>> {
        let Self { group, member, instance, transaction, batches, is_isolated, .. } = self;
        // Members belong to a group.
        let is_empty =
            group.is_empty() && transaction.is_empty() && batches.is_empty() && !is_isolated;
        (!is_empty).then(|| {
            Box::new(Context {
                group: group.clone(),
                member: member.clone(),
                instance: instance.clone(),
                transaction: transaction.clone(),
                batches: batches.clone(),
                is_isolated: *is_isolated,
            })
        })
    }

    /// Adds what the response does not repeat.
    pub(super) fn add(&mut self, context: &Context) {
        for (text, known) in [
            (&mut self.group, &context.group),
            (&mut self.member, &context.member),
            (&mut self.instance, &context.instance),
            (&mut self.transaction, &context.transaction),
        ] {
            if text.is_empty() {
                text.push_str(known);
            }
        }
        if !context.is_isolated {
            self.transactions.clear();
        }
    }

    /// Returns what identifies the member: its name if it is static, and otherwise its id.
    pub(super) fn member(&self) -> &str {
        if self.instance.is_empty() { &self.member } else { &self.instance }
    }

    /// Returns `true` if there is an error that is no usual step.
    pub fn has_errors(&self) -> bool {
        self.errors.iter().any(|fault| !fault.is_step)
    }

    /// Returns the topics and partitions that have no error.
    pub(super) fn partitions(&self) -> impl fmt::Display {
        match self.opaque {
            Some(_) => " an assignment that cannot be read".to_owned(),
            None if self.places.is_empty() => " nothing".to_owned(),
            None => self.places.to_string(),
        }
    }

    /// Returns the names of the topics.
    pub fn topics(&self) -> impl Iterator<Item = &str> {
        let failed = self.errors.iter().flat_map(|fault| fault.places.topics());
        self.places.topics().chain(failed)
    }
}

/// Prints what matters most first, since lines can be cut.
impl fmt::Display for Gist {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for fault in &self.errors {
            write!(f, " {}", fault.code.name())?;
            if let ErrorCode::Unknown(code) = fault.code {
                write!(f, " {code}")?;
            }
            write!(f, "{}", fault.places)?;
            if !fault.message.is_empty() {
                write!(f, " {:?}", fault.message)?;
            }
        }
        for (name, text) in
            [("group=", &self.group), ("txn=", &self.transaction), ("", &self.details)]
        {
            if !text.is_empty() {
                write!(f, " {name}{text}")?;
            }
        }
        if let Some(generation) = self.generation.filter(|generation| *generation >= 0) {
            write!(f, " generation {generation}")?;
        }
        if !self.reason.is_empty() {
            write!(f, " {:?}", self.reason)?;
        }
        if let Some(opaque) = self.opaque {
            write!(f, " ({opaque})")?;
        }
        write!(f, "{}", self.places)?;
        let Records { count, bytes, compression } = self.records;
        if count > 0 {
            let s = if count == 1 { "" } else { "s" };
            write!(f, " {count} record{s}, {}", Size(bytes))?;
            if let Some(compression) = compression.filter(|codec| *codec != Compression::None) {
                write!(f, ", {compression}")?;
            }
        }
        if self.is_repeated {
            f.write_str(", sent again")?;
        }
        for text in [&self.instance, &self.member] {
            if !text.is_empty() {
                write!(f, " {text}")?;
            }
        }
        Ok(())
    }
}
