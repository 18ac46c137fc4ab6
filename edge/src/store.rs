//! The contract of a store.
//!
//! `flash` and `file` implement [`Store`], and [`ram`] is the placeholder for a client without a store.
//!
//! [`restore`] starts a client from the contents of its store, after [`format1`] has migrated any values of release 0.1.0.
//! From then on, the [`worker`] calls the store as `persist::journal` tells it to.

#[cfg(feature = "std")]
pub(crate) mod file;
#[cfg(feature = "flash")]
pub(crate) mod flash;
mod format1;
mod info;
pub(crate) mod ram;
mod restore;
pub(crate) mod worker;

pub use crate::store::info::StoreInfo;

use crate::handle::Kafka;
use crate::status::cause::{Cause, StoreFault};
use crate::store::worker::{EntryVisitor, StoreCalls, catch_up, wait_for_work};
use core::fmt::Debug;
use core::ops::ControlFlow;

/// Keeps records and a few small values over a loss of power.
///
/// A store holds a queue of *entries*, one for each record, and *values* under keys. The client calls one method at a time.
///
/// If the power fails during a call, or the call's future is dropped, the store may keep the entry or value or lose it, but
/// must never keep a part of it. The client repeats a call that has failed or whose future was dropped, so the same entry
/// can be in the store twice.
///
/// The client also relies on a store to show what it has lost, so that no record disappears uncounted: the newest entries by
/// [`StoreInfo::synced_end`], others by the empty entries of [`read_from`](Self::read_from), and values by
/// [`StoreInfo::has_lost_values`].
// No method has a default, so that a wrapper cannot forget to forward one.
pub trait Store {
    /// The error of the device.
    type Error: Debug;

    /// `false` if nothing survives a loss of power. Then the client does without all code for that.
    const LASTS: bool = true;

    /// Checks that the store can be used, and describes it. The client calls this first.
    ///
    /// # Errors
    /// The reason why the store cannot be used. Its contents are left untouched.
    async fn open_store(&mut self) -> Result<StoreInfo, Cause>;

    /// Returns the size of the longest entry and value that can be stored.
    fn longest(&self) -> usize;

    /// Returns the cause that the status shows for an error, such as [`Cause::StoreFailed`].
    fn cause_of(&self, error: &Self::Error) -> Cause;

    /// Appends an entry with this number. `fill` writes it into a buffer, and returns its size. Numbers never decrease, and usually
    /// rise by 1.
    ///
    /// # Errors
    /// - [`StoreError::Full`] if there is no room until older entries are forgotten.
    /// - [`StoreError::Device`] if the device fails.
    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>>;

    /// Returns once all entries that have been pushed, and all values that have been saved, survive a loss of power.
    ///
    /// # Errors
    /// The errors of the device.
    async fn sync(&mut self) -> Result<(), Self::Error>;

    /// Calls `each` for the entries, from the oldest on, until it returns [`ControlFlow::Break`]. The store may skip entries
    /// whose number is below `number`.
    ///
    /// It passes an empty entry wherever it skips damaged bytes, so that the client can tell lost entries from removed ones.
    ///
    /// # Errors
    /// The errors of the device.
    async fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Self::Error>;

    /// Forgets the entries whose number is below `number`. A store may do this later, and show them again after a restart.
    ///
    /// If `number` is 0, the store instead forgets the entries before the first one that `is_needed`, since those of store
    /// format 1 have no numbers. It may do so for any other number too.
    ///
    /// # Errors
    /// The errors of the device.
    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error>;

    /// Frees the room of entries that are not needed, wherever they are, as far as that pays off. The others keep their order,
    /// also if the power fails. `is_needed` may be called several times for an entry, and gives the same result each time.
    ///
    /// A store may do nothing here. Then a record that cannot be delivered keeps all later ones in the store, and
    /// [`Options::drop_oldest`](crate::Options::drop_oldest) drops the oldest records of all topics, not those of the longest backlog.
    ///
    /// # Errors
    /// The errors of the device.
    async fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error>;

    /// Returns `true` if the store has only a reserve of room left for entries. A store without a reserve returns `false`.
    ///
    /// If a program sends to several topics, the reserve is for those with few waiting records. So a topic that works finds room
    /// although the cluster rejects the records of others. [`compact_entries`](Self::compact_entries) has to win the reserve back.
    fn is_nearly_full(&self) -> bool;

    /// Sets room aside for values, however many entries follow: `needed` bytes if at all possible, and up to `wanted` bytes if
    /// the store can spare them. Returns the room that values have now, including the stored ones, or `usize::MAX` if each key has
    /// room of its own. All sizes include [`StoreInfo::value_overhead`].
    ///
    /// The client calls this often, and plans its values to fit, since a full store drains only if they can be saved.
    ///
    /// # Errors
    /// The errors of the device.
    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> Result<usize, Self::Error>;

    /// Replaces the value of a key up to [`StoreInfo::max_key`]. It survives a loss of power after the next
    /// [`sync`](Self::sync). Until then, it survives only if all values that were saved before it do.
    ///
    /// # Errors
    /// - [`StoreError::Full`] if there is no room for the value.
    /// - [`StoreError::Device`] if the device fails.
    async fn save_deferred(
        &mut self,
        key: u16,
        value: &[u8],
    ) -> Result<(), StoreError<Self::Error>>;

    /// Reads the value of a key to the start of `value`, and returns its size, which is 0 if there is none.
    ///
    /// # Errors
    /// The errors of the device.
    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, Self::Error>;

    /// Does the work of a client with this store. A method, so that programs with [`Ram`](crate::Ram) contain none of it.
    #[doc(hidden)]
    async fn serve(&mut self, kafka: Kafka<'_>) -> !
    where
        Self: Sized,
    {
        loop {
            catch_up(&kafka, self).await;
            wait_for_work(kafka).await;
        }
    }
}

/// The reason why an entry or a value was not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum StoreError<E> {
    /// There is no room. Senders wait until the cluster has some of the records.
    Full,
    /// The device fails.
    Device(E),
}

impl<E> From<E> for StoreError<E> {
    fn from(error: E) -> Self {
        StoreError::Device(error)
    }
}

impl<S: Store> Store for &mut S {
    type Error = S::Error;

    const LASTS: bool = S::LASTS;

    fn longest(&self) -> usize {
        S::longest(self)
    }

    async fn sync(&mut self) -> Result<(), Self::Error> {
        S::sync(self).await
    }

    fn open_store(&mut self) -> impl Future<Output = Result<StoreInfo, Cause>> {
        S::open_store(self)
    }

    fn cause_of(&self, error: &Self::Error) -> Cause {
        S::cause_of(self, error)
    }

    fn reserve_values(
        &mut self,
        needed: usize,
        wanted: usize,
    ) -> impl Future<Output = Result<usize, Self::Error>> {
        S::reserve_values(self, needed, wanted)
    }

    fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> impl Future<Output = Result<(), StoreError<Self::Error>>> {
        S::push_numbered(self, number, fill)
    }

    fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> impl Future<Output = Result<(), Self::Error>> {
        S::read_from(self, number, each)
    }

    fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> impl Future<Output = Result<(), Self::Error>> {
        S::forget_before(self, number, is_needed)
    }

    fn is_nearly_full(&self) -> bool {
        S::is_nearly_full(self)
    }

    fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> impl Future<Output = Result<(), Self::Error>> {
        S::compact_entries(self, is_needed)
    }

    fn save_deferred(
        &mut self,
        key: u16,
        value: &[u8],
    ) -> impl Future<Output = Result<(), StoreError<Self::Error>>> {
        S::save_deferred(self, key, value)
    }

    fn load_value(
        &mut self,
        key: u16,
        value: &mut [u8],
    ) -> impl Future<Output = Result<usize, Self::Error>> {
        S::load_value(self, key, value)
    }

    async fn serve(&mut self, kafka: Kafka<'_>) -> ! {
        S::serve(self, kafka).await
    }
}

impl<S: Store> StoreCalls for S {
    fn open(&mut self) -> impl Future<Output = Result<StoreInfo, Cause>> {
        self.open_store()
    }

    fn uses_reserve(&self) -> bool {
        self.is_nearly_full()
    }

    fn max_entry(&self) -> usize {
        self.longest()
    }

    async fn reserve(&mut self, needed: usize, wanted: usize) -> Result<usize, Cause> {
        self.reserve_values(needed, wanted).await.map_err(|error| self.cause_of(&error))
    }

    async fn append(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<bool, Cause> {
        match self.push_numbered(number, fill).await {
            Ok(()) => Ok(true),
            Err(StoreError::Full) => Ok(false),
            Err(StoreError::Device(error)) => Err(self.cause_of(&error)),
        }
    }

    async fn commit(&mut self) -> Result<(), Cause> {
        self.sync().await.map_err(|error| self.cause_of(&error))
    }

    async fn scan(&mut self, start: u64, each: &mut EntryVisitor<'_>) -> Result<(), Cause> {
        self.read_from(start, each).await.map_err(|error| self.cause_of(&error))
    }

    async fn trim(&mut self, end: u64, is_needed: impl FnMut(&[u8]) -> bool) -> Result<(), Cause> {
        self.forget_before(end, is_needed).await.map_err(|error| self.cause_of(&error))
    }

    async fn compact(&mut self, is_needed: impl FnMut(&[u8]) -> bool) -> Result<(), Cause> {
        self.compact_entries(is_needed).await.map_err(|error| self.cause_of(&error))
    }

    async fn put(&mut self, key: u16, value: &[u8]) -> Result<(), Cause> {
        self.save_deferred(key, value).await.map_err(|error| match error {
            StoreError::Full => Cause::Store(StoreFault::NoRoomForValues),
            StoreError::Device(error) => self.cause_of(&error),
        })
    }

    async fn get(&mut self, key: u16, value: &mut [u8]) -> Result<usize, Cause> {
        self.load_value(key, value).await.map_err(|error| self.cause_of(&error))
    }
}
