//! Subscriptions, and the membership in a group.

use crate::cause::code_of;
use crate::client::{Client, running, started};
use crate::code::*;
use crate::pointers::{array, nullable, text};
use core::ffi::{c_char, c_int, c_void};
use core::mem::{self, ManuallyDrop};
use kafka_edge::{Cause, Consumer, Selection, SelectionFault, Start};

/// In place of an offset: the next record that is written, once the client has reached the leader.
pub const KAFKA_EDGE_NEWEST: i64 = -1;
/// In place of an offset: the oldest record of the partition.
pub const KAFKA_EDGE_OLDEST: i64 = -2;

/// Reads all partitions of a topic or, in a group, those that the group assigns.
///
/// Reading continues at the offsets that the store or the group has. Without those, it begins at `start`: KAFKA_EDGE_OLDEST,
/// KAFKA_EDGE_NEWEST, or an offset. The topic counts against KAFKA_EDGE_OPTION_PRODUCER_SLOTS, and each partition needs one of the
/// KAFKA_EDGE_OPTION_CONSUMER_SLOTS. If the topic turns out to have more partitions, it is not read, and the status says so. A
/// subscription lasts as long as the client. Without automatic commits, subscribing again goes back to the last commit.
///
/// Returns KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET if the client has a group or a store, and KAFKA_EDGE_OPTION_ENABLE_AUTO_COMMIT is
/// not set. If a partition has no committed offset, the client always commits its start first, so that a restart skips no record.
///
/// Ownership: `topic` is copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_subscribe(
    kafka: *mut Client,
    topic: *const c_char,
    start: i64,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the string for the call.
    respond(|| unsafe { subscribe(kafka, topic, Selection::new(), start) })
}

/// Reads only the partition that gets the records with this key, such as the commands for one device. That partition also has
/// other keys, so compare them. It does not work in a group. Otherwise like kafka_edge_subscribe().
///
/// Ownership: `topic` is copied, and `key` is borrowed.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_subscribe_key(
    kafka: *mut Client,
    topic: *const c_char,
    key: *const c_void,
    key_size: usize,
    start: i64,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the string and the key for the call.
    respond(|| unsafe {
        let key = nullable(key, key_size)?.ok_or(KAFKA_EDGE_ERROR_NULL)?;
        subscribe(kafka, topic, Selection::new().key(key), start)
    })
}

/// Reads only these `count` partitions, like `assign` in Java's consumer. It does not work in a group. Otherwise like
/// kafka_edge_subscribe().
///
/// Ownership: `topic` and `partitions` are copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_subscribe_partitions(
    kafka: *mut Client,
    topic: *const c_char,
    partitions: *const i32,
    count: usize,
    start: i64,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the string and the array for the call.
    respond(|| unsafe {
        subscribe(kafka, topic, Selection::new().partitions(array(partitions, count)?), start)
    })
}

/// The pointers are as [`started`] and [`text`] require.
unsafe fn subscribe(
    kafka: *mut Client,
    topic: *const c_char,
    selection: Selection<'_>,
    start: i64,
) -> Result<c_int> {
    // SAFETY: The contract is the same.
    let (mut running, topic) = unsafe { (running(kafka)?, text(topic)?) };
    let commits = running.commits;
    if commits.have_offset_store() && commits.enable_auto_commit.is_none() {
        return Err(KAFKA_EDGE_ERROR_AUTO_COMMIT_UNSET);
    }
    let kafka = running.poller.kafka();
    let selection = match start {
        KAFKA_EDGE_OLDEST => selection.start(Start::Oldest),
        KAFKA_EDGE_NEWEST => selection.start(Start::Newest),
        0.. => selection.start_offset(start),
        _ => return Err(KAFKA_EDGE_ERROR_ARGUMENT),
    };
    let mut subscribed = kafka.subscribe(topic, selection);
    if let Err(Cause::Selection(SelectionFault::InUse)) = subscribed {
        // A new consumer goes back to the last commit, and joins the group.
        if commits.are_automatic() && !running.has_left {
            return Ok(KAFKA_EDGE_OK);
        }
        drop(kafka.consumer(topic).map(ManuallyDrop::into_inner));
        subscribed = kafka.subscribe(topic, selection);
    }
    // C names a consumer by its topic.
    mem::forget(subscribed.map_err(code_of)?);
    running.has_left = false;
    if commits.are_automatic() && commits.has_store && !commits.has_group {
        running.store_timer.start();
    }
    Ok(KAFKA_EDGE_OK)
}

/// Returns the consumer of a topic. The pointers are as [`started`] and [`text`] require.
#[inline(never)]
pub(crate) unsafe fn consumer(
    kafka: *mut Client,
    topic: *const c_char,
) -> Result<ManuallyDrop<Consumer<'static>>> {
    // SAFETY: The contract is the same.
    let (kafka, topic) = unsafe { (started(kafka)?, text(topic)?) };
    kafka.consumer(topic).ok_or(KAFKA_EDGE_ERROR_NOT_SUBSCRIBED)
}

/// Leaves the group, so that its other members get the partitions at once. Call it before the device sleeps for more
/// than half a minute. Returns KAFKA_EDGE_OK once the coordinator knows it, and KAFKA_EDGE_PENDING before. The next
/// kafka_edge_subscribe() joins again.
///
/// With automatic commits, this first commits all consumed records, including the last. Without them, call kafka_edge_commit() first.
///
/// Ownership: Nothing changes hands.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_leave_group(kafka: *mut Client) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client.
        let mut running = unsafe { running(kafka)? };
        let kafka = running.poller.kafka();
        if running.commits.are_automatic() && running.commits.has_group {
            // The program asks for no further record, so it has gone past its last ones too.
            kafka.mark_all_polled();
            running.has_left = true;
        }
        Ok(ok_if(kafka.try_leave()))
    })
}
