//! The services that all parts of a client borrow.

use crate::base::ids::{NodeId, TopicId};
use crate::base::managed::ManagedSlice;
use crate::base::random::Random;
use crate::base::slots::SlotMemory;
use crate::base::strings::Strings;
use crate::base::time::{Clock, Time};
use crate::base::wakers::{Interest, Wakers};
use crate::cluster::brokers::Brokers;
use crate::cluster::identity::ClusterIdentity;
use crate::cluster::topics::{Topic, Topics};
use crate::status::cause::{Cause, Limit};
use crate::status::problems::{Problems, Scope};

/// The services that all parts of a client borrow. It has no state of its own: each member guards its own.
pub(crate) struct Context<'d> {
    pub(crate) clock: Clock,
    pub(crate) random: Random,
    pub(crate) strings: Strings<'d>,
    pub(crate) wakers: Wakers,
    pub(crate) problems: Problems,
    pub(crate) cluster: ClusterIdentity,
    pub(crate) brokers: Brokers,
    pub(crate) topics: Topics<'d>,
}

impl<'d> Context<'d> {
    pub(crate) fn new(
        strings: ManagedSlice<'d, u8>,
        topics: SlotMemory<'d, Topic>,
        bootstrap: &str,
        seed: u32,
    ) -> Self {
        let mut strings = Strings::new(strings);
        Self {
            brokers: Brokers::new(strings.add(bootstrap.as_bytes()).unwrap_or_default()),
            cluster: ClusterIdentity::default(),
            clock: Clock::default(),
            random: Random::new(seed),
            strings,
            wakers: Wakers::default(),
            problems: Problems::default(),
            topics: Topics::new(topics),
        }
    }

    pub(crate) fn now(&self) -> Time {
        self.clock.now()
    }

    /// Returns the time of the next attempt after consecutive `failures`.
    #[inline(never)]
    pub(crate) fn retry_at(&mut self, failures: u8) -> Time {
        self.now() + self.random.backoff(failures)
    }

    pub(crate) fn wake(&mut self, interest: Interest) {
        self.wakers.wake(interest);
    }

    /// Reports that an activity has failed.
    pub(crate) fn raise(&mut self, scope: Scope, cause: Cause) {
        if self.problems.raise(scope, cause, self.now()) {
            self.wake(Interest::Progress);
        }
    }

    /// Reports that an activity works, or is no longer needed.
    pub(crate) fn resolve(&mut self, scope: Scope) {
        if self.problems.resolve(scope) {
            self.wake(Interest::Progress);
        }
    }

    /// Returns the topic with this name, and adds it if it is new.
    pub(crate) fn intern_topic(&mut self, name: &[u8]) -> Result<TopicId, Limit> {
        self.topics.intern(&mut self.strings, name)
    }

    /// Removes a topic that only the store has named, and its problems.
    pub(crate) fn remove_topic(&mut self, topic: TopicId) {
        self.topics.remove(&mut self.strings, topic);
        while let Some(scope) = self.problems.find_ended(0, |scope| scope.topic() == Some(topic)) {
            self.resolve(scope);
        }
    }

    pub(crate) fn topic_name(&self, topic: TopicId) -> &[u8] {
        self.strings.get(self.topics.name(topic))
    }

    /// Returns `true` if a broker is known, and so is its address.
    pub(crate) fn has_address(&self, node: Option<NodeId>) -> bool {
        node.is_some_and(|node| self.brokers.contains(node))
    }
}
