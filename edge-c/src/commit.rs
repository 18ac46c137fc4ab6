//! The commits that the program asks for.

use crate::cause::code_of_result;
use crate::client::{Client, running};
use crate::code::*;
use crate::subscribe::consumer;
use core::ffi::{c_char, c_int};

/// Commits the records that the program has consumed from a topic, including the last. Returns KAFKA_EDGE_OK once the store or the
/// group has the offsets, and KAFKA_EDGE_PENDING before.
///
/// Returns KAFKA_EDGE_ERROR_PARTITION_LOST if a partition with uncommitted records was lost. Those come again, unless they already
/// have. Commits then fail until the next kafka_edge_consume(), so call that, and commit again.
///
/// Returns KAFKA_EDGE_ERROR_UNREAD_RECORD if the commit has ended before a long record that is neither read nor skipped.
///
/// Returns KAFKA_EDGE_ERROR_NO_OFFSET_STORE if the client has neither a group nor a store. If the group refuses the offsets or the
/// store fails, the client keeps trying. Meanwhile, this returns the error.
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_commit(kafka: *mut Client, topic: *const c_char) -> c_int {
    // SAFETY: The caller passes a client, and lends the string for the call.
    respond(|| code_of_result(unsafe { consumer(kafka, topic)? }.try_commit()))
}

/// Commits the records of a partition before `offset`, which is that of the last processed record plus 1. It needs
/// KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT at 0, and returns KAFKA_EDGE_ERROR_CALL_ORDER with 1. Otherwise like kafka_edge_commit().
///
/// Returns KAFKA_EDGE_ERROR_ARGUMENT if the program has not consumed up to `offset`, and KAFKA_EDGE_ERROR_NOT_ASSIGNED if the client
/// does not have the partition. An `offset` below the last commit moves the commit back.
///
/// Ownership: `topic` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_commit_offset(
    kafka: *mut Client,
    topic: *const c_char,
    partition: i32,
    offset: i64,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the string for the call.
        let (mut consumer, running) = unsafe { (consumer(kafka, topic)?, running(kafka)?) };
        if running.commits.are_automatic() && running.commits.have_offset_store() {
            return Err(KAFKA_EDGE_ERROR_CALL_ORDER);
        }
        code_of_result(consumer.try_commit_offsets(&[(partition, offset)]))
    })
}
