//! Makes the calls to a store that the journal asks for.

use crate::base::ids::{TopicId, ValueKey};
use crate::base::wakers::Interest;
use crate::client::Client;
use crate::handle::Kafka;
use crate::outbox::snapshot::Part;
use crate::persist::format1::FIRST_OFFSET_KEY;
use crate::persist::journal::Journal;
use crate::persist::operation::{Item, Pass, StoreOp};
use crate::persist::value::{self, MEMBER_KEY, ValueBuffer};
use crate::status::cause::{Cause, StoreFault};
use crate::store::info::StoreInfo;
use core::ops::ControlFlow;
use embassy_futures::select::select;
use embassy_time::Timer;

/// The calls that the client makes to a [`Store`](crate::Store), with their errors as causes.
// `Store::serve` calls this module, so naming `Store` here would be an import cycle.
pub(crate) trait StoreCalls {
    async fn open(&mut self) -> Result<StoreInfo, Cause>;
    fn max_entry(&self) -> usize;
    fn uses_reserve(&self) -> bool;

    async fn reserve(&mut self, needed: usize, wanted: usize) -> Result<usize, Cause>;
    /// Returns `false` if the store is full.
    async fn append(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<bool, Cause>;
    async fn commit(&mut self) -> Result<(), Cause>;
    async fn scan(&mut self, start: u64, each: &mut EntryVisitor<'_>) -> Result<(), Cause>;
    async fn trim(&mut self, end: u64, is_needed: impl FnMut(&[u8]) -> bool) -> Result<(), Cause>;
    async fn compact(&mut self, is_needed: impl FnMut(&[u8]) -> bool) -> Result<(), Cause>;
    async fn put(&mut self, key: u16, value: &[u8]) -> Result<(), Cause>;
    async fn get(&mut self, key: u16, value: &mut [u8]) -> Result<usize, Cause>;
}

/// Looks at an entry. With one type for all passes, a program contains the store's loop once.
pub(crate) type EntryVisitor<'v> = dyn FnMut(&[u8]) -> ControlFlow<()> + 'v;

/// A client that other tasks or threads can use between two calls of the store.
pub(crate) trait SharedClient {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T;

    fn journal<T>(&self, f: impl FnOnce(&mut Journal<'_, '_>) -> T) -> T {
        self.with(|client| f(&mut client.journal()))
    }

    /// Pushes the record with this number, and possibly later ones.
    async fn push(&self, store: &mut impl StoreCalls, number: u64) -> Result<(), Cause> {
        let fill = |out: &mut [u8]| self.journal(|journal| journal.write_entry(out));
        let is_pushed = store.append(number, fill).await?;
        self.journal(
            |journal| if is_pushed { journal.handle_pushed() } else { journal.handle_full() },
        );
        Ok(())
    }

    /// Shows the entries from the number `start` on to a pass, until it needs no more.
    async fn read(
        &self,
        store: &mut impl StoreCalls,
        pass: &mut Pass,
        start: u64,
    ) -> Result<(), Cause> {
        store.scan(start, &mut |entry| self.journal(|journal| journal.visit(pass, entry))).await
    }
}

impl SharedClient for Kafka<'_> {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T {
        Kafka::with(self, f)
    }
}

/// Loads the store if the client has not started, and runs a round of the journal's operations. Returns `false` after a failure.
pub(crate) async fn catch_up(shared: &impl SharedClient, store: &mut impl StoreCalls) -> bool {
    let mut worker = Worker { shared, store, buffer: [0; _], len: 0 };
    let mut result = Ok(());
    if !shared.with(|client| client.is_started()) {
        result = worker.restore().await;
    } else if shared.with(|client| client.is_volatile()) {
        result = Err(Cause::Store(StoreFault::TooLate));
    }
    let end = shared.journal(|journal| journal.begin_round());
    while result.is_ok()
        && let Some(op) = &mut shared.journal(|journal| journal.poll_op(end))
    {
        result = worker.execute(op).await;
        shared.journal(|journal| journal.set_nearly_full(worker.store.uses_reserve()));
    }
    shared.journal(|journal| journal.end_round(result));
    shared.with(|client| client.assert_invariants());
    result.is_ok()
}

/// Waits until the next round is due.
pub(crate) async fn wait_for_work(kafka: Kafka<'_>) {
    if let Some(backoff) = kafka.journal(|journal| journal.backoff()) {
        Timer::after_millis(backoff.into()).await;
    } else if !kafka.with(|client| client.has_store_work()) {
        let notified = kafka.notified(Interest::Store);
        match kafka.journal(|journal| journal.lacks_room()) {
            // Others may make room on the disk.
            true => _ = select(notified, Timer::after_secs(10)).await,
            false => notified.await,
        }
    }
}

/// A client, its store, and the value that is on its way between them.
pub(super) struct Worker<'w, C, S> {
    pub(super) shared: &'w C,
    pub(super) store: &'w mut S,
    pub(super) buffer: ValueBuffer,
    pub(super) len: usize,
}

/// Looks at a value. Returns `true` to stop at it.
type ValueVisitor<'v> =
    dyn FnMut(&mut Journal<'_, '_>, ValueKey, &[u8]) -> Result<bool, Cause> + 'v;

impl<C: SharedClient, S: StoreCalls> Worker<'_, C, S> {
    pub(super) async fn execute(&mut self, op: &mut StoreOp) -> Result<(), Cause> {
        let shared = self.shared;
        match *op {
            StoreOp::ReserveRoom { needed, wanted } => {
                let room = self.store.reserve(needed, wanted).await?;
                shared.journal(|journal| journal.handle_reserved(needed, room));
            }
            StoreOp::Save(item, None) => {
                let first = shared.journal(|journal| journal.first_candidate_key());
                let key = self
                    .find_value(first, &mut |journal, key, value| Ok(journal.is_free(key, value)))
                    .await?;
                let key = key.ok_or(Cause::Store(StoreFault::NoRoomForValues))?;
                shared.journal(|journal| journal.claim_key(item, key));
            }
            StoreOp::EvictOffset => {
                self.find_value(1, &mut |journal, key, value| Ok(journal.evict(key, value)))
                    .await?;
                shared.journal(|journal| journal.end_eviction());
            }
            StoreOp::Save(item, Some(key)) => {
                self.len = 0;
                if matches!(item, Item::Producer(Part::Backlog(_))) {
                    self.load(key.get()).await?;
                }
                let name_len = value::name_of(self.value()).len();
                self.len = shared
                    .journal(|journal| journal.begin_save(item, key, name_len, &mut self.buffer));
                self.save(key.get()).await?;
                shared.journal(|journal| journal.end_save());
            }
            StoreOp::SaveMember => {
                self.len = shared.journal(|journal| journal.begin_save_member(&mut self.buffer));
                self.save(MEMBER_KEY).await?;
                shared.journal(|journal| journal.end_save_member(self.value()));
            }
            StoreOp::Push(number) => shared.push(self.store, number).await?,
            StoreOp::Sync => {
                self.store.commit().await?;
                shared.journal(|journal| journal.handle_synced());
            }
            StoreOp::Read(ref mut pass, start) => {
                shared.read(self.store, pass, start).await?;
                shared.journal(|journal| journal.end_pass(pass));
            }
            StoreOp::LoadName(id, key) => {
                self.load(key.get()).await?;
                shared.journal(|journal| journal.handle_name(id, self.value()));
            }
            StoreOp::LoadHint(topic, key) => {
                self.load(key.get()).await?;
                shared.journal(|journal| journal.handle_hint(topic, key, self.value()));
            }
            StoreOp::LoadOffsets(topic) => self.load_offsets(topic).await?,
            StoreOp::Trim(end) => {
                let is_needed = |entry: &[u8]| shared.journal(|journal| journal.ends_trim(entry));
                self.store.trim(end, is_needed).await?;
                shared.journal(|journal| journal.handle_trimmed());
            }
            StoreOp::Compact => {
                let is_needed =
                    |entry: &[u8]| shared.journal(|journal| journal.survives_compaction(entry));
                self.store.compact(is_needed).await?;
                shared.journal(|journal| journal.handle_compacted());
            }
        }
        Ok(())
    }

    async fn load_offsets(&mut self, topic: TopicId) -> Result<(), Cause> {
        let mut count = None;
        self.find_value(1, &mut |journal, key, value| {
            count = count.max(journal.restore_offset(topic, key, value));
            Ok(false)
        })
        .await?;
        self.shared.with(|client| client.handle_offsets_restored(topic, count));
        Ok(())
    }

    /// Visits the values from the key `first` on. Returns the key at which the visitor has stopped, or else the first unused one.
    pub(super) async fn find_value(
        &mut self,
        first: u16,
        visit: &mut ValueVisitor<'_>,
    ) -> Result<Option<ValueKey>, Cause> {
        let (mut next, mut unused) = (ValueKey::new(first), None);
        let max_key = self.shared.journal(|journal| journal.max_key());
        while let Some(key) = next.filter(|key| key.get() <= max_key) {
            self.load(key.get()).await?;
            if self.len == 0 {
                // Keys are used without gaps, but format 1 has begun at two of them.
                unused = unused.or(next);
                next = ValueKey::new(FIRST_OFFSET_KEY).filter(|second| key < *second);
            } else if self.shared.journal(|journal| visit(journal, key, self.value()))? {
                return Ok(next);
            } else {
                next = key.checked_add(1);
            }
        }
        Ok(unused)
    }

    pub(super) fn value(&self) -> &[u8] {
        self.buffer.get(..self.len).unwrap_or_default()
    }

    pub(super) async fn load(&mut self, key: u16) -> Result<(), Cause> {
        self.len = self.store.get(key, &mut self.buffer).await?;
        Ok(())
    }

    pub(super) fn save(&mut self, key: u16) -> impl Future<Output = Result<(), Cause>> {
        self.store.put(key, self.buffer.get(..self.len).unwrap_or_default())
    }
}
