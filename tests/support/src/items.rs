//! Polls for tests that are about records, and not about the other events of a consumer.

use kafka_edge::{Cause, Consumer, Event, Received};

/// An event that changes what the program reads. It owns its bytes, so that a loop can return it.
#[derive(Debug, PartialEq)]
pub enum Item {
    Record(Owned),
    Long { begin: Owned, length: usize },
    Missed { records: u64 },
    Error(Cause),
}

/// A copy of a record.
#[derive(Debug, PartialEq)]
pub struct Owned {
    pub partition: i32,
    pub offset: i64,
    pub timestamp: i64,
    pub key: Option<Vec<u8>>,
    pub value: Vec<u8>,
}

impl Item {
    /// Returns `None` for a change of the partitions and for a problem. The tests in `subscribe` assert on those.
    pub fn of(event: Event<'_>) -> Option<Self> {
        match event {
            Event::Record(record) => Some(Self::Record(record.into())),
            Event::Long { head, value_len } => {
                Some(Self::Long { begin: head.into(), length: value_len })
            }
            Event::Missed { records } => Some(Self::Missed { records }),
            Event::Error(cause) => Some(Self::Error(cause)),
            _ => None,
        }
    }

    /// Returns the record, and panics at any other item.
    #[track_caller]
    pub fn record(self) -> Owned {
        let Self::Record(record) = self else { panic!("{self:?} is not a whole record") };
        record
    }

    /// Returns the value of a record, or a description of any other item.
    pub fn text(&self) -> String {
        match self {
            Self::Record(record) => record.value.escape_ascii().to_string(),
            other => format!("{other:?}"),
        }
    }
}

impl From<Received<'_>> for Owned {
    fn from(record: Received<'_>) -> Self {
        let Received { partition, offset, timestamp, key, value, .. } = record;
        Self { partition, offset, timestamp, key: key.map(Vec::from), value: value.into() }
    }
}

/// The polls of a device's consumer.
pub trait Items {
    /// Waits for the next item.
    async fn item_in(&mut self, buffer: &mut [u8]) -> Item;

    /// Returns the next item, if it has arrived. If a partition is revoked, this begins to commit the polled records.
    fn try_item_in(&mut self, buffer: &mut [u8]) -> Option<Item>;

    /// Commits without waiting. Returns `true` once the offsets are committed, or if the client has neither a group nor a store.
    /// Panics if the commit fails.
    fn poll_commit(&mut self) -> bool;

    /// Returns the next item, if it has arrived, with a buffer of 200 bytes.
    fn try_item(&mut self) -> Option<Item> {
        self.try_item_in(&mut [0; 200])
    }

    /// Returns the next record, if it has arrived, and panics at any other item.
    #[track_caller]
    fn try_record(&mut self) -> Option<Owned> {
        Some(self.try_item()?.record())
    }
}

impl Items for Consumer<'_> {
    async fn item_in(&mut self, buffer: &mut [u8]) -> Item {
        loop {
            if let Some(item) = Item::of(self.poll(buffer).await) {
                return item;
            }
        }
    }

    fn try_item_in(&mut self, buffer: &mut [u8]) -> Option<Item> {
        loop {
            match self.try_poll(buffer)? {
                Event::Revoked { .. } => _ = self.try_commit(),
                event => {
                    if let Some(item) = Item::of(event) {
                        return Some(item);
                    }
                }
            }
        }
    }

    #[track_caller]
    fn poll_commit(&mut self) -> bool {
        match self.try_commit() {
            None => false,
            Some(Ok(()) | Err(Cause::NoOffsetStore)) => true,
            Some(Err(cause)) => panic!("the commit fails: {cause}"),
        }
    }
}

/// The polls of a host's consumer.
#[cfg(feature = "std")]
pub trait HostItems {
    /// Returns the next item, or `None` if none arrives within `timeout`.
    fn item_within(&mut self, timeout: std::time::Duration) -> Option<Item>;
}

#[cfg(feature = "std")]
impl HostItems for kafka_edge::host::Consumer<'_> {
    fn item_within(&mut self, timeout: std::time::Duration) -> Option<Item> {
        let start = std::time::Instant::now();
        loop {
            let event = self.poll_timeout(timeout.saturating_sub(start.elapsed()))?;
            if let Some(item) = Item::of(event) {
                return Some(item);
            }
        }
    }
}
