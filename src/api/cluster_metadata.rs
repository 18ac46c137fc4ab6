//! The records in which KRaft controllers store the state of a cluster: the log `__cluster_metadata` and its
//! snapshots.
//!
//! The key of such a record is null. Its value begins with three unsigned varints: the frame version, which is 1, the
//! type of the record, and the version of the message that follows. The log also has control batches, which
//! [`ControlRecord`](crate::record::ControlRecord) decodes.
//!
//! ```
//! use kafka_codec::api::cluster_metadata::MetadataRecord;
//!
//! # fn main() -> kafka_codec::Result<()> {
//! let value = b"\x01\x0c\x00\x0egroup.version\x00\x01\x00";
//! let MetadataRecord::FeatureLevel(feature) = MetadataRecord::decode(value)? else { panic!() };
//! assert_eq!((feature.name, feature.feature_level), ("group.version", 1));
//! # Ok(())
//! # }
//! ```

// The submodules group the records by subject: `brokers`, `controllers`, `markers`, `security`, `settings` and
// `topics`.

mod brokers;
mod controllers;
mod markers;
mod security;
mod settings;
mod topics;

pub use brokers::*;
pub use controllers::*;
pub use markers::*;
pub use security::*;
pub use settings::*;
pub use topics::*;

use crate::error::{Error, ErrorKind, Result};
use crate::message::Message;
use crate::schema::MessageSchema;
use crate::wire::varint;
use core::fmt;

macro_rules! record_types { ($($id:literal => $variant:ident($message:ident),)*) => {
    /// The decoded value of a metadata record. Later Kafka releases may add variants.
    #[derive(Clone, Copy, PartialEq)]
    #[non_exhaustive]
    pub enum MetadataRecord<'a> {
        $(
            #[doc = concat!("A record of type ", $id, ".")]
            $variant($message<'a>),
        )*
        /// A record whose type or version is not defined here.
        Unknown {
            /// The type of the record.
            record_type: u32,
            /// The version of the message.
            version: u32,
            /// The bytes of the message.
            body: &'a [u8],
        },
    }

    impl fmt::Debug for MetadataRecord<'_> {
        #[inline]
        fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            match self {
                $(Self::$variant(record) => f.debug_tuple(stringify!($variant)).field(record).finish(),)*
                // Leaves out the body, which may contain a password.
                Self::Unknown { record_type, version, body } => f
                    .debug_struct("Unknown")
                    .field("record_type", record_type)
                    .field("version", version)
                    .field("body", &format_args!("{} bytes", body.len()))
                    .finish(),
            }
        }
    }

    #[cfg(feature = "defmt")]
    impl defmt::Format for MetadataRecord<'_> {
        #[inline]
        fn format(&self, f: defmt::Formatter<'_>) {
            match self {
                $(Self::$variant(record) => record.format(f),)*
                // Leaves out the body, which may contain a password.
                Self::Unknown { record_type, version, body } => defmt::write!(
                    f,
                    "Unknown {{ record_type: {=u32}, version: {=u32}, body: {=usize} bytes }}",
                    record_type, version, body.len()
                ),
            }
        }
    }

    /// The type and the schema of every metadata record, in the order of the types.
    pub static RECORD_TYPES: &[(u8, MessageSchema)] = &[$(($id, $message::SCHEMA)),*];

    impl<'a> MetadataRecord<'a> {
        #[inline]
        fn decode_body(record_type: u32, version: u32, body: &'a [u8]) -> Result<Self> {
            match record_type {
                $($id if version <= u32::from($message::SCHEMA.versions.last) => {
                    $message::decode(version as i16, body).map(Self::$variant)
                })*
                _ => Ok(Self::Unknown { record_type, version, body }),
            }
        }
    }
} }

record_types! {
    0 => RegisterBroker(RegisterBrokerRecord),
    1 => UnregisterBroker(UnregisterBrokerRecord),
    2 => Topic(TopicRecord),
    3 => Partition(PartitionRecord),
    4 => Config(ConfigRecord),
    5 => PartitionChange(PartitionChangeRecord),
    7 => FenceBroker(FenceBrokerRecord),
    8 => UnfenceBroker(UnfenceBrokerRecord),
    9 => RemoveTopic(RemoveTopicRecord),
    10 => DelegationToken(DelegationTokenRecord),
    11 => UserScramCredential(UserScramCredentialRecord),
    12 => FeatureLevel(FeatureLevelRecord),
    14 => ClientQuota(ClientQuotaRecord),
    15 => ProducerIds(ProducerIdsRecord),
    17 => BrokerRegistrationChange(BrokerRegistrationChangeRecord),
    18 => AccessControlEntry(AccessControlEntryRecord),
    19 => RemoveAccessControlEntry(RemoveAccessControlEntryRecord),
    20 => NoOp(NoOpRecord),
    21 => ZkMigrationState(ZkMigrationStateRecord),
    22 => RemoveUserScramCredential(RemoveUserScramCredentialRecord),
    23 => BeginTransaction(BeginTransactionRecord),
    24 => EndTransaction(EndTransactionRecord),
    25 => AbortTransaction(AbortTransactionRecord),
    26 => RemoveDelegationToken(RemoveDelegationTokenRecord),
    27 => RegisterController(RegisterControllerRecord),
    28 => ClearElr(ClearElrRecord),
    29 => UnregisterController(UnregisterControllerRecord),
}

impl<'a> MetadataRecord<'a> {
    /// Decodes the value of a record that is not in a control batch.
    ///
    /// # Errors
    /// - [`ErrorKind::UnsupportedVersion`] if the frame version is not 1.
    /// - The errors of [`Message::decode`]. The byte offset in an error counts from the start of `value`.
    // With `inline`, only programs that call this function generate the code of all messages.
    #[inline]
    pub fn decode(value: &'a [u8]) -> Result<Self> {
        let (record_type, version, body) = split_frame(value)?;
        Self::decode_body(record_type, version, body)
            .map_err(|error| error.at((value.len() - body.len()) as u32))
    }
}

/// Returns the type of a record, and the version and the bytes of its message.
fn split_frame(value: &[u8]) -> Result<(u32, u32, &[u8])> {
    let mut rest = value;
    let mut next = || -> Result<u32> {
        let at = (value.len() - rest.len()) as u32;
        let number;
        (number, rest) = varint::split_message(rest, false).map_err(|kind| Error::new(kind, at))?;
        Ok(number)
    };
    match next()? {
        1 => Ok((next()?, next()?, rest)),
        other => {
            let version = i16::try_from(other).unwrap_or(i16::MAX);
            Err(Error::new(ErrorKind::UnsupportedVersion { version }, 0))
        }
    }
}
