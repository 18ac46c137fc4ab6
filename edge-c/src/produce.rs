//! Records to send, and what became of them.

use crate::client::{Client, Running, enter, started};
use crate::code::*;
use crate::pointers::{array, input, nullable, output, text};
use core::ffi::{c_char, c_int, c_void};
use kafka_edge::{Outcome, Reason, RecordHeader, SendError};

/// The number of headers that a record to produce can have. Consumed records have no such limit.
pub const KAFKA_EDGE_MAX_HEADERS: usize = 32;

/// A header of a record.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Header {
    /// The key, without a NUL at its end. It has to be UTF-8 in a record to produce.
    pub key: *const c_char,
    /// The size of the key in bytes.
    pub key_size: usize,
    /// The value. NULL, with a size of 0, is Kafka's null.
    pub value: *const c_void,
    /// The size of the value in bytes.
    pub value_size: usize,
}

/// A record to produce. Zero is the default of each field but `topic`.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Record {
    /// The name of the topic.
    pub topic: *const c_char,
    /// The key, or NULL. Records with the same key go to the same partition, the one that Java's producer chooses.
    pub key: *const c_void,
    /// The size of the key in bytes.
    pub key_size: usize,
    /// The value. NULL, with a size of 0, deletes the key in a compacted topic.
    pub value: *const c_void,
    /// The size of the value in bytes.
    pub value_size: usize,
    /// The headers, or NULL.
    pub headers: *const Header,
    /// The number of headers, up to KAFKA_EDGE_MAX_HEADERS.
    pub header_count: usize,
    /// The time of the measurement in milliseconds since 1970. With 0 or less, the record gets the time at which it is sent. It also
    /// does with another time before 2020, such as an uptime, and the status then has KAFKA_EDGE_ERROR_CLOCK_NOT_SET.
    pub timestamp_ms: i64,
    /// The partition, if `has_partition` is set. Otherwise, it must be 0.
    pub partition: i32,
    /// `false` lets the client choose the partition.
    pub has_partition: bool,
}

/// Identifies a record that a client has taken. It can be copied, and needs no release.
///
/// It is valid until that client ends, so do not keep it over a restart. Another client refuses it, unless that has started in the
/// same memory at the same reading of the clock.
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Ticket {
    /// Private.
    pub opaque: [u64; 4],
}

/// Takes a record. The client sends it in kafka_edge_process(), as often as it takes, and the cluster writes it once.
///
/// Sets `*ticket`, unless that is NULL. After an error, the record was not taken: KAFKA_EDGE_ERROR_FULL, _TOO_LARGE, _TOPIC or
/// _TOO_MANY_HEADERS. The network is never a reason.
///
/// Ownership: The record is copied, with all that it points to. `ticket` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_produce(
    kafka: *mut Client,
    record: *const Record,
    ticket: *mut Ticket,
) -> c_int {
    respond(|| {
        // SAFETY: The caller lends the pointer for the call.
        let ticket = (!ticket.is_null()).then(|| unsafe { output(ticket) }).transpose()?;
        // After an error, the ticket of an earlier record must not answer for this one.
        let ticket = ticket.map(|ticket| ticket.write(Ticket { opaque: [0; 4] }));
        let mut headers = [RecordHeader::default(); KAFKA_EDGE_MAX_HEADERS];
        // SAFETY: The caller passes a client, and lends the record and all that it points to for the call.
        let (mut state, record) = unsafe { (enter(kafka)?, input(record)?) };
        // SAFETY: Likewise.
        let (topic, contents) = unsafe { (text(record.topic)?, record.read(&mut headers)?) };
        let (running, _) = state.running()?;
        let timestamp = if record.timestamp_ms == 0 { -1 } else { record.timestamp_ms };
        let taken = running.poller.kafka().try_send_at(topic, contents, timestamp);
        let words = taken.map_err(code_of_refusal)?.to_words();
        if let Some(ticket) = ticket {
            let [first, second, third] = words;
            ticket.opaque = [first, second, third, check_word(running, words)];
        }
        Ok(KAFKA_EDGE_OK)
    })
}

fn code_of_refusal(error: SendError) -> c_int {
    match error {
        SendError::Full => KAFKA_EDGE_ERROR_FULL,
        SendError::TooLarge { .. } => KAFKA_EDGE_ERROR_TOO_LARGE,
        SendError::Topics => KAFKA_EDGE_ERROR_TOPIC,
    }
}

impl Record {
    /// Returns the record, with its headers in `room`. Its pointers are as the module `pointers` requires.
    unsafe fn read<'r>(&self, room: &'r mut [RecordHeader<'r>]) -> Result<kafka_edge::Record<'r>> {
        let partition = match (self.has_partition, self.partition) {
            (true, index @ 0..) => Some(index),
            (false, 0) => None,
            _ => return Err(KAFKA_EDGE_ERROR_ARGUMENT),
        };
        let headers = room.get_mut(..self.header_count).ok_or(KAFKA_EDGE_ERROR_TOO_MANY_HEADERS)?;
        // SAFETY: The contract is the same.
        unsafe {
            for (header, given) in headers.iter_mut().zip(array(self.headers, self.header_count)?) {
                header.key =
                    nullable(given.key.cast(), given.key_size)?.ok_or(KAFKA_EDGE_ERROR_NULL)?;
                str::from_utf8(header.key).map_err(|_| KAFKA_EDGE_ERROR_UTF8)?;
                header.value = nullable(given.value, given.value_size)?;
            }
            let (key, value) =
                (nullable(self.key, self.key_size)?, nullable(self.value, self.value_size)?);
            Ok(kafka_edge::Record { key, value, headers, partition })
        }
    }
}

/// Tells what became of a record.
///
/// - KAFKA_EDGE_OK: The cluster has it.
/// - KAFKA_EDGE_PENDING: It waits, or is on its way. There is no delivery timeout.
/// - KAFKA_EDGE_ERROR_TOO_LARGE or _RECORD_REFUSED: The cluster will never have it.
/// - KAFKA_EDGE_ERROR_OUTCOME_UNKNOWN: So many records were refused since that the client cannot tell. The counts stay exact.
///
/// Ownership: `ticket` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_check_delivery(
    kafka: *mut Client,
    ticket: *const Ticket,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the ticket for the call.
        let (mut state, ticket) = unsafe { (enter(kafka)?, input(ticket)?) };
        let (running, _) = state.running()?;
        match running.poller.kafka().try_outcome(ticket.redeem(running)?) {
            None => Ok(KAFKA_EDGE_PENDING),
            Some(Outcome::Delivered) => Ok(KAFKA_EDGE_OK),
            Some(Outcome::Refused(Reason::TooLarge)) => Err(KAFKA_EDGE_ERROR_TOO_LARGE),
            Some(Outcome::Refused(Reason::Invalid)) => Err(KAFKA_EDGE_ERROR_RECORD_REFUSED),
            Some(_) => Err(KAFKA_EDGE_ERROR_OUTCOME_UNKNOWN),
        }
    })
}

/// Returns KAFKA_EDGE_OK once a loss of power no longer changes what becomes of a record, and KAFKA_EDGE_PENDING before. That is
/// once the store has it or, without a store, once it is delivered or refused.
///
/// Ownership: `ticket` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_check_stored(
    kafka: *mut Client,
    ticket: *const Ticket,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the ticket for the call.
        let (mut state, ticket) = unsafe { (enter(kafka)?, input(ticket)?) };
        let (running, _) = state.running()?;
        Ok(ok_if(running.poller.kafka().is_stored(ticket.redeem(running)?)))
    })
}

/// Ends the linger of batches. Returns KAFKA_EDGE_OK once all records are delivered or refused, and KAFKA_EDGE_PENDING before.
///
/// Ownership: Nothing changes hands.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_flush(kafka: *mut Client) -> c_int {
    // SAFETY: The caller passes a client.
    respond(|| Ok(ok_if(unsafe { started(kafka)? }.try_flush().is_some())))
}

impl Ticket {
    fn redeem(&self, running: &Running) -> Result<kafka_edge::Ticket> {
        let [words @ .., check] = self.opaque;
        let is_own = check == check_word(running, words);
        is_own.then(|| kafka_edge::Ticket::from_words(words)).ok_or(KAFKA_EDGE_ERROR_TICKET)
    }
}

/// Returns a number, never 0, by which a client knows its tickets. It would call a blank or foreign one delivered.
fn check_word(running: &Running, words: [u64; 3]) -> u64 {
    const ODD: u64 = 0x9e37_79b9_7f4a_7c15;
    words
        .iter()
        .fold(running.ticket_salt, |sum, word| (sum ^ word).wrapping_mul(ODD).rotate_left(32))
        | 1
}
