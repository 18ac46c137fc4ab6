//! The invariants of the outbox, which hold between any two calls of the client. ARCHITECTURE.md lists them with their purpose.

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
