//! Connects the journal and the recovery to the other parts. A program contains them only if it has a store.

use crate::base::ids::{NodeId, TopicId};
use crate::base::wakers::Interest;
use crate::client::{Client, Hooks, StoreHooks, opening};
use crate::consumer::OffsetStore;
use crate::persist::journal::Journal;
use crate::persist::state::Survey;
use crate::producer::request::BY_ID;
use crate::producer::sender::Batches;
use crate::producer::spool::Inheritance;
use crate::status::cause::Limit;
use crate::status::problems::Scope;

static HOOKS: StoreHooks = StoreHooks {
    recovery: Hooks {
        schedule: |client, schedule| client.producer.schedule_recovery(&client.cx, schedule),
        poll_request: |client, route, out| {
            let node = route.node()?;
            let is_overtime = route.is_overtime(&client.cx, &client.schedule(Some(node)));
            let Client { cx, producer, .. } = client;
            route.recovery.poll_request(cx, producer, node, is_overtime, out)
        },
        handle_response: |client, route, request, response| {
            let Client { cx, producer, .. } = client;
            route.recovery.handle_response(cx, producer, route.node(), request, response);
        },
        forget_cluster: |client| client.journal.forget_cluster(),
    },
    reclaim_topic: |Client { cx, producer, .. }, name, can_wait| loop {
        match cx.intern_topic(name.as_bytes()) {
            Err(Limit::Topics) if producer.return_any_topic(cx) => {}
            Err(Limit::TopicNames) if !can_wait && producer.return_any_topic(cx) => {}
            result => return result == Err(Limit::TopicNames) && cx.topics.lent().next().is_some(),
        }
    },
    outcome: |client, ticket| client.producer.stored_outcome(ticket),
    write_batches: BY_ID,
    review_doubts: |client| client.producer.review_doubts(&mut client.cx),
    poll_recalled: |client| client.journal().poll_recalled(),
    trust_hints: |client| client.journal().trust_hints(),
    awaits_batch: opening::awaits_batch,
    first_request: opening::next_request,
};

impl<'d> Client<'d> {
    pub(crate) fn journal(&mut self) -> Journal<'_, 'd> {
        let Self { journal, cx, producer, consumer, member, .. } = self;
        Journal::new(journal, cx, producer, consumer, member)
    }

    /// Starts with a store, after the journal has restored its contents. `member` is the value with the member id.
    pub(crate) fn start_durable(&mut self, survey: &Survey, member: &[u8]) {
        self.optional.store = Some(&HOOKS);
        self.journal().end_restore(survey, member);
        self.start_consumer(OffsetStore::Store);
    }

    /// Lets the consumer read a topic, which had `count` partitions if the store has offsets in it.
    pub(crate) fn handle_offsets_restored(&mut self, topic: TopicId, count: Option<i32>) {
        self.consumer.end_restore(topic);
        if let Some(hooks) = self.optional.consumer {
            // Partitions that were added since then are read from their oldest record on.
            (hooks.assign_topic)(self, topic, count.unwrap_or(0));
        }
        self.cx.topics.invalidate(topic);
        self.cx.wake(Interest::Network);
        self.cx.wake(Interest::Progress);
    }

    /// Returns `true` if a connection may open. The store may know a better address than the bootstrap list.
    pub(super) fn poll_recalled(&mut self) -> bool {
        match self.optional.store {
            Some(hooks) => (hooks.poll_recalled)(self),
            None => self.is_started() || self.is_store_failing(),
        }
    }

    /// Returns `true` if the client has started without a store.
    pub(crate) fn is_volatile(&self) -> bool {
        self.is_started() && !self.producer.is_durable()
    }

    /// Returns `true` if the store may have work, so that its task is about to run.
    pub(crate) fn has_store_work(&self) -> bool {
        self.producer.is_durable() && self.cx.wakers.has_store_work() && !self.is_store_failing()
    }

    /// Returns `true` if a batch for a broker is due, and the store is about to let it go.
    pub(super) fn awaits_store(&self, node: Option<NodeId>, batches: Batches) -> bool {
        self.has_store_work()
            && self
                .producer
                .next_request_at(node, batches)
                .is_some_and(|time| time <= self.cx.now())
    }

    pub(super) fn is_store_failing(&self) -> bool {
        self.cx.problems.contains(Scope::Store)
    }

    pub(crate) fn begin_discard(&mut self, topic: &str) -> Option<bool> {
        self.producer.begin_discard(&mut self.cx, topic)
    }

    pub(crate) fn poll_discarded(&self) -> Option<()> {
        (!self.producer.is_discarding()).then_some(())
    }

    pub(crate) fn decide_inheritance(&mut self, decision: Inheritance) {
        self.producer.decide_inheritance(&mut self.cx, decision);
    }
}
