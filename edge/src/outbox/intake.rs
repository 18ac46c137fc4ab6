//! Hands new records to the store, in the order in which they were accepted.
//!
//! They wait in the sender's inbox until then, and leave memory as they are pushed.
//!
//! [`headroom`] decides which records may use the reserve of a nearly full store.

mod headroom;

use crate::base::ids::{BacklogId, TopicId};
use crate::base::wakers::Interest;
use crate::context::Context;
use crate::outbox::backlog::Backlog;
use crate::outbox::catalog::Catalog;
use crate::outbox::record::StoredRecord;
use crate::outbox::saved::Saved;
use crate::producer::draft::Draft;
use crate::producer::inbox::Arrival;
use crate::producer::record::{SendError, Ticket};
use crate::producer::sender::Sender;
use crate::status::cause::{Cause, Limit, StoreFault};
use crate::status::problems::Scope;
use crate::status::report::RefusalCause;

/// The number of bytes by which a topic's name in a store needs more room than a record.
const NAME_OVERHEAD: usize = 31;

/// The number of further bytes that its value needs once records are dropped.
const DROP_OVERHEAD: usize = 12;

/// The end of the store's queue, and the room that is left there.
#[derive(Default)]
pub(crate) struct Intake {
    /// The number of the oldest record that the store does not have.
    pushed_end: u64,
    /// The number of this run's records that the store may take, unless it takes each at once.
    released: Option<u64>,
    /// The highest number of records with which the store was full in this run, or 0.
    capacity: u64,
    /// The size of the longest record that the store takes.
    max_record: usize,
    /// `true` if a full store drops its oldest records, so that new ones must not wait for the cluster.
    drops_oldest: bool,
    /// `true` if the store has only its reserve left.
    is_nearly_full: bool,
    /// `true` if the next record to push waits for a backlog slot.
    lacks_backlog: bool,
}

impl Intake {
    pub(super) fn new(drops_oldest: bool) -> Self {
        Self { drops_oldest, ..Self::default() }
    }

    /// Starts with a store that has had `count` records, and takes those of up to `max_record` bytes.
    pub(super) fn start(&mut self, count: u64, max_record: usize) {
        (self.pushed_end, self.max_record) = (count, max_record);
    }

    /// Returns the number of the oldest record that the store does not have.
    pub(super) fn pushed_end(&self) -> u64 {
        self.pushed_end
    }

    pub(super) fn drops_oldest(&self) -> bool {
        self.drops_oldest
    }

    /// Returns `true` if the next record to push waits for a backlog slot.
    pub(crate) fn lacks_backlog(&self) -> bool {
        self.lacks_backlog
    }

    /// Accepts a record into the sender's inbox.
    pub(super) fn append(
        &mut self,
        catalog: &Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        topic: &str,
        draft: &Draft<'_>,
    ) -> Result<Ticket, SendError> {
        if !self.can_store_name(topic.as_bytes()) {
            cx.raise(Scope::Send, Cause::Store(StoreFault::BufferTooSmall));
            return Err(SendError::Topics);
        }
        // New records use half of the buffer, and none is larger than a quarter. So a loaded record finds room even between gaps.
        // Without that, the store would stay full.
        draft.check_len(
            sender
                .buffer()
                .longest(4)
                .min(self.max_record)
                .min(sender.room_in_request(topic.as_bytes())),
        )?;
        let (topic, target) = sender.route(cx, topic, draft)?;
        self.check_room(catalog, sender, cx, topic, target, draft.size())?;
        let ticket = sender.admit_to_inbox(cx, topic, target, draft)?;
        if !sender.topic(topic).is_current() {
            cx.wake(Interest::Network);
        }
        // A topic's first record can end the wait of earlier ones for the store's reserve.
        if sender.topic(topic).unpartitioned() == 1 {
            cx.wake(Interest::Store);
        }
        if sender.inbox().size() > sender.buffer().capacity() / 8 {
            self.release(sender, cx);
        }
        Ok(ticket)
    }

    /// Returns `false` if the values of the store have no room for the name of a topic.
    fn can_store_name(&self, topic: &[u8]) -> bool {
        topic.len() + NAME_OVERHEAD + if self.drops_oldest { DROP_OVERHEAD } else { 0 }
            <= self.max_record
    }

    /// Lets new records wait in memory until the next [`release`](Self::release), so that they share a sync.
    #[cfg(feature = "std")]
    pub(crate) fn defer(&mut self) {
        self.released = Some(0);
    }

    /// Returns `true` if the record whose ticket has this index waits for the next [`release`](Self::release).
    pub(crate) fn is_deferred(&self, index: u64) -> bool {
        self.released.is_some_and(|released| index >= released)
    }

    /// Lets the store take all records so far, if it has to wait for that.
    pub(crate) fn release(&mut self, sender: &Sender<'_>, cx: &mut Context<'_>) {
        let accepted = sender.outcomes().accepted_in_run();
        if let Some(released) = self.released.as_mut().filter(|released| **released < accepted) {
            *released = accepted;
            cx.wake(Interest::Store);
        }
    }

    /// Returns the oldest record that the store does not have, once the store knows its topic.
    pub(crate) fn next_record<'s>(
        &self,
        catalog: &Catalog<'_>,
        sender: &'s Sender<'_>,
    ) -> Option<StoredRecord<'s>> {
        as_stored(catalog, oldest(sender)?, self.pushed_end)
    }

    /// Returns the records that the store may take one after another without a look at its room for other topics.
    #[cfg(feature = "std")]
    pub(crate) fn next_records<'s>(
        &self,
        catalog: &Catalog<'_>,
        sender: &'s Sender<'_>,
    ) -> impl Iterator<Item = StoredRecord<'s>> {
        let numbered = sender.inbox().iter(sender.buffer()).zip(self.pushed_end..);
        let records = numbered.map_while(|(record, number)| as_stored(catalog, record, number));
        records.take(if self.is_nearly_full { 1 } else { usize::MAX })
    }

    /// Returns the topic of the next record to push, if that needs a new backlog.
    pub(crate) fn topic_without_backlog(
        &self,
        catalog: &Catalog<'_>,
        sender: &Sender<'_>,
    ) -> Option<TopicId> {
        oldest(sender)
            .map(|record| record.topic)
            .filter(|topic| catalog.backlogs().own(*topic).is_none())
    }

    /// Adds a backlog for the next record if it has none, or frees a slot for that. Returns `false` if nothing changes.
    ///
    /// The store has room for the values of `new_backlogs` further backlogs.
    pub(super) fn prepare(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        new_backlogs: usize,
    ) -> bool {
        let Some(Arrival { topic, .. }) = oldest(sender) else { return false };
        let lacked_backlog = core::mem::take(&mut self.lacks_backlog);
        if catalog.backlogs().own(topic).is_some() {
            cx.resolve(Scope::Intake);
            if !self.gives_way(catalog, sender, cx) {
                return false;
            }
            self.refuse_next(catalog, sender, cx, RefusalCause::TopicUnavailable);
        } else if !self.can_store_name(cx.topic_name(topic)) {
            self.refuse_next(catalog, sender, cx, RefusalCause::TooLarge);
        } else if new_backlogs > 0 && self.add_backlog(catalog, sender, cx, topic) {
            // The topics of later records share its sync.
            let others =
                sender.topics().ids().filter(|other| self.add_backlog(catalog, sender, cx, *other));
            others.take(new_backlogs - 1).for_each(drop);
        } else if let Some(id) = spare_backlog(catalog, sender) {
            catalog.retire_backlog(sender, id);
        } else {
            self.lacks_backlog = true;
            sender.flush(cx);
            let no_room = Cause::Store(StoreFault::NoRoomForValues);
            cx.raise(
                Scope::Intake,
                if new_backlogs > 0 { Cause::Limit(Limit::Topics) } else { no_room },
            );
            // Stored records may use more memory now.
            return !lacked_backlog;
        }
        true
    }

    /// Adds a backlog for a topic whose records wait for one. Returns `false` if there are none, or if there is no slot.
    fn add_backlog(
        &self,
        catalog: &mut Catalog<'_>,
        sender: &Sender<'_>,
        cx: &Context<'_>,
        topic: TopicId,
    ) -> bool {
        let name = cx.topic_name(topic);
        sender.topic(topic).unpartitioned() > 0
            && catalog.backlogs().own(topic).is_none()
            && self.can_store_name(name)
            && catalog.backlogs_mut().add(Backlog::new(topic, name, self.pushed_end))
    }

    /// Notes that the [next record](Self::next_record) was pushed. Returns the memory that it has taken.
    pub(crate) fn handle_pushed(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
    ) -> usize {
        let id = oldest(sender).and_then(|record| catalog.backlogs().own(record.topic));
        let Some(backlog) = id.and_then(|id| catalog.backlog_mut(id)) else { return 0 };
        backlog.push(self.pushed_end);
        if backlog.candidate().is_none() {
            cx.topics.invalidate(backlog.topic());
        }
        self.pushed_end += 1;
        sender.pop_inbox()
    }

    /// Refuses the next record to push. Earlier records must be synced.
    pub(crate) fn refuse_next(
        &mut self,
        catalog: &mut Catalog<'_>,
        sender: &mut Sender<'_>,
        cx: &mut Context<'_>,
        cause: RefusalCause,
    ) {
        sender.outcomes_mut().note_refusal(self.pushed_end, cause, false);
        sender.pop_inbox();
        catalog.inventory_mut().count_unpushed(self.pushed_end);
        self.pushed_end += 1;
        catalog.save_identity(cx);
        cx.wake(Interest::Room);
    }
}

/// Returns the oldest record that the store does not have.
fn oldest<'s>(sender: &'s Sender<'_>) -> Option<Arrival<'s>> {
    sender.inbox().oldest(sender.buffer())
}

/// Returns a record as the store keeps it, once the value of its backlog is synced.
fn as_stored<'r>(
    catalog: &Catalog<'_>,
    record: Arrival<'r>,
    number: u64,
) -> Option<StoredRecord<'r>> {
    let Arrival { topic, target, has_timestamp, bytes } = record;
    let backlog = catalog
        .backlogs()
        .get(catalog.backlogs().own(topic)?)
        .filter(|backlog| backlog.saved() == Saved::Current)?;
    Some(StoredRecord { owner: backlog.key()?, number, target: Some(target), has_timestamp, bytes })
}

/// Returns an empty backlog, if possible of a topic that the program does not use.
fn spare_backlog(catalog: &Catalog<'_>, sender: &Sender<'_>) -> Option<BacklogId> {
    let empty = catalog.backlogs().iter().filter(|(id, _)| catalog.pending(sender, *id) == 0);
    empty.min_by_key(|(_, backlog)| backlog.topic() != TopicId::NONE).map(|(id, _)| id)
}
