//! Connects the journal and the recovery to the other parts. A program contains them only if it has a store.

use crate::base::ids::{NodeId, TopicId};
use crate::base::wakers::Interest;
use crate::client::{Client, Hooks, StoreHooks, opening};
use crate::consumer::settings::OffsetStore;
use crate::context::Context;
use crate::outbox::Inheritance;
use crate::outbox::recovery::Recovery;
use crate::outbox::recovery::subjects::Subjects;
use crate::persist::journal::Journal;
use crate::persist::state::Survey;
use crate::producer::sender::readiness::Batches;
use crate::status::cause::Limit;
use crate::status::problems::Scope;

static HOOKS: StoreHooks = StoreHooks {
    recovery: Hooks {
        schedule: |client, schedule| {
            let producer = &client.producer;
            Recovery::schedule(producer.outbox().catalog(), producer.sender(), &client.cx, schedule)
        },
        poll_request: |client, route, out| {
            let node = route.node()?;
            let is_overtime = route.is_overtime(&client.cx, &client.schedule(Some(node)));
            let (cx, mut subjects) = subjects(client);
            route.recovery.poll_request(cx, &mut subjects, node, is_overtime, out)
        },
        handle_response: |client, route, request, response| {
            let (cx, mut subjects) = subjects(client);
            route.recovery.handle_response(cx, &mut subjects, route.node(), request, response);
        },
        forget_cluster: |client| client.journal.forget_cluster(),
    },
    reclaim_topic: |Client { cx, producer, .. }, name, can_wait| loop {
        let (outbox, sender) = producer.outbox_mut();
        match cx.intern_topic(name.as_bytes()) {
            Err(Limit::Topics) if outbox.catalog_mut().return_any_topic(sender, cx) => {}
            Err(Limit::TopicNames)
                if !can_wait && outbox.catalog_mut().return_any_topic(sender, cx) => {}
            result => return result == Err(Limit::TopicNames) && cx.topics.lent().next().is_some(),
        }
    },
    review_doubts: |client| {
        let (outbox, sender) = client.producer.outbox_mut();
        outbox.review_doubts(sender, &mut client.cx)
    },
    poll_recalled: |client| client.journal().poll_recalled(),
    trust_hints: |client| client.journal().trust_hints(),
    awaits_batch: opening::awaits_batch,
    first_request: opening::next_request,
};

fn subjects<'c, 'd>(client: &'c mut Client<'d>) -> (&'c mut Context<'d>, Subjects<'c, 'd>) {
    let (outbox, sender) = client.producer.outbox_mut();
    (&mut client.cx, Subjects::new(outbox.catalog_mut(), sender))
}

impl<'d> Client<'d> {
    pub(crate) fn journal(&mut self) -> Journal<'_, 'd> {
        let Self { journal, cx, producer, consumer, member, .. } = self;
        producer.attach_store();
        let (outbox, sender) = producer.outbox_mut();
        Journal::new(journal, cx, outbox, sender, consumer, member)
    }

    /// Starts with a store, after the journal has restored its contents. `member` is the value with the member id.
    pub(crate) fn start_durable(&mut self, survey: &Survey, member: &[u8]) {
        self.optional.store = Some(&HOOKS);
        self.journal().end_restore(survey, member);
        self.start_consumer(OffsetStore::Store);
    }

    /// Lets the consumer read a topic, which had `count` partitions if the store has offsets in it.
    pub(crate) fn handle_offsets_restored(&mut self, topic: TopicId, count: Option<i32>) {
        if let Some(assignment) = self.consumer.used_assignment_mut() {
            assignment.end_restore(topic);
        }
        if let Some(hooks) = self.optional.consumer {
            let may_have_evicted = self.journal().may_have_evicted(topic);
            (hooks.assign_restored)(self, topic, count, may_have_evicted);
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

    pub(super) fn trust_hints(&mut self) {
        if let Some(hooks) = self.optional.store {
            (hooks.trust_hints)(self);
        }
    }

    /// Checks in a debug build what must hold after a round of the store.
    pub(crate) fn assert_invariants(&self) {
        self.producer.assert_invariants();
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
                .sender()
                .next_request_at(node, batches)
                .is_some_and(|time| time <= self.cx.now())
    }

    pub(super) fn is_store_failing(&self) -> bool {
        self.cx.problems.contains(Scope::Store)
    }

    pub(crate) fn begin_discard(&mut self, topic: &str) -> Option<bool> {
        let (outbox, sender) = self.producer.outbox_mut();
        outbox.begin_discard(sender, &mut self.cx, topic)
    }

    pub(crate) fn poll_discarded(&self) -> Option<()> {
        (!self.producer.outbox().is_discarding(self.producer.sender())).then_some(())
    }

    pub(crate) fn decide_inheritance(&mut self, decision: Inheritance) {
        let (outbox, sender) = self.producer.outbox_mut();
        outbox.decide_inheritance(sender, &mut self.cx, decision);
    }
}
