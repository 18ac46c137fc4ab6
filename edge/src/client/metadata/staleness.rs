//! Keeps the client from staying with a broker that does not know that it was replaced.
//!
//! A broker that has lost the controller, but not its clients, goes on naming itself as the leader. Only another broker can tell
//! that it is wrong, and only the leader epoch tells which of the two is right.

use crate::base::ids::TopicId;
use crate::client::Client;
use crate::client::metadata::MetadataRequest;

impl Client<'_> {
    /// Forgets the leader epochs of a topic, since it has another id.
    pub(super) fn forget_leader_epochs(&mut self, topic: TopicId) {
        self.producer.sender_mut().forget_leader_epochs(topic);
        if let Some(hooks) = self.optional.consumer {
            (hooks.forget_leader_epochs)(self, topic);
        }
    }
}

impl MetadataRequest {
    /// Returns `true` if the partition that the response is at has a lower leader epoch than the client knows.
    pub(super) fn has_lower_epoch(&self, client: &Client<'_>, topic: TopicId) -> bool {
        let index = self.current.index;
        let consumed =
            client.optional.consumer.map(|hooks| (hooks.leader_epoch)(client, topic, index));
        let known = client.producer.sender().leader_epoch(topic, index).max(consumed.unwrap_or(-1));
        self.current.epoch.is_some_and(|epoch| (0..known).contains(&epoch))
    }

    /// Returns `true` if all other brokers that the response lists have sent metadata that seemed outdated.
    ///
    /// Without topic ids, or after a cluster was restored from a backup, the epochs can also begin again. So a lower one counts
    /// once all brokers have named one.
    pub(super) fn have_others_agreed(&self, client: &Client<'_>, topic: TopicId) -> bool {
        u32::from(client.cx.topics.outdated_brokers(topic)) + 1 >= self.broker_count
    }

    /// Returns `true` if the response is the periodic refresh of a topic that is being read. A replaced leader serves Fetch
    /// requests without an error, so nothing else would reveal it.
    pub(super) fn needs_confirmation(&self, client: &Client<'_>, topic: TopicId) -> bool {
        let topics = &client.cx.topics;
        // A device that has only just connected may have little time.
        (self.has_fetched || !client.has_single_connection)
            && client.consumer.assignment().is_subscribed(topic)
            && topics.partition_count(topic) > 0
            && topics.is_expired(topic, client.cx.now())
            && !topics.is_recalled(topic)
    }
}
