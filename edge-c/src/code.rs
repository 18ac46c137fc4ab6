//! The codes that functions return, and their texts. A released code keeps its number.

use crate::common::texts;
use core::ffi::{c_char, c_int};

pub(crate) use crate::common::{Result, respond};
// The module `pointers` knows its errors by these names.
pub(crate) use {
    KAFKA_EDGE_ERROR_ARGUMENT as ARGUMENT, KAFKA_EDGE_ERROR_MISALIGNED as MISALIGNED,
    KAFKA_EDGE_ERROR_NULL as NULL, KAFKA_EDGE_ERROR_UTF8 as UTF8,
};

/// Returns the code for something that a program waits for.
pub(crate) fn ok_if(has_happened: bool) -> c_int {
    if has_happened { KAFKA_EDGE_OK } else { KAFKA_EDGE_PENDING }
}

// Results that are no errors.

/// The call has succeeded.
pub const KAFKA_EDGE_OK: c_int = 0;
/// Not yet. Call kafka_edge_process(), and ask again.
pub const KAFKA_EDGE_PENDING: c_int = 1;
/// Work is left, but a loss of power loses nothing. See kafka_edge_finish().
pub const KAFKA_EDGE_SAFE: c_int = 2;
/// The message has only the beginning of a record. See kafka_edge_consume().
pub const KAFKA_EDGE_LONG: c_int = 3;
/// Records cannot be read. See kafka_edge_consume().
pub const KAFKA_EDGE_MISSED: c_int = 4;
/// The client reads a partition from now on. See kafka_edge_consume().
pub const KAFKA_EDGE_ASSIGNED: c_int = 5;
/// No more records of a partition follow, so commit now. See kafka_edge_consume().
pub const KAFKA_EDGE_REVOKED: c_int = 6;
/// The client has lost its partitions without a chance to commit. See kafka_edge_consume().
pub const KAFKA_EDGE_LOST: c_int = 7;
/// The client cannot read until a setting or a permission changes, and keeps trying. See kafka_edge_consume().
pub const KAFKA_EDGE_PROBLEM: c_int = 8;

// Errors begin below the negated values of `errno`, which drivers return and callbacks pass on.

// Mistakes of the caller.

/// A required pointer or callback is NULL.
pub const KAFKA_EDGE_ERROR_NULL: c_int = -201;
/// A pointer is not aligned for its type, or the client's memory is not aligned to 8 bytes.
pub const KAFKA_EDGE_ERROR_MISALIGNED: c_int = -202;
/// The client was closed, moved or never initialized.
pub const KAFKA_EDGE_ERROR_NOT_A_CLIENT: c_int = -203;
/// The call is out of order. Options go before kafka_edge_start(), and most other calls after it.
pub const KAFKA_EDGE_ERROR_CALL_ORDER: c_int = -204;
/// A callback has called its own client.
pub const KAFKA_EDGE_ERROR_IN_CALLBACK: c_int = -205;
/// A string is not UTF-8.
pub const KAFKA_EDGE_ERROR_UTF8: c_int = -206;
/// An argument is out of its range.
pub const KAFKA_EDGE_ERROR_ARGUMENT: c_int = -207;
/// The memory is too small for the slots, the options and 2,048 bytes of buffers.
pub const KAFKA_EDGE_ERROR_MEMORY: c_int = -208;
/// The text does not fit into the buffer.
pub const KAFKA_EDGE_ERROR_TRUNCATED: c_int = -209;
/// The flash does not suit the library's page and word sizes, or is too small. See kafka_edge_flash.
pub const KAFKA_EDGE_ERROR_FLASH_GEOMETRY: c_int = -210;
/// The ticket is blank, damaged or from another client.
pub const KAFKA_EDGE_ERROR_TICKET: c_int = -211;
/// The client has not subscribed to the topic.
pub const KAFKA_EDGE_ERROR_NOT_SUBSCRIBED: c_int = -212;
/// A record has more than KAFKA_EDGE_MAX_HEADERS headers.
pub const KAFKA_EDGE_ERROR_TOO_MANY_HEADERS: c_int = -213;
/// The program has used the topic since the start.
pub const KAFKA_EDGE_ERROR_TOPIC_IN_USE: c_int = -214;
/// The client has a group or a store, so it can subscribe only if KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT was set before the start.
pub const KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET: c_int = -215;

// Records.

/// There is no room for the record now. Call kafka_edge_process(), and try again.
pub const KAFKA_EDGE_ERROR_FULL: c_int = -220;
/// The record is too large for the client's memory, the store or the topic.
pub const KAFKA_EDGE_ERROR_TOO_LARGE: c_int = -221;
/// The topic is invalid, missing or forbidden, or has no slot. See the status.
pub const KAFKA_EDGE_ERROR_TOPIC: c_int = -222;
/// The topic has refused the record, or the store has lost or dropped it.
pub const KAFKA_EDGE_ERROR_RECORD_REFUSED: c_int = -223;
/// The client no longer knows whether the record was delivered or refused.
pub const KAFKA_EDGE_ERROR_OUTCOME_UNKNOWN: c_int = -224;

// Connections. A transport can return these.

/// The transport cannot connect, or has failed.
pub const KAFKA_EDGE_ERROR_UNREACHABLE: c_int = -230;
/// The host name has no address.
pub const KAFKA_EDGE_ERROR_HOST_NOT_FOUND: c_int = -231;
/// The connection was refused.
pub const KAFKA_EDGE_ERROR_CONNECTION_REFUSED: c_int = -232;
/// The broker has not accepted the connection, or not responded, in time.
pub const KAFKA_EDGE_ERROR_TIMED_OUT: c_int = -233;
/// The connection was closed. If it always is, the broker may expect TLS, SASL or another client certificate.
pub const KAFKA_EDGE_ERROR_DISCONNECTED: c_int = -234;
/// TLS has failed for a reason without a code of its own.
pub const KAFKA_EDGE_ERROR_TLS: c_int = -240;
/// The broker's certificate is not from a trusted CA.
pub const KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA: c_int = -241;
/// The broker's certificate is for another host name.
pub const KAFKA_EDGE_ERROR_TLS_WRONG_NAME: c_int = -242;
/// The broker's certificate has expired, or is not valid yet.
pub const KAFKA_EDGE_ERROR_TLS_EXPIRED: c_int = -243;
/// The broker's certificate is not accepted.
pub const KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE: c_int = -244;
/// The broker supports none of the client's TLS versions.
pub const KAFKA_EDGE_ERROR_TLS_VERSION: c_int = -245;
/// The broker needs an algorithm or a TLS version that the client lacks.
pub const KAFKA_EDGE_ERROR_TLS_ALGORITHM: c_int = -246;
/// The broker does not answer with TLS. The port may be plaintext.
pub const KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE: c_int = -247;
/// The broker requires a client certificate.
pub const KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED: c_int = -248;
/// The broker refuses the client certificate.
pub const KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REFUSED: c_int = -249;

// Settings and the cluster.

/// An address is not a host and a port, such as kafka-1:9092.
pub const KAFKA_EDGE_ERROR_ADDRESS: c_int = -260;
/// The bootstrap list or the port asks for TLS, and the transport does not encrypt.
pub const KAFKA_EDGE_ERROR_TLS_REQUIRED: c_int = -261;
/// SASL has failed. kafka_edge_get_problem() has the broker's error code.
pub const KAFKA_EDGE_ERROR_AUTHENTICATION: c_int = -262;
/// A broker has refused a request. kafka_edge_get_problem() has its error code.
pub const KAFKA_EDGE_ERROR_BROKER: c_int = -263;
/// The broker supports none of the client's versions of an API.
pub const KAFKA_EDGE_ERROR_UNSUPPORTED_API: c_int = -264;
/// The cluster was replaced, so the producer id and the offsets begin anew.
pub const KAFKA_EDGE_ERROR_CLUSTER_REPLACED: c_int = -265;
/// A topic name is not 1 to 249 letters, digits, '.', '_' and '-'.
pub const KAFKA_EDGE_ERROR_TOPIC_NAME: c_int = -266;
/// Too few slots for topics and partitions. Raise KAFKA_EDGE_OPTION_PRODUCER_SLOTS.
pub const KAFKA_EDGE_ERROR_PRODUCER_SLOTS: c_int = -267;
/// Too few slots for partitions to consume. Raise KAFKA_EDGE_OPTION_CONSUMER_SLOTS.
pub const KAFKA_EDGE_ERROR_CONSUMER_SLOTS: c_int = -268;
/// A name, a setting, a request or a response does not fit. Give the client more memory.
pub const KAFKA_EDGE_ERROR_BUFFERS: c_int = -269;
/// A broker has sent a response that cannot be decoded.
pub const KAFKA_EDGE_ERROR_UNDECODABLE: c_int = -270;
/// The clock or a record's timestamp is before 2020, and is ignored, since retention would delete such records at once. They get the
/// client's time, or no timestamp. Set the clock, and give all times in milliseconds since 1970.
pub const KAFKA_EDGE_ERROR_CLOCK_NOT_SET: c_int = -271;

// Consumers.

/// The topic has gained several partitions. If it has grown in steps, the key has had records in one that the client does not read.
pub const KAFKA_EDGE_ERROR_KEY_MAY_HAVE_MOVED: c_int = -276;
/// The value of a long record was damaged or cannot be read to its end. The record comes again, unless it is gone.
pub const KAFKA_EDGE_ERROR_INCOMPLETE_VALUE: c_int = -277;
/// A long record is neither read nor skipped, so commits end before it, and later records wait.
pub const KAFKA_EDGE_ERROR_UNREAD_RECORD: c_int = -278;
/// The group's rebalance waits for a commit of the consumed records. The status names the topic.
pub const KAFKA_EDGE_ERROR_REBALANCE_HELD_UP: c_int = -279;
/// Records were skipped: their batch needs more memory or a missing codec, or is damaged.
pub const KAFKA_EDGE_ERROR_UNREADABLE: c_int = -280;
/// The topic was recreated, and is read from its start.
pub const KAFKA_EDGE_ERROR_TOPIC_RECREATED: c_int = -281;
/// The log was truncated, and is read again from there.
pub const KAFKA_EDGE_ERROR_LOG_TRUNCATED: c_int = -282;
/// A member of a group cannot choose its partitions.
pub const KAFKA_EDGE_ERROR_IN_GROUP: c_int = -283;
/// The client has already subscribed to other partitions of the topic.
pub const KAFKA_EDGE_ERROR_OTHER_PARTITIONS: c_int = -284;
/// The client does not read this partition.
pub const KAFKA_EDGE_ERROR_NOT_ASSIGNED: c_int = -285;
/// A partition was lost before its commit, so its records come again.
pub const KAFKA_EDGE_ERROR_PARTITION_LOST: c_int = -286;
/// The client has neither a group nor a store to commit to.
pub const KAFKA_EDGE_ERROR_NO_OFFSET_STORE: c_int = -287;
/// The client is out of its group: its session has expired, or the program has not consumed within the poll interval.
pub const KAFKA_EDGE_ERROR_MEMBERSHIP_ENDED: c_int = -288;
/// Requests wait, since a rebalance or a broker's quota blocks the connection.
pub const KAFKA_EDGE_ERROR_CONNECTION_BLOCKED: c_int = -289;

// The store.

/// The flash fails. Records wait in memory meanwhile.
pub const KAFKA_EDGE_ERROR_FLASH: c_int = -290;
/// The store has lost records.
pub const KAFKA_EDGE_ERROR_RECORDS_LOST: c_int = -291;
/// The store has lost a part of the client's state.
pub const KAFKA_EDGE_ERROR_STATE_LOST: c_int = -292;
/// The store has a newer format. Update the program, or erase the store.
pub const KAFKA_EDGE_ERROR_STORE_FORMAT: c_int = -293;
/// The store's region was shifted or shrunk, or has other page or word sizes. Restore it, or erase the store.
pub const KAFKA_EDGE_ERROR_STORE_REGION: c_int = -294;
/// The store's buffer is too small. Raise KAFKA_EDGE_FLASH_BUFFER_SIZE.
pub const KAFKA_EDGE_ERROR_STORE_BUFFER: c_int = -295;
/// The store has no room for the client's state.
pub const KAFKA_EDGE_ERROR_STORE_TOO_SMALL: c_int = -296;
/// Too few pages keep what is written to them: the flash is worn out, or its callbacks are wrong.
pub const KAFKA_EDGE_ERROR_FLASH_WORN_OUT: c_int = -297;
/// The store has records of another device. Send or discard them.
pub const KAFKA_EDGE_ERROR_INHERITED: c_int = -298;
/// Another failure. See the status.
pub const KAFKA_EDGE_ERROR_OTHER: c_int = -299;

/// Returns a line of English for any code. It is never NULL.
///
/// Ownership: The string is constant, and lasts as long as the program.
/// Threads: Any, at any time.
#[unsafe(no_mangle)]
pub extern "C" fn kafka_edge_code_text(code: c_int) -> *const c_char {
    text_of(code).as_ptr()
}

texts! {
    KAFKA_EDGE_OK => "success",
    KAFKA_EDGE_PENDING => "not yet",
    KAFKA_EDGE_SAFE => "work is left, but the power can go",
    KAFKA_EDGE_LONG => "the record is larger than the buffer",
    KAFKA_EDGE_MISSED => "records were missed",
    KAFKA_EDGE_ASSIGNED => "a partition was assigned",
    KAFKA_EDGE_REVOKED => "a partition is revoked",
    KAFKA_EDGE_LOST => "the partitions were lost",
    KAFKA_EDGE_PROBLEM => "the topic cannot be read; see the status",
    KAFKA_EDGE_ERROR_NULL => "a required pointer or callback is NULL",
    KAFKA_EDGE_ERROR_MISALIGNED => "a pointer is misaligned; the client's memory needs 8 bytes",
    KAFKA_EDGE_ERROR_NOT_A_CLIENT => "the client was closed, moved or never initialized",
    KAFKA_EDGE_ERROR_CALL_ORDER => "the call is out of order, such as an option after kafka_edge_start(), or a record before it",
    KAFKA_EDGE_ERROR_IN_CALLBACK => "a callback has called its own client",
    KAFKA_EDGE_ERROR_UTF8 => "a string is not UTF-8",
    KAFKA_EDGE_ERROR_ARGUMENT => "an argument is out of its range",
    KAFKA_EDGE_ERROR_MEMORY => "the memory is too small for the slots, the options and 2,048 bytes of buffers",
    KAFKA_EDGE_ERROR_TRUNCATED => "the text does not fit into the buffer",
    KAFKA_EDGE_ERROR_FLASH_GEOMETRY => "the flash does not suit KAFKA_EDGE_FLASH_PAGE_SIZE and KAFKA_EDGE_FLASH_WORD_SIZE, or has less than four such pages",
    KAFKA_EDGE_ERROR_TICKET => "the ticket is not from this client",
    KAFKA_EDGE_ERROR_NOT_SUBSCRIBED => "the client has not subscribed to the topic",
    KAFKA_EDGE_ERROR_TOO_MANY_HEADERS => "a record has more than KAFKA_EDGE_MAX_HEADERS headers",
    KAFKA_EDGE_ERROR_TOPIC_IN_USE => "the program has used the topic since the start",
    KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET => "set KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT before kafka_edge_start(): 0 if the program commits, 1 if the client does",
    KAFKA_EDGE_ERROR_FULL => "there is no room for the record now",
    KAFKA_EDGE_ERROR_TOO_LARGE => "the record is too large for the client's memory, the store or the topic",
    KAFKA_EDGE_ERROR_TOPIC => "the topic is invalid, missing or forbidden, or has no slot; see the status",
    KAFKA_EDGE_ERROR_RECORD_REFUSED => "the topic has refused the record, or the store has lost or dropped it",
    KAFKA_EDGE_ERROR_OUTCOME_UNKNOWN => "the client no longer knows whether the record was delivered or refused",
    KAFKA_EDGE_ERROR_UNREACHABLE => "no connection",
    KAFKA_EDGE_ERROR_HOST_NOT_FOUND => "the host name has no address",
    KAFKA_EDGE_ERROR_CONNECTION_REFUSED => "the connection was refused",
    KAFKA_EDGE_ERROR_TIMED_OUT => "timed out",
    KAFKA_EDGE_ERROR_DISCONNECTED => "the connection was closed",
    KAFKA_EDGE_ERROR_TLS => "TLS failed",
    KAFKA_EDGE_ERROR_TLS_UNKNOWN_CA => "the broker's certificate is not from a trusted CA",
    KAFKA_EDGE_ERROR_TLS_WRONG_NAME => "the broker's certificate is for another host name",
    KAFKA_EDGE_ERROR_TLS_EXPIRED => "the broker's certificate has expired, or is not valid yet",
    KAFKA_EDGE_ERROR_TLS_BAD_CERTIFICATE => "the broker's certificate is not accepted",
    KAFKA_EDGE_ERROR_TLS_VERSION => "the broker supports none of the client's TLS versions",
    KAFKA_EDGE_ERROR_TLS_ALGORITHM => "the broker needs an algorithm or a TLS version that the client lacks",
    KAFKA_EDGE_ERROR_TLS_NO_HANDSHAKE => "the broker does not answer with TLS; the port may be plaintext",
    KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REQUIRED => "the broker requires a client certificate",
    KAFKA_EDGE_ERROR_TLS_CERTIFICATE_REFUSED => "the broker refuses the client certificate",
    KAFKA_EDGE_ERROR_ADDRESS => "an address is not a host and a port, such as kafka-1:9092",
    KAFKA_EDGE_ERROR_TLS_REQUIRED => "the bootstrap list or the port asks for TLS, and the transport does not encrypt",
    KAFKA_EDGE_ERROR_AUTHENTICATION => "authentication failed",
    KAFKA_EDGE_ERROR_BROKER => "a broker has refused a request",
    KAFKA_EDGE_ERROR_UNSUPPORTED_API => "the broker supports none of the client's versions of an API",
    KAFKA_EDGE_ERROR_CLUSTER_REPLACED => "the cluster was replaced, so the producer id and the offsets begin anew",
    KAFKA_EDGE_ERROR_TOPIC_NAME => "a topic name is not 1 to 249 letters, digits, '.', '_' and '-'",
    KAFKA_EDGE_ERROR_PRODUCER_SLOTS => "too few slots for topics and partitions; raise KAFKA_EDGE_OPTION_PRODUCER_SLOTS",
    KAFKA_EDGE_ERROR_CONSUMER_SLOTS => "too few slots for partitions to consume; raise KAFKA_EDGE_OPTION_CONSUMER_SLOTS",
    KAFKA_EDGE_ERROR_BUFFERS => "a name, a setting, a request or a response does not fit; give the client more memory",
    KAFKA_EDGE_ERROR_UNDECODABLE => "a broker has sent a response that cannot be decoded",
    KAFKA_EDGE_ERROR_CLOCK_NOT_SET => "a time before 2020 is ignored; set the clock, and give timestamps in milliseconds since 1970",
    KAFKA_EDGE_ERROR_KEY_MAY_HAVE_MOVED => "the key may have used a partition that is not read",
    KAFKA_EDGE_ERROR_INCOMPLETE_VALUE => "the value of a long record is damaged or incomplete",
    KAFKA_EDGE_ERROR_UNREAD_RECORD => "a long record waits for kafka_edge_consume_rest() or kafka_edge_skip_rest()",
    KAFKA_EDGE_ERROR_REBALANCE_HELD_UP => "the rebalance waits for a commit of the consumed records",
    KAFKA_EDGE_ERROR_UNREADABLE => "records were skipped: their batch needs more memory or a missing codec, or is damaged",
    KAFKA_EDGE_ERROR_TOPIC_RECREATED => "the topic was recreated, and is read from its start",
    KAFKA_EDGE_ERROR_LOG_TRUNCATED => "the log was truncated, and is read again from there",
    KAFKA_EDGE_ERROR_IN_GROUP => "a member of a group cannot choose its partitions",
    KAFKA_EDGE_ERROR_OTHER_PARTITIONS => "the client has already subscribed to other partitions of the topic",
    KAFKA_EDGE_ERROR_NOT_ASSIGNED => "the client does not read this partition",
    KAFKA_EDGE_ERROR_PARTITION_LOST => "a partition was lost before the commit, so its records come again",
    KAFKA_EDGE_ERROR_NO_OFFSET_STORE => "there is neither a group nor a store to commit to",
    KAFKA_EDGE_ERROR_MEMBERSHIP_ENDED => "the session has expired, or no poll came within max.poll.interval.ms",
    KAFKA_EDGE_ERROR_CONNECTION_BLOCKED => "requests wait for a rebalance or a broker's quota",
    KAFKA_EDGE_ERROR_FLASH => "the flash fails",
    KAFKA_EDGE_ERROR_RECORDS_LOST => "the store has lost records",
    KAFKA_EDGE_ERROR_STATE_LOST => "the store has lost a part of the client's state",
    KAFKA_EDGE_ERROR_STORE_FORMAT => "the store has a newer format; update the program, or erase the store",
    KAFKA_EDGE_ERROR_STORE_REGION => "the store's region was shifted or shrunk, or has other page or word sizes; restore it, or erase the store",
    KAFKA_EDGE_ERROR_STORE_BUFFER => "the store's buffer is too small; raise KAFKA_EDGE_FLASH_BUFFER_SIZE",
    KAFKA_EDGE_ERROR_STORE_TOO_SMALL => "the store has no room for the client's state",
    KAFKA_EDGE_ERROR_FLASH_WORN_OUT => "the flash is worn out",
    KAFKA_EDGE_ERROR_INHERITED => "the store has records of another device; send or discard them",
    KAFKA_EDGE_ERROR_OTHER => "another failure; see the status",
}
