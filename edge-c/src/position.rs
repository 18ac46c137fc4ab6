//! The positions in a subscription: seeks, and the distance to the end.

use crate::cause::code_of_result;
use crate::client::Client;
use crate::code::*;
use crate::pointers::output;
use crate::subscribe::{KAFKA_EDGE_NEWEST, KAFKA_EDGE_OLDEST, consumer};
use core::ffi::{c_char, c_int};
use core::mem::ManuallyDrop;
use kafka_edge::{Consumer, StartAt};

/// Continues a partition at an offset, at KAFKA_EDGE_OLDEST or at KAFKA_EDGE_NEWEST.
///
/// Returns KAFKA_EDGE_PENDING, and changes nothing, until the client knows its partitions and their committed offsets. Returns
/// KAFKA_EDGE_ERROR_NOT_ASSIGNED if it does not read the partition.
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_seek(
    kafka: *mut Client,
    topic: *const c_char,
    partition: i32,
    offset: i64,
) -> c_int {
    let target = match offset {
        KAFKA_EDGE_OLDEST => StartAt::Oldest,
        KAFKA_EDGE_NEWEST => StartAt::Newest,
        _ => StartAt::Offset(offset),
    };
    // SAFETY: The caller passes a client, and lends the string for the call.
    respond(|| seek(unsafe { consumer(kafka, topic)? }, partition, target))
}

/// Continues a partition at its first record whose timestamp is at least `unix_ms`, or else at its end. Otherwise like
/// kafka_edge_seek().
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_seek_time(
    kafka: *mut Client,
    topic: *const c_char,
    partition: i32,
    unix_ms: i64,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the string for the call.
    respond(|| seek(unsafe { consumer(kafka, topic)? }, partition, StartAt::Time(unix_ms)))
}

fn seek(
    mut consumer: ManuallyDrop<Consumer<'_>>,
    partition: i32,
    target: StartAt,
) -> Result<c_int> {
    code_of_result(consumer.try_seek(partition, target))
}

/// Returns KAFKA_EDGE_OK if the program has consumed all records that the brokers have lately had, and otherwise
/// KAFKA_EDGE_PENDING. After a start at KAFKA_EDGE_NEWEST, this also tells that no later record is skipped.
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_check_caught_up(
    kafka: *mut Client,
    topic: *const c_char,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the string for the call.
    respond(|| Ok(ok_if(unsafe { consumer(kafka, topic)? }.is_caught_up())))
}

/// Sets `*lag` to the number of records that the client's partitions of a topic had left at the last Fetch response. Returns
/// KAFKA_EDGE_PENDING while that is not known.
///
/// Ownership: Both pointers are borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_get_lag(
    kafka: *mut Client,
    topic: *const c_char,
    lag: *mut u64,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends both pointers for the call.
        let (consumer, lag) = unsafe { (consumer(kafka, topic)?, output(lag)?) };
        let known = consumer.lag();
        lag.write(known.unwrap_or(0));
        Ok(ok_if(known.is_some()))
    })
}
