//! The store's access to the client. Entries pass in chunks, so that the lock is neither taken for each nor held during I/O.

use crate::base::bytes::copy;
use crate::client::Client;
use crate::driver::host::threads::Shared;
use crate::driver::host::waiters::Urgency;
use crate::persist::operation::Pass;
use crate::status::cause::Cause;
use crate::store::worker::{SharedClient, StoreCalls};
use std::cell::RefCell;
use std::ops::{ControlFlow, RangeInclusive};

/// The size of a chunk. It doubles during a pass, which bounds the bytes read after the last entry that the pass needs.
const CHUNK_SIZE: RangeInclusive<usize> = 4 << 10..=128 << 10;

/// A client as the thread of its store sees it.
pub(super) struct Worker<'s> {
    shared: &'s Shared,
    chunk: RefCell<Chunk>,
}

/// Entries on their way between the client and the store.
#[derive(Default)]
struct Chunk {
    bytes: Vec<u8>,
    /// The end of each entry.
    ends: Vec<usize>,
}

impl<'s> Worker<'s> {
    pub(super) fn new(shared: &'s Shared) -> Self {
        Self { shared, chunk: RefCell::default() }
    }

    /// Shows the entries of a chunk to a pass, and empties it. Breaks if the pass needs no more.
    fn visit(&self, pass: &mut Pass, chunk: &mut Chunk) -> ControlFlow<()> {
        let flow = self
            .journal(|journal| chunk.entries().try_for_each(|entry| journal.visit(pass, entry)));
        chunk.clear();
        flow
    }
}

impl SharedClient for Worker<'_> {
    fn with<T>(&self, f: impl FnOnce(&mut Client<'_>) -> T) -> T {
        self.shared.lock(|inner| {
            let value = f(&mut inner.client);
            // The store loads one chunk after another.
            inner.notify(Urgency::Routine);
            value
        })
    }

    async fn push(&self, store: &mut impl StoreCalls, first: u64) -> Result<(), Cause> {
        let mut chunk = self.chunk.take();
        self.journal(|journal| {
            journal.copy_entries(&mut chunk.bytes, &mut chunk.ends, *CHUNK_SIZE.end())
        });
        let (mut pushed, mut result) = (0, Ok(true));
        for (entry, number) in chunk.entries().zip(first..) {
            let fill =
                |out: &mut [u8]| out.get_mut(..entry.len()).map_or(0, |out| copy(entry, out));
            result = store.append(number, fill).await;
            pushed += usize::from(result == Ok(true));
            // The journal decides on each record that would use the reserve.
            if result != Ok(true) || store.uses_reserve() {
                break;
            }
        }
        self.journal(|journal| {
            (0..pushed).for_each(|_| journal.handle_pushed());
            if result == Ok(false) {
                journal.handle_full();
            }
        });
        chunk.clear();
        self.chunk.replace(chunk);
        result.map(drop)
    }

    async fn read(
        &self,
        store: &mut impl StoreCalls,
        pass: &mut Pass,
        start: u64,
    ) -> Result<(), Cause> {
        let (mut chunk, mut size) = (self.chunk.take(), *CHUNK_SIZE.start());
        let mut collect = |entry: &[u8]| {
            chunk.bytes.extend_from_slice(entry);
            chunk.ends.push(chunk.bytes.len());
            if chunk.bytes.len() + chunk.ends.len() < size {
                return ControlFlow::Continue(());
            }
            size = (2 * size).min(*CHUNK_SIZE.end());
            self.visit(pass, &mut chunk)
        };
        let result = store.scan(start, &mut collect).await;
        // Entries before an error count too, and the pass may need no later one.
        let flow = self.visit(pass, &mut chunk);
        self.chunk.replace(chunk);
        if flow.is_break() { Ok(()) } else { result }
    }
}

impl Chunk {
    fn entries(&self) -> impl Iterator<Item = &[u8]> {
        let starts = [0].into_iter().chain(self.ends.iter().copied());
        starts.zip(&self.ends).filter_map(|(start, end)| self.bytes.get(start..*end))
    }

    fn clear(&mut self) {
        self.bytes.clear();
        self.ends.clear();
    }
}
