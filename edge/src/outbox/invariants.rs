//! The invariants of the outbox, which owns the records in a store.
//!
//! They hold between any two calls of the client. Debug builds assert them after each poll of a connection, and after each
//! round of calls to the store. A *checkpoint* is the state that a partition saves in the store, and a change is *synced*
//! once it survives a power cut. A record is *reserved* once it has a sequence number, and *complete* once its outcome is
//! final.
//!
//! 1. **The sender has the current permit of each partition's checkpoint.** The *permit* says what the sender may send, and
//!    allows nothing while the checkpoint has a change that is not synced. So no batch is sent before its sequence numbers
//!    are synced. The checkpoint also asserts this at the event `Launched`.
//! 2. **Reserved records have a valid producer id, and are in doubt while they are in flight.** *In doubt* means that the
//!    log may have them. A partition has at most one such batch, so the leader's last sequence number for the producer tells
//!    what became of it.
//! 3. **A synced checkpoint has no completed record that is not yet reported to the program.** The sync itself reports
//!    completions, and nothing reports them earlier. So a record that was reported is never sent again.
//! 4. **The waiting records and the complete records add up to all records ever written to the store.** This is not checked
//!    while a *census* is due, which recounts the store's entries after a restart or damage. The census counts the
//!    difference as lost.
//! 5. **`synced <= written <= accepted`**, for the numbers of records that the store has synced, that were written to the
//!    store, and that the client has accepted from the program.
//! 6. **A dropped record is never assigned to a partition.** When a full store drops a topic's oldest records, the topic's
//!    `floor` marks where they end. Its `cursor`, from which records are assigned to partitions, is never before that floor.

use crate::outbox::Outbox;
use crate::outbox::census::Census;
use crate::outbox::checkpoint::{Doubt, State};
use crate::outbox::saved::Saved;
use crate::outbox::stored_partition::StoredPartition;
use crate::producer::sender::Sender;

/// Checks the invariants, once the store is loaded.
pub(crate) fn assert_invariants(outbox: &Outbox<'_>, sender: &Sender<'_>) {
    if !outbox.is_active {
        return;
    }
    let (catalog, pushed_end) = (&outbox.catalog, outbox.intake.pushed_end());
    debug_assert!(
        catalog.partitions(sender).count() == sender.partitions().len(),
        "a partition has no checkpoint"
    );
    catalog.partitions(sender).for_each(assert_partition);
    for backlog in catalog.backlogs().values() {
        debug_assert!(backlog.floor() <= backlog.cursor(), "a dropped record can get a partition");
    }

    let (totals, outcomes) = (catalog.totals(), sender.outcomes());
    debug_assert!(
        catalog.inventory().synced_end() <= pushed_end && pushed_end <= outcomes.accepted(),
        "a record is stored out of turn"
    );
    if !Census::is_needed(catalog) {
        let unsaved: u64 =
            catalog.checkpoints().values().map(|checkpoint| checkpoint.progress().unsaved()).sum();
        debug_assert_eq!(
            totals.completed() + unsaved + catalog.all_pending(sender),
            pushed_end,
            "a stored record is not in exactly one count"
        );
    }
}

fn assert_partition(partition: StoredPartition<'_>) {
    let (checkpoint, is_reserved) = (partition.checkpoint(), partition.reserved() > 0);
    debug_assert!(partition.permit() == checkpoint.permit(), "the sender has an old permit");
    match checkpoint.state() {
        State::Idle => debug_assert!(!is_reserved, "an idle partition has reserved records"),
        State::Reserved | State::Sent => {
            debug_assert!(is_reserved, "a batch has no reserved records")
        }
        _ => {}
    }
    if is_reserved {
        debug_assert!(partition.producer().is_valid(), "reserved records have no producer id");
        debug_assert!(
            !partition.is_in_flight() || checkpoint.doubt() != Doubt::None,
            "a batch in flight is not in doubt"
        );
    }
    let progress = checkpoint.progress();
    if checkpoint.saved() == Saved::Current {
        debug_assert!(
            progress.reported() == progress.done() && progress.unsaved() == 0,
            "a synced checkpoint has an unreported completion"
        );
    }
}
