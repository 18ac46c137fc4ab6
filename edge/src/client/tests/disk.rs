//! Makes the store of the other tests a store of this build. Unit tests have their own copy of the crate, with other traits.

use crate::status::cause::Cause;
use crate::store::{Store, StoreError, StoreInfo};
use core::ops::ControlFlow;
use kafka_edge::{Store as Shared, StoreError as SharedError};
use test_support::disk::{Disk, PowerLost};

impl Store for Disk {
    type Error = PowerLost;

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        let info = Shared::open_store(self).await.unwrap();
        Ok(StoreInfo { max_key: info.max_key, ..StoreInfo::new(info.synced_end) })
    }

    fn longest(&self) -> usize {
        Shared::longest(self)
    }

    fn cause_of(&self, _: &PowerLost) -> Cause {
        Cause::StoreFailed
    }

    async fn push_numbered(
        &mut self,
        number: u64,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        Shared::push_numbered(self, number, fill).await.map_err(convert)
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        Shared::sync(self).await
    }

    async fn read_from(
        &mut self,
        number: u64,
        each: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), PowerLost> {
        Shared::read_from(self, number, each).await
    }

    async fn forget_before(
        &mut self,
        number: u64,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), PowerLost> {
        Shared::forget_before(self, number, is_needed).await
    }

    async fn compact_entries(
        &mut self,
        is_needed: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), PowerLost> {
        Shared::compact_entries(self, is_needed).await
    }

    fn is_nearly_full(&self) -> bool {
        Shared::is_nearly_full(self)
    }

    async fn reserve_values(&mut self, needed: usize, wanted: usize) -> Result<usize, PowerLost> {
        Shared::reserve_values(self, needed, wanted).await
    }

    async fn save_deferred(&mut self, key: u16, value: &[u8]) -> Result<(), StoreError<PowerLost>> {
        Shared::save_deferred(self, key, value).await.map_err(convert)
    }

    async fn load_value(&mut self, key: u16, value: &mut [u8]) -> Result<usize, PowerLost> {
        Shared::load_value(self, key, value).await
    }
}

fn convert(error: SharedError<PowerLost>) -> StoreError<PowerLost> {
    match error {
        SharedError::Full => StoreError::Full,
        SharedError::Device(error) => StoreError::Device(error),
    }
}
