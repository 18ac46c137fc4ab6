//! The services that all parts of a client borrow.

use crate::base::ids::{Endpoint, TopicId};
use crate::base::log::emit;
use crate::base::managed::ManagedSlice;
use crate::base::random::Random;

use crate::base::strings::Strings;
use crate::base::time::{Clock, Time};
use crate::base::timing::{Timing, TimingSettings};
use crate::base::wakers::{Interest, Wakers};
use crate::cluster::brokers::Brokers;
use crate::cluster::identity::ClusterIdentity;
use crate::cluster::topics::{TopicMemory, Topics};
use crate::status::cause::{Cause, Limit};
use crate::status::problem::{Name, Problem};
use crate::status::problems::{Problems, Scope};

/// The services that all parts of a client borrow. It has no state of its own: each member guards its own.
pub(crate) struct Context<'d> {
    pub(crate) clock: Clock,
    pub(crate) timing: Timing,
    pub(crate) random: Random,
    pub(crate) strings: Strings<'d>,
    pub(crate) wakers: Wakers,
    pub(crate) problems: Problems,
    pub(crate) cluster: ClusterIdentity,
    pub(crate) brokers: Brokers<'d>,
    pub(crate) topics: Topics<'d>,
}

impl<'d> Context<'d> {
    pub(crate) fn new(
        strings: ManagedSlice<'d, u8>,
        topics: TopicMemory<'d>,
        addresses: ManagedSlice<'d, u8>,
        bootstrap: &str,
        timing: TimingSettings,
        seed: u32,
    ) -> Self {
        let mut strings = Strings::new(strings);
        Self {
            brokers: Brokers::new(strings.add(bootstrap.as_bytes()).unwrap_or_default(), addresses),
            timing: Timing::new(timing),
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
        self.now() + self.random.jitter(self.timing.backoff(failures))
    }

    pub(crate) fn wake(&mut self, interest: Interest) {
        self.wakers.wake(interest);
    }

    /// Reports that an activity has failed.
    pub(crate) fn raise(&mut self, scope: Scope, cause: Cause) {
        if self.problems.raise(scope, cause, self.now()) {
            emit!(warn, "{}", self.describe(scope, cause));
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
        while let Some(scope) = self.problems.find(0, |scope, _| scope.topic() == Some(topic)) {
            self.resolve(scope);
        }
    }

    pub(crate) fn topic_name(&self, topic: TopicId) -> &[u8] {
        self.strings.get(self.topics.name(topic))
    }

    /// Adds the names to a problem.
    pub(crate) fn describe(&self, scope: Scope, cause: Cause) -> Problem {
        let address = match scope {
            Scope::Connection(endpoint, _) => self.address_text(endpoint),
            _ => None,
        };
        Problem::new(
            scope,
            cause,
            scope.topic().and_then(|topic| name(self.topic_name(topic))),
            address,
        )
    }

    fn address_text(&self, endpoint: Endpoint) -> Option<Name> {
        if let Endpoint::Bootstrap(index) = endpoint {
            let entry = self.brokers.bootstrap(&self.strings).nth(index.into())?;
            return name(entry).filter(|_| !self.brokers.may_have_secret(&self.strings));
        }
        let (host, port) = self.brokers.address(&self.strings, endpoint)?;
        let (open, close) = if host.contains(&b':') { ("[", "]") } else { ("", "") };
        heapless::format!("{open}{}{close}:{port}", str::from_utf8(host).ok()?).ok()
    }
}

fn name(bytes: &[u8]) -> Option<Name> {
    Name::try_from(str::from_utf8(bytes).ok()?).ok()
}

#[cfg(test)]
impl Context<'static> {
    /// Returns a context with room for one topic.
    pub(crate) fn for_test() -> Self {
        let topics = TopicMemory::allocate(1, 1);
        Self::new(
            vec![0; 100].into(),
            topics,
            vec![0; 300].into(),
            "broker:9092",
            TimingSettings::DEFAULT,
            1,
        )
    }
}
