//! Connects the group member to the other parts. A program contains it only if it names a group.

use crate::base::time::{NEVER, Time};
use crate::client::{Client, GroupHooks, Hooks};
use crate::group::HEARTBEAT_INTERVAL;
use crate::status::cause::Cause;
use crate::status::problems::Scope;
use core::fmt;

/// The consumer group in the options, with the code for it.
#[derive(Clone, Copy)]
pub(crate) struct GroupSetting<'c> {
    pub(super) id: &'c str,
    pub(super) hooks: Option<&'static GroupHooks>,
}

impl<'c> GroupSetting<'c> {
    pub(crate) const NONE: Self = Self { id: "", hooks: None };

    pub(crate) const fn new(id: &'c str) -> Self {
        Self { id, hooks: Some(&HOOKS) }
    }
}

impl fmt::Debug for GroupSetting<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("Group").field(&self.id).finish()
    }
}

static HOOKS: GroupHooks = GroupHooks {
    requests: Hooks {
        schedule: |client, schedule| client.member.schedule(&client.cx, &client.consumer, schedule),
        poll_request: |client, route, out| {
            let Client { cx, consumer, member, .. } = client;
            member.poll_request(cx, consumer, route.id(), route.broker(), out)
        },
        forget_cluster: |client| client.member.forget_cluster(&mut client.cx, &mut client.consumer),
        handle_response: |client, route, request, response| {
            let Client { cx, consumer, member, .. } = client;
            let found =
                member.handle_response(cx, consumer, request, response, &mut route.advertised);
            if let Some(coordinator) = found {
                client.learn_broker(route, coordinator);
            }
        },
    },
    review_timers,
};

fn review_timers(client: &mut Client<'_>) -> Time {
    let Client { cx, consumer, member, producer, .. } = client;
    let time = member.review_timers(cx, consumer);
    // In a healthy rebalance, the other members join at their next heartbeat.
    let since =
        member.joining_since().filter(|_| !client.has_group_connection && !producer.is_idle());
    let report_at = since.map_or(NEVER, |since| since + HEARTBEAT_INTERVAL);
    if cx.now() < report_at {
        cx.resolve(Scope::Rebalance);
        return time.min(report_at);
    }
    cx.raise(Scope::Rebalance, Cause::Rebalancing);
    time
}
