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
}

/// The reason why a [`Command`] has no value. Reading goes on after each of these.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum Skip {
    /// The command does not fit the buffer, or its whole batch is above
    /// [the limit](crate::Commands::set_max_batch_bytes).
    TooLarge = 1,
    /// The whole batch is compressed.
    Compressed,
    /// The batch has arrived twice with the same damage, or has a format before Kafka 0.11. Each of its offsets is reported.
    Corrupt,
    /// The record's value is null.
    Tombstone,
    /// The commands up to this offset were deleted before the device confirmed them. Gaps from compaction are not reported.
    Deleted,
    /// The topic or the cluster was replaced. Reading starts again at the oldest command.
    Recreated,
    /// The log ends before the device's offset, as after an unclean election, or if a topic without an id was recreated.
    /// Reading starts again at the oldest command.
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
            Self::Compressed => "the batch is compressed",
            Self::Corrupt => "the batch is corrupt",
            Self::Tombstone => "the record has no value",
            Self::Deleted => "commands were deleted before they were confirmed",
            Self::Recreated => "the topic or the cluster was replaced",
            Self::Truncated => "the log ends before the device's offset",
        })
    }
}

impl core::error::Error for Skip {}
