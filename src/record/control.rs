//! Control records: markers that brokers and controllers write between the records of applications.
//!
//! The key of a control record is a version and a type. The value is a message.

use super::Record;
use crate::error::{BatchFault, Error, ErrorKind, Result};
use crate::wire::FromWire;

/// The type of a control record. Types that Kafka has not defined are [`Unknown`](Self::Unknown).
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum ControlType {
    /// Aborts the transaction of the batch's producer (KIP-98).
    Abort,
    /// Commits the transaction of the batch's producer (KIP-98).
    Commit,
    /// Starts the epoch of a KRaft leader (KIP-595).
    LeaderChange,
    /// Starts a snapshot (KIP-630).
    SnapshotHeader,
    /// Ends a snapshot (KIP-630).
    SnapshotFooter,
    /// Sets the version of KRaft from this offset on (KIP-853).
    KRaftVersion,
    /// Sets the voters of the KRaft partition from this offset on (KIP-853).
    KRaftVoters,
    /// An undefined type.
    Unknown(i16),
}

impl ControlType {
    /// Returns the type with this id.
    pub const fn from_id(id: i16) -> Self {
        match id {
            0 => Self::Abort,
            1 => Self::Commit,
            2 => Self::LeaderChange,
            3 => Self::SnapshotHeader,
            4 => Self::SnapshotFooter,
            5 => Self::KRaftVersion,
            6 => Self::KRaftVoters,
            id => Self::Unknown(id),
        }
    }

    /// Returns the id of the type.
    pub const fn id(self) -> i16 {
        match self {
            Self::Abort => 0,
            Self::Commit => 1,
            Self::LeaderChange => 2,
            Self::SnapshotHeader => 3,
            Self::SnapshotFooter => 4,
            Self::KRaftVersion => 5,
            Self::KRaftVoters => 6,
            Self::Unknown(id) => id,
        }
    }

    /// Returns the key of a control record of this type, in version 0, which is the only one that
    /// Kafka writes.
    pub const fn key(self) -> [u8; ControlRecord::KEY_LEN] {
        let [high, low] = self.id().to_be_bytes();
        [0, 0, high, low]
    }

    /// Returns `true` for the types that end a transaction.
    pub const fn is_end_of_transaction(self) -> bool {
        matches!(self, Self::Abort | Self::Commit)
    }
}

/// A record of a control batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[doc(alias = "transaction marker")]
pub struct ControlRecord<'a> {
    /// The version of the key.
    pub version: i16,
    /// The type of the record.
    pub control_type: ControlType,
    /// The version of the value, which is its first two bytes.
    pub value_version: i16,
    /// The complete value, including its version.
    pub value: &'a [u8],
}

impl<'a> ControlRecord<'a> {
    /// The size of a key, in bytes.
    pub const KEY_LEN: usize = 4;

    /// Decodes a record of a control batch.
    ///
    /// Only the first four bytes of the key are used, as in Java.
    ///
    /// # Errors
    /// [`BatchFault::Control`] if the key or the value is null or too short, or if the version of
    /// the key is negative. The byte offset in the error is always 0.
    pub fn decode(record: &Record<'a>) -> Result<Self> {
        let (version, control_type) = split_key(record.key)?;
        let Some(value) = record.value else { return Err(FAULT) };
        let Some(value_version) = value.first_chunk() else { return Err(FAULT) };
        let value_version = i16::from_wire(*value_version);
        Ok(Self { version, control_type, value_version, value })
    }
}

const FAULT: Error = Error::new(ErrorKind::Batch(BatchFault::Control), 0);

/// Returns the version and the type from the key of a control record.
pub(super) fn split_key(key: Option<&[u8]>) -> Result<(i16, ControlType)> {
    let key = key.and_then(|key| key.first_chunk());
    let Some([v0, v1, t0, t1]) = key else { return Err(FAULT) };
    let version = i16::from_wire([*v0, *v1]);
    if version < 0 {
        return Err(FAULT);
    }
    Ok((version, ControlType::from_id(i16::from_wire([*t0, *t1]))))
}
