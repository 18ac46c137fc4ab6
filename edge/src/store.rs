//! The contract of a store.
//!
//! `flash` and `file` implement [`Store`], and [`ram`] is the placeholder for a client without a store.
//!
//! [`restore`] starts a client from the contents of its store, after [`format1`] has migrated any values of release 0.1.0.
//! From then on, the [`worker`] calls the store as `persist::journal` tells it to. If a store implements only the required
//! methods, [`pairs`] keeps two values under each of its keys, so that it holds twice as many.

#[cfg(feature = "std")]
pub(crate) mod file;
#[cfg(feature = "flash")]
pub(crate) mod flash;
mod format1;
mod info;
mod pairs;
pub(crate) mod ram;
mod restore;
pub(crate) mod worker;

pub use crate::store::info::StoreInfo;

use crate::base::bytes::copy;
use crate::handle::Kafka;
use crate::status::cause::{Cause, StoreFault};
use crate::store::pairs::{PairBuffer, replace_in_pair, value_in_pair};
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
/// The required methods are enough. A store that overrides the others reads less, syncs less often, holds more values, and
/// does not fill up while one record cannot be delivered. A wrapper around another store should forward all of them.
///
/// # A minimal store
/// A store with only the required methods gives the same delivery guarantee, as long as it keeps what it has synced. The client calls
/// [`save`](Self::save) twice for each batch. Such a store has these limits:
///
/// - A lost record is counted only if a later record or value shows that it existed.
/// - A record that cannot be delivered keeps all later ones in the store, until the store is full.
/// - [`Options::drop_oldest`](crate::Options::drop_oldest) drops the oldest records of all topics, not those of the longest backlog.
/// - Up to 127 topics can have waiting records, and 256 partitions can be consumed. Up to 127 partitions send at a time, and
///   further ones take turns.
pub trait Store {
    /// The error of the device.
    type Error: Debug;

    /// `false` if nothing survives a loss of power. Then the client does without all code for that.
    const LASTS: bool = true;

    /// Returns the size of the longest entry and value that can be stored.
    fn longest(&self) -> usize;

    /// Appends an entry. `fill` writes it into a buffer, and returns its size.
    ///
    /// # Errors
    /// - [`StoreError::Full`] if there is no room until older entries are forgotten.
    /// - [`StoreError::Device`] if the device fails.
    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>>;

    /// Returns once all entries that have been pushed, and all deferred values, survive a loss of power.
    ///
    /// # Errors
    /// The errors of the device.
    async fn sync(&mut self) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Calls `each` for the entries, from the oldest on, until it returns [`ControlFlow::Break`].
    ///
    /// # Errors
    /// The errors of the device.
    async fn read(&mut self, each: impl FnMut(&[u8]) -> ControlFlow<()>)
    -> Result<(), Self::Error>;

    /// Forgets the `count` oldest entries. A store may do this later, and show them again after a restart.
    ///
    /// # Errors
    /// The errors of the device.
    async fn forget(&mut self, count: usize) -> Result<(), Self::Error>;

    /// Replaces the value of a key. It survives a loss of power once this returns.
    ///
    /// # Errors
    /// The errors of the device.
    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), Self::Error>;

    /// Reads the value of a key to the start of `value`, and returns its size, which is 0 if there is none.
    ///
    /// # Errors
    /// The errors of the device.
    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, Self::Error>;

    /// Checks that the store can be used, and describes it. The client calls this first.
    ///
    /// # Errors
    /// The reason why the store cannot be used. Its contents are left untouched.
    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        Ok(StoreInfo::default())
    }

    /// Returns the cause that the status shows for an error.
    fn cause_of(&self, _error: &Self::Error) -> Cause {
        Cause::StoreFailed
    }

    /// Sets room aside for values, however many entries follow: `needed` bytes if at all possible, and up to `wanted` bytes if
    /// the store can spare them. Returns the room that values have now, including the stored ones. All sizes include
    /// [`StoreInfo::value_overhead`].
    ///
    /// The client calls this often, and plans its values to fit, since a full store drains only if they can be saved.
    ///
    /// # Errors
    /// The errors of the device.
    async fn reserve_values(
        &mut self,
        _needed: usize,
        _wanted: usize,
    ) -> Result<usize, Self::Error> {
        Ok(usize::MAX)
    }

    /// Returns `true` if the store has only a reserve of room left for entries. By default, it has no reserve.
    ///
    /// If a program sends to several topics, the reserve is for those with few waiting records. So a topic that works finds room
    /// although the cluster rejects the records of others. [`compact_entries`](Self::compact_entries) has to win the reserve back.
    fn is_nearly_full(&self) -> bool {
        false
    }

    /// Appends an entry like [`push`](Self::push), with a number for [`read_from`](Self::read_from) and
    /// [`forget_before`](Self::forget_before). Numbers never decrease, and usually rise by 1. An entry from `push` has the
    /// number of the one before it, or 0.
    ///
    /// # Errors
    /// Those of `push`.
    async fn push_numbered(
        &mut self,
        _number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>> {
        self.push(fill).await
    }

    /// Does the same as [`read`](Self::read), but may skip entries with a lower number.
    ///
    /// A store that overrides [`compact_entries`](Self::compact_entries) or reports [`StoreInfo::synced_end`] passes an empty
    /// entry wherever it skips damaged bytes, so that the client can tell lost entries from removed ones.
    ///
    /// # Errors
    /// The errors of the device.
    async fn read_from(
        &mut self,
        _number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Self::Error> {
        self.read(each).await
    }

    /// Forgets the entries with a lower number, as [`forget`](Self::forget) does. A store that does not know the numbers forgets
    /// those before the first one that `is_needed`.
    ///
    /// # Errors
    /// The errors of the device.
    async fn forget_before(
        &mut self,
        _number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        forget_unneeded(self, is_needed).await
    }

    /// Frees the room of entries that are not needed, wherever they are, as far as that pays off. The others keep their order,
    /// also if the power fails. `is_needed` may be called several times for an entry, and gives the same result each time.
    ///
    /// # Errors
    /// The errors of the device.
    async fn compact_entries(
        &mut self,
        _is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Self::Error> {
        Ok(())
    }

    /// Replaces the value of a key up to [`StoreInfo::max_key`]. It survives a loss of power after the next
    /// [`sync`](Self::sync). Until then, it survives only if all values that were saved before it do.
    ///
    /// By default, the keys `k` and `k + 256` share one value of [`save`](Self::save). Override this method together with
    /// [`load_value`](Self::load_value).
    ///
    /// # Errors
    /// - [`StoreError::Full`] if there is no room for the value.
    /// - [`StoreError::Device`] if the device fails.
    async fn save_deferred(
        &mut self,
        key: u16,
        value: &[u8],
    ) -> Result<(), StoreError<Self::Error>> {
        let mut buffer: PairBuffer = [0; _];
        let len = self.load(key as u8, &mut buffer).await?;
        let room =
            buffer.get_mut(..self.longest().min(size_of::<PairBuffer>())).unwrap_or_default();
        let pair = replace_in_pair(room, len, key, value).ok_or(StoreError::Full)?;
        Ok(self.save(key as u8, pair).await?)
    }

    /// Does the same as [`load`](Self::load) for a key up to [`StoreInfo::max_key`].
    ///
    /// # Errors
    /// The errors of the device.
    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, Self::Error> {
        let mut buffer: PairBuffer = [0; _];
        let len = self.load(key as u8, &mut buffer).await?;
        Ok(buffer.get(..len).map_or(len, |pair| copy(value_in_pair(pair, key), value)))
    }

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

/// Forgets the entries before the first one that is needed.
async fn forget_unneeded<S: Store + ?Sized>(
    store: &mut S,
    mut is_needed: impl FnMut(&[u8]) -> bool,
) -> Result<(), S::Error> {
    let mut count = 0;
    let mut count_unneeded = |entry: &[u8]| {
        if is_needed(entry) {
            return ControlFlow::Break(());
        }
        count += 1;
        ControlFlow::Continue(())
    };
    // `read_from` would also pass damage, which `forget` does not count.
    store.read(&mut count_unneeded as &mut EntryVisitor<'_>).await?;
    store.forget(count).await
}

/// The reason why an entry was not stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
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

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Self::Error>> {
        S::push(self, fill).await
    }

    async fn sync(&mut self) -> Result<(), Self::Error> {
        S::sync(self).await
    }

    async fn read(
        &mut self,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Self::Error> {
        S::read(self, each).await
    }

    async fn forget(&mut self, count: usize) -> Result<(), Self::Error> {
        S::forget(self, count).await
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), Self::Error> {
        S::save(self, key, value).await
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, Self::Error> {
        S::load(self, key, value).await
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

    async fn trim(
        &mut self,
        end: Option<u64>,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Cause> {
        let result = match end {
            Some(end) => self.forget_before(end, is_needed).await,
            None => forget_unneeded(self, is_needed).await,
        };
        result.map_err(|error| self.cause_of(&error))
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

#[cfg(test)]
mod tests {
    use super::*;
    use crate::FileStore;
    use embassy_futures::block_on;

    #[test]
    fn a_damaged_entry_does_not_make_a_trim_forget_a_needed_one() {
        let directory = tempfile::tempdir().unwrap();
        let path = directory.path().join("store");
        let mut store = FileStore::open(&path).unwrap();
        for entry in ["delivered", "damaged", "needed"] {
            block_on(store.push(|out| copy(entry.as_bytes(), out))).unwrap();
        }
        block_on(store.sync()).unwrap();
        drop(store);
        let mut bytes = std::fs::read(&path).unwrap();
        let at = bytes.windows(7).position(|bytes| bytes == b"damaged").unwrap();
        bytes[at..at + 7].fill(0);
        std::fs::write(&path, bytes).unwrap();

        let (mut store, mut left) = (FileStore::open(&path).unwrap(), Vec::new());
        block_on(forget_unneeded(&mut store, |entry| entry == b"needed")).unwrap();
        let collect = |entry: &[u8]| {
            left.push(entry.to_vec());
            ControlFlow::Continue(())
        };
        block_on(store.read(collect)).unwrap();
        assert_eq!(left, [b"needed"]);
    }
}
