//! The absence of a store.

use crate::handle::Kafka;
use crate::status::cause::Cause;
use crate::store::{Store, StoreError, StoreInfo};
use core::convert::Infallible;
use core::future::pending;
use core::ops::ControlFlow;

/// No store: records wait in the client's memory only, and are lost with the power.
///
/// ```
/// use kafka_edge::{Ram, Store};
///
/// assert!(!Ram::LASTS);
/// ```
#[derive(Clone, Copy, Debug, Default)]
pub struct Ram;

impl Store for Ram {
    type Error = Infallible;

    const LASTS: bool = false;

    async fn open_store(&mut self) -> Result<StoreInfo, Cause> {
        Ok(StoreInfo::new(0))
    }

    fn longest(&self) -> usize {
        usize::MAX
    }

    fn cause_of(&self, error: &Infallible) -> Cause {
        match *error {}
    }

    async fn push_numbered(
        &mut self,
        _: u64,
        _: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Infallible>> {
        Ok(())
    }

    async fn sync(&mut self) -> Result<(), Infallible> {
        Ok(())
    }

    async fn read_from(
        &mut self,
        _: u64,
        _: impl FnMut(&[u8]) -> ControlFlow<()>,
    ) -> Result<(), Infallible> {
        Ok(())
    }

    async fn forget_before(
        &mut self,
        _: u64,
        _: impl FnMut(&[u8]) -> bool,
    ) -> Result<(), Infallible> {
        Ok(())
    }

    async fn compact_entries(&mut self, _: impl FnMut(&[u8]) -> bool) -> Result<(), Infallible> {
        Ok(())
    }

    fn is_nearly_full(&self) -> bool {
        false
    }

    async fn reserve_values(&mut self, _: usize, _: usize) -> Result<usize, Infallible> {
        Ok(usize::MAX)
    }

    async fn save_deferred(&mut self, _: u16, _: &[u8]) -> Result<(), StoreError<Infallible>> {
        Ok(())
    }

    async fn load_value(&mut self, _: u16, _: &mut [u8]) -> Result<usize, Infallible> {
        Ok(0)
    }

    async fn serve(&mut self, kafka: Kafka<'_>) -> ! {
        kafka.with(|client| client.start());
        pending().await
    }
}
