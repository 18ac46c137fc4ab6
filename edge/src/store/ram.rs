//! The absence of a store.

use crate::handle::Kafka;
use crate::store::{Store, StoreError};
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

    fn longest(&self) -> usize {
        usize::MAX
    }

    async fn push(
        &mut self,
        _: impl FnOnce(&mut [u8]) -> usize,
    ) -> Result<(), StoreError<Infallible>> {
        Ok(())
    }

    async fn read(&mut self, _: impl FnMut(&[u8]) -> ControlFlow<()>) -> Result<(), Infallible> {
        Ok(())
    }

    async fn forget(&mut self, _: usize) -> Result<(), Infallible> {
        Ok(())
    }

    async fn save(&mut self, _: u8, _: &[u8]) -> Result<(), Infallible> {
        Ok(())
    }

    async fn load(&mut self, _: u8, _: &mut [u8]) -> Result<usize, Infallible> {
        Ok(0)
    }

    async fn serve(&mut self, kafka: Kafka<'_>) -> ! {
        kafka.with(|client| client.start());
        pending().await
    }
}
