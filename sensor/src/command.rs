//! The commands that a program receives.

use core::fmt;

/// A record from the partition of the commands, or the report that some were skipped.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Command<'c> {
    /// The offset of the record, or of the last one that was skipped. It is -1 if reading starts again at the oldest command.
    pub offset: i64,
    /// The record's key. It is empty if there is none, or if it could not be read.
    pub key: &'c [u8],
    /// The record's value, or the reason why there is none.
    pub value: Result<&'c [u8], Skip>,
    /// After [`Skip::Compressed`], the size of the sensor's buffer that the batch needs, in bytes. It is 0 if the codec's feature
    /// is off, and for any other command.
    ///
    /// If the buffer cannot even hold the compressed bytes, the size of their content is unknown. This is then enough for records
    /// that fit [the commands' buffer](crate::Commands::new) together with their headers. With larger ones, a buffer of this size
    /// gives the exact figure.
    pub need: u32,
}

/// The reason why a [`Command`] has no value.
///
/// Reading continues after each of these. Confirm a skip like any other command, or it is reported again. Once it is
/// confirmed, the skipped commands do not come back, so their sender has to send them again.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Skip {
    /// The command does not fit the buffer, or its whole batch is above
    /// [the limit](crate::Commands::set_max_batch_bytes). Send smaller commands or batches, or increase the buffer or
    /// the limit.
    TooLarge = 1,
    /// The whole batch is compressed, and does not fit [the sensor's buffer](crate::Sensor::open_with) together with its content.
    /// [`Command::need`] has the size that it needs. If that is 0, enable the feature of its codec.
    Compressed,
    /// The batch is damaged in the same way in two downloads, or has a message format from before Kafka 0.11. Each
    /// offset of the batch is reported as a skip of its own. Check the broker's log and the topic's message format.
    Corrupt,
    /// The record's value is null. Ignore the record, unless the program gives tombstones a meaning.
    Tombstone,
    /// The broker deleted the commands up to this offset before the device confirmed them. Keep the topic's retention
    /// above the longest time that a device is offline. Gaps from compaction are not reported.
    Deleted,
    /// The topic or the cluster was replaced. Reading starts again at the oldest command, so expect commands that the
    /// device may have obeyed before.
    Recreated,
    /// The log has lost commands that the device has read, as after an unclean leader election. Reading continues where the
    /// logs diverge, which is after this offset.
    ///
    /// The broker cannot tell that place after a restore from a backup, before Kafka 2.7, or if a topic without an id was recreated.
    /// Reading then starts again at the oldest command, so expect commands that the device may have obeyed before.
    Truncated,
}

impl Skip {
    pub(crate) fn from_number(number: u8) -> Option<Self> {
        use Skip::*;
        let all = [TooLarge, Compressed, Corrupt, Tombstone, Deleted, Recreated, Truncated];
        all.into_iter().find(|skip| *skip as u8 == number)
    }
}

impl fmt::Display for Skip {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::TooLarge => "the command or its batch is too large",
            Self::Compressed => {
                "the compressed batch needs a larger buffer, or the feature for its codec"
            }
            Self::Corrupt => "the batch is corrupt",
            Self::Tombstone => "the record has no value",
            Self::Deleted => "commands were deleted before they were confirmed",
            Self::Recreated => "the topic or the cluster was replaced",
            Self::Truncated => "the log has lost commands that the device has read",
        })
    }
}

impl core::error::Error for Skip {}
