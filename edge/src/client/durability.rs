//! Connects the journal and the recovery to the other parts. A program contains them only if it has a store.

use crate::client::{Client, Hooks};
use crate::consumer::OffsetStore;
use crate::persist::journal::Journal;
use crate::persist::recovery::RecoveryRequest;

static HOOKS: Hooks<RecoveryRequest> = Hooks {
    schedule: |client, schedule| client.producer.schedule_recovery(&client.cx, schedule),
    poll_request: |client, route, out| {
        let node = route.node()?;
        route.recovery.poll_request(&mut client.cx, &mut client.producer, node, out)
    },
    handle_response: |client, route, request, response| {
        route.recovery.handle_response(&mut client.cx, &mut client.producer, request, response);
    },
};

impl<'d> Client<'d> {
    pub(crate) fn journal(&mut self) -> Journal<'_, 'd> {
        let Self { journal, cx, producer, consumer, member, .. } = self;
        Journal::new(journal, cx, producer, consumer, member)
    }

    /// Starts with a store whose entries can have `max_entry` bytes, after the journal has restored its contents.
    pub(crate) fn start_durable(&mut self, max_entry: usize) {
        self.optional.recovery = Some(&HOOKS);
        self.journal().end_restore(max_entry);
        self.start_consumer(OffsetStore::Store);
        if let Some(hooks) = self.optional.consumer {
            // This comes before the next Metadata response, so that partitions that were added since the last run are
            // recognized, and read from their oldest record on.
            (hooks.review_topics)(self);
        }
    }
}
