//! The steps that precede the batch of `deliver`: reading the cluster's id, and taking a producer id.

use super::{Next, OffsetReply};
use crate::api::init_producer_id::*;
use crate::api::metadata::MetadataResponse;
use crate::compose;
use crate::connection::{BufferedSession, Progress};
use crate::error::{ErrorCode, Result};
use crate::record::ValueSum;

pin!(INIT_PRODUCER_ID, RESPONSE: 1 of InitProducerIdRequest);

/// Computes a checksum of the cluster's id in a Metadata response.
pub(in crate::connection) struct ClusterReply {
    id: ValueSum,
    /// `true` while the bytes of the id arrive.
    is_in_id: bool,
}

impl ClusterReply {
    pub(in crate::connection) const NEW: Self =
        Self { id: ValueSum { len: 0, crc: 0 }, is_in_id: false };

    /// Reads the response, and keeps the checksum for the rest of the connection.
    pub(in crate::connection) fn step<const N: usize>(
        &mut self,
        kafka: &mut BufferedSession<'_, N>,
    ) -> Result<Progress<u32>> {
        loop {
            if self.is_in_id {
                self.id.update(kafka.take_payload());
            }
            match kafka.next_field()? {
                // This version has no error code. A broker that fails responds without brokers, and without the cluster's id.
                Next::Field(field)
                    if field == MetadataResponse::brokers && kafka.calls.scan.value() == 0 =>
                {
                    return Err(ErrorCode::BrokerNotAvailable.into());
                }
                Next::Field(field) => self.is_in_id = field == MetadataResponse::cluster_id,
                Next::Waiting => return Ok(Progress::Waiting),
                Next::End => return Ok(Progress::Done(*kafka.calls.cluster.insert(self.id.crc))),
            }
        }
    }
}

impl OffsetReply {
    /// Reads the producer id in place of an offset.
    pub(in crate::connection) const PRODUCER_ID: Self =
        Self::new(InitProducerIdResponse::error_code, InitProducerIdResponse::producer_id);
}

impl<const N: usize> BufferedSession<'_, N> {
    /// Returns the checksum of the cluster's id, once a [`ClusterReply`] has read it on this connection.
    pub(in crate::connection) const fn cluster(&self) -> Option<u32> {
        self.calls.cluster
    }

    pub(in crate::connection) fn submit_init_producer_id(&mut self) -> Result<()> {
        let request = compose!(InitProducerIdRequest { transactional_id: None });
        self.submit_call(INIT_PRODUCER_ID, request, RESPONSE)
    }

    /// Returns the epoch in the InitProducerId response that has just been read. It is the last field.
    pub(in crate::connection) const fn producer_epoch(&self) -> i16 {
        self.calls.scan.value() as i16
    }
}
