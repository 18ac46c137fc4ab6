//! Copies entries within the file, to drop the unneeded ones between them or to vacate addresses.
//!
//! Each step writes one segment to free space, syncs it, and commits the splice that replaces the originals. Their space is
//! then free for the next step.

use crate::store::file::container::{Container, MAX_SEGMENT, MIN_SEGMENT, open_segment};
use crate::store::file::medium::PAGE;
use crate::store::file::table::{Entry, Segment, Splice};
use std::io;
use std::ops::Range;

impl Container {
    /// Drops unneeded entries from the segments in which they take half of the bytes, or a sixteenth in a full store.
    pub(crate) fn compact(&mut self, mut is_needed: impl FnMut(&[u8]) -> bool) -> io::Result<()> {
        let (ratio, min_gain) = if self.is_full { (16, 1) } else { (2, MIN_SEGMENT) };
        let (mut runs, mut position) = (Runs::default(), 0);
        while let Some(segment) = self.next_segment(position, 0) {
            let entries = self.cache.load(&mut self.medium, segment)?.entries(segment, 0);
            let unneeded = entries.filter(|(_, entry)| !entry.bytes.is_none_or(&mut is_needed));
            let gain: u64 = unneeded.map(|(_, entry)| entry.size()).sum();
            // Short segments are merged, so that the table stays small.
            if gain * ratio >= segment.len || segment.len < 4 * PAGE {
                runs.add(position, segment, gain);
            }
            position = segment.end();
        }
        for (run, _) in runs.0.into_iter().filter(|(_, gain)| *gain >= min_gain) {
            self.seal();
            self.commit()?;
            self.repack(run, 0..u64::MAX, &mut is_needed)?;
        }
        Ok(())
    }

    /// Moves all entries to the addresses `within`, as far as they fit, and commits.
    pub(super) fn move_into(&mut self, within: Range<u64>) -> io::Result<()> {
        self.seal();
        self.commit()?;
        let (mut runs, mut position) = (Runs::default(), 0);
        for segment in self.journal.table().segments() {
            if segment.address < within.start || segment.addresses().end > within.end {
                runs.add(position, *segment, 0);
            }
            position = segment.end();
        }
        runs.0.into_iter().try_for_each(|(run, _)| self.repack(run, within.clone(), &mut |_| true))
    }

    /// Copies the needed entries of sealed, committed segments to the addresses `within`. Those that fit nowhere stay in place.
    fn repack(
        &mut self,
        run: Range<u64>,
        within: Range<u64>,
        is_needed: &mut dyn FnMut(&[u8]) -> bool,
    ) -> io::Result<()> {
        let (mut position, mut step) = (run.start, None::<Step>);
        while let Some(segment) =
            self.next_segment(position, 0).filter(|next| next.position < run.end)
        {
            let block = self.cache.load(&mut self.medium, segment)?.clone();
            for (positions, entry) in block.entries(segment, 0) {
                if !entry.bytes.is_none_or(&mut *is_needed) {
                    let start = || Step::new(positions.start, 0..0, entry.rank);
                    step.get_or_insert_with(start).end = positions.end;
                    continue;
                }
                if !self.claim(step.as_ref().map(Step::room).unwrap_or_default(), entry)? {
                    self.finish(step)?;
                    let gap = self.find_gap(entry.size(), MAX_SEGMENT, within.clone())?;
                    step = gap.map(|gap| Step::new(positions.start, gap, entry.rank));
                }
                if let Some(step) = &mut step {
                    step.copy(entry, positions.end);
                }
            }
            position = segment.end();
        }
        self.finish(step)
    }

    fn finish(&mut self, step: Option<Step>) -> io::Result<()> {
        let Some(Step { target, frames, end }) = step else { return Ok(()) };
        let splice = Splice { segment: Segment { len: frames.len() as u64, ..target }, end };
        // A placeholder can be longer than the damage that it replaces.
        if splice.segment.end() > end
            || self.journal.table().growth(splice) * Splice::SIZE > self.journal.room()
        {
            return Ok(());
        }
        if !frames.is_empty() {
            self.medium.write(target.address, &frames);
            self.journal.sync(&mut self.medium)?;
        }
        self.replace(splice);
        self.commit()
    }
}

/// The positions of runs of consecutive segments, each with the size of its unneeded entries.
#[derive(Default)]
struct Runs(Vec<(Range<u64>, u64)>);

impl Runs {
    /// Adds a segment whose predecessor in the table ends at `previous`.
    fn add(&mut self, previous: u64, segment: Segment, gain: u64) {
        match self.0.last_mut() {
            Some((run, total)) if run.end == previous => {
                (run.end, *total) = (segment.end(), *total + gain)
            }
            _ => self.0.push((segment.position..segment.end(), gain)),
        }
    }
}

/// A segment that is being assembled, to replace the entries from its position to `end`.
struct Step {
    target: Segment,
    frames: Vec<u8>,
    end: u64,
}

impl Step {
    fn new(position: u64, gap: Range<u64>, rank: u64) -> Self {
        let target = Segment { max_rank: rank, ..open_segment(position, gap, rank) };
        Self { target, frames: Vec::new(), end: position }
    }

    fn room(&self) -> Segment {
        self.target.clip(self.target.position + self.frames.len() as u64..u64::MAX)
    }

    fn copy(&mut self, entry: Entry<'_>, end: u64) {
        self.target.frame_of(entry).encode(self.target.salt, self.room().address, &mut self.frames);
        (self.target.max_rank, self.end) = (entry.rank, end);
    }
}
