//! Makes the store of the other tests a store of this build. Unit tests have their own copy of the crate, with other traits.

use crate::store::{Store, StoreError};
use core::ops::ControlFlow;
use kafka_edge::{Store as Shared, StoreError as SharedError};
use test_support::disk::{Disk, PowerLost};

impl Store for Disk {
    type Error = PowerLost;

    fn longest(&self) -> usize {
        Shared::longest(self)
    }

    async fn push(
        &mut self,
        fill: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<PowerLost>> {
        Shared::push(self, fill).await.map_err(|error| match error {
            SharedError::Full => StoreError::Full,
            SharedError::Device(error) => StoreError::Device(error),
        })
    }

    async fn sync(&mut self) -> Result<(), PowerLost> {
        Shared::sync(self).await
    }

    async fn read(&mut self, each: impl FnMut(&[u8]) -> ControlFlow<()>) -> Result<(), PowerLost> {
        Shared::read(self, each).await
    }

    async fn forget(&mut self, count: usize) -> Result<(), PowerLost> {
        Shared::forget(self, count).await
    }

    async fn save(&mut self, key: u8, value: &[u8]) -> Result<(), PowerLost> {
        Shared::save(self, key, value).await
    }

    async fn load(&mut self, key: u8, value: &mut [u8]) -> Result<usize, PowerLost> {
        Shared::load(self, key, value).await
    }
}
