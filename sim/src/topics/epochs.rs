//! The offsets at which the leader epochs of a partition begin (KIP-101, KIP-279).

/// The current epoch and the earlier ones that have records, in ascending order.
#[derive(Clone, Debug, Default)]
pub(crate) struct Epochs(Vec<Start>);

#[derive(Clone, Debug)]
struct Start {
    epoch: i32,
    offset: i64,
}

/// An epoch, and the offset after its last record.
#[derive(Clone, Copy, Debug)]
pub(crate) struct EpochEnd {
    pub(crate) epoch: i32,
    pub(crate) offset: i64,
}

impl Epochs {
    /// Begins an epoch at `offset`, the end of the log. Epochs without records before it are forgotten.
    pub(super) fn begin(&mut self, epoch: i32, offset: i64) {
        self.0.retain(|start| start.offset < offset);
        self.0.push(Start { epoch, offset });
    }

    /// Forgets the epochs that ended before `log_start`.
    pub(super) fn delete_before(&mut self, log_start: i64) {
        if let Some(first) = self.0.iter().rposition(|start| start.offset <= log_start) {
            self.0[first].offset = log_start;
            self.0.drain(..first);
        }
    }

    /// Returns the epoch to which `offset` belongs, or -1.
    pub(crate) fn at(&self, offset: i64) -> i32 {
        self.0.iter().rfind(|start| start.offset <= offset).map_or(-1, |start| start.epoch)
    }

    /// Returns the end of the newest epoch up to `epoch`, in a replica whose log ends at `log_end`.
    /// Returns `None` for -1 and for future epochs.
    pub(crate) fn end_of(&self, epoch: i32, log_end: i64) -> Option<EpochEnd> {
        if epoch == -1 || epoch > self.0.last()?.epoch {
            return None;
        }
        let (earlier, later) = self.0.split_at(self.0.partition_point(|own| own.epoch <= epoch));
        Some(EpochEnd {
            epoch: earlier.last().map_or(epoch, |start| start.epoch),
            offset: later.first().map_or(log_end, |start| start.offset.min(log_end)),
        })
    }
}
