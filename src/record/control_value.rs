//! Decodes the values of control records, as defined in `api::data`.
//!
//! Each value starts with its version. In the marker of a transaction, the message follows the
//! version. In the values of KRaft, the version is the first field of the message.

use super::{ControlRecord, ControlType};
use crate::api::data::end_txn_marker::EndTxnMarker;
use crate::api::data::k_raft_version_record::KRaftVersionRecord;
use crate::api::data::leader_change_message::LeaderChangeMessage;
use crate::api::data::snapshot_footer_record::SnapshotFooterRecord;
use crate::api::data::snapshot_header_record::SnapshotHeaderRecord;
use crate::api::data::voters_record::VotersRecord;
use crate::error::Result;
use crate::message::Message;

/// The decoded value of a control record.
#[derive(Clone, Copy, Debug, PartialEq)]
#[non_exhaustive]
pub enum ControlValue<'a> {
    /// A transaction was aborted.
    Abort(EndTxnMarker<'a>),
    /// A transaction was committed.
    Commit(EndTxnMarker<'a>),
    /// Starts the epoch of a KRaft leader.
    LeaderChange(LeaderChangeMessage<'a>),
    /// Starts a snapshot.
    SnapshotHeader(SnapshotHeaderRecord<'a>),
    /// Ends a snapshot.
    SnapshotFooter(SnapshotFooterRecord<'a>),
    /// Sets the version of KRaft from this offset on.
    KRaftVersion(KRaftVersionRecord<'a>),
    /// Sets the voters of the KRaft partition from this offset on.
    KRaftVoters(VotersRecord<'a>),
    /// The id of an undefined type, and the bytes of the value.
    Unknown(i16, &'a [u8]),
}

impl<'a> ControlRecord<'a> {
    /// Decodes the value. Ignores bytes after the last known field, since later versions may add
    /// fields.
    ///
    /// # Errors
    /// The errors of [`Message::decode_prefix`], such as an unknown version. The byte offset in an
    /// error counts from the start of the value.
    pub fn decode_value(&self) -> Result<ControlValue<'a>> {
        Ok(match self.control_type {
            ControlType::Abort => ControlValue::Abort(self.marker()?),
            ControlType::Commit => ControlValue::Commit(self.marker()?),
            ControlType::LeaderChange => ControlValue::LeaderChange(self.message()?),
            ControlType::SnapshotHeader => ControlValue::SnapshotHeader(self.message()?),
            ControlType::SnapshotFooter => ControlValue::SnapshotFooter(self.message()?),
            ControlType::KRaftVersion => ControlValue::KRaftVersion(self.message()?),
            ControlType::KRaftVoters => ControlValue::KRaftVoters(self.message()?),
            ControlType::Unknown(id) => ControlValue::Unknown(id, self.value),
        })
    }

    fn message<T: Message<'a>>(&self) -> Result<T> {
        Ok(T::decode_prefix(Default::default(), self.value_version, self.value)?.0)
    }

    fn marker(&self) -> Result<EndTxnMarker<'a>> {
        const VERSION_LEN: u32 = size_of::<i16>() as u32;
        let body = self.value.get(VERSION_LEN as usize..).unwrap_or(&[]);
        // Like Java, reads later versions as the newest known version.
        let version = self.value_version.min(i16::from(EndTxnMarker::SCHEMA.versions.last));
        match EndTxnMarker::decode_prefix(Default::default(), version, body) {
            Ok((marker, _)) => Ok(marker),
            Err(error) => Err(error.at(VERSION_LEN)),
        }
    }
}
