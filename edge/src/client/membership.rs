//! Connects the group member to the other parts. A program contains it only if it names a group.

use crate::client::{Client, Hooks};
use crate::group::coordinator::GroupRequest;
use core::fmt;

/// A consumer group. Its members share the partitions of the topics to which they subscribe.
///
/// ```
/// use kafka_edge::{Config, Group};
///
/// let config = Config { group: Group::new("heaters"), ..Config::new("broker.local:9092") };
/// ```
///
/// The cluster keeps the group's committed offsets. So a member continues where another one has stopped, and no store is
/// needed for that.
#[doc(alias = "consumer group")]
#[derive(Clone, Copy)]
pub struct Group<'c> {
    pub(super) id: &'c str,
    pub(super) hooks: Option<&'static Hooks<GroupRequest>>,
}

impl<'c> Group<'c> {
    /// No group: the client reads all partitions.
    pub const NONE: Self = Self { id: "", hooks: None };

    /// Returns the group with this name. It need not exist.
    pub const fn new(name: &'c str) -> Self {
        Self { id: name, hooks: Some(&HOOKS) }
    }
}

impl fmt::Debug for Group<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Group").field(&self.id).finish()
    }
}

static HOOKS: Hooks<GroupRequest> = Hooks {
    schedule: |client, schedule| client.member.schedule(&client.cx, &client.consumer, schedule),
    poll_request: |client, route, out| {
        let Client { cx, consumer, member, .. } = client;
        member.poll_request(cx, consumer, route.id(), route.node(), out)
    },
    forget_cluster: |client| client.member.forget_cluster(&mut client.cx, &mut client.consumer),
    handle_response: |client, route, request, response| {
        let Client { cx, consumer, member, .. } = client;
        let found = member.handle_response(cx, consumer, request, response, &mut route.advertised);
        if let Some(coordinator) = found {
            client.learn_broker(route, coordinator);
        }
    },
};

impl Client<'_> {
    /// Leaves the group, if there is one. Returns `Some` once the coordinator knows that.
    pub(crate) fn poll_leave(&mut self) -> Option<()> {
        let has_left = self.optional.group.is_none()
            || self.member.poll_leave(&mut self.cx, &mut self.consumer);
        has_left.then_some(())
    }

    /// Begins to leave the group, if there is one, without committing the records that the program has not processed.
    #[cfg(feature = "std")]
    pub(crate) fn abandon_group(&mut self) {
        if self.optional.group.is_some() {
            self.member.abandon(&mut self.cx, &mut self.consumer);
        }
    }
}
