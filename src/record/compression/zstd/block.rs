//! Compressed blocks (RFC 8878, 3.1.1.3 and 3.1.1.5).

use super::distances::Distances;
use super::frame::MAX_BLOCK;
use super::literals::Section;
use super::output::Output;
use super::sequences::{Sequences, Tables};
use super::{fse, huffman};

/// Reads the blocks of a frame. Keeps the tables that later blocks can use again. The output is the window, so this
/// contains no decompressed bytes.
pub(super) struct Decoder {
    literals: huffman::Table,
    sequences: Tables,
}

impl Decoder {
    pub(super) const fn new() -> Self {
        let (literals, sequences) = (huffman::Table::new(), [const { fse::Table::new() }; 3]);
        Self { literals, sequences }
    }

    /// Prepares for a new frame.
    pub(super) fn reset(&mut self) {
        self.literals.clear();
        self.sequences.iter_mut().for_each(fse::Table::clear);
    }

    /// Decompresses a block to `output`, after the `start` bytes that earlier blocks of the frame have
    /// written. Returns the position after it, or `None` if the block is malformed or does not fit.
    pub(super) fn decompress(
        &mut self,
        block: &[u8],
        output: &mut [u8],
        start: usize,
        distances: &mut Distances,
    ) -> Option<usize> {
        let most = output.len().min(start + MAX_BLOCK);
        let output = output.get_mut(..most)?;
        let (section, rest) = Section::split(block)?;
        let mut output = Output::new(output, start, section.count)?;
        section.decode(&mut self.literals, output.literals()?)?;
        let sequences = Sequences::new(&mut self.sequences, rest)?;
        execute(sequences, distances, output)
    }

    /// Returns the decompressed size of a block, without decompressing it. If the block is malformed, or
    /// has more sequences than ordinary data, returns the maximum size.
    pub(super) fn content_len(&mut self, block: &[u8]) -> usize {
        self.exact_len(block).unwrap_or(MAX_BLOCK)
    }

    /// Returns the smallest window for a block that has been decompressed: the size of its content, or its largest distance.
    pub(super) fn window_for(&mut self, block: &[u8], distances: &mut Distances) -> Option<usize> {
        let (section, rest) = Section::split(block)?;
        let (mut len, mut farthest) = (section.count, 0);
        for sequence in Sequences::new(&mut self.sequences, rest)? {
            len += sequence.length;
            farthest = distances.decode(sequence.offset, sequence.literals > 0).max(farthest);
        }
        Some(len.max(farthest as usize))
    }

    fn exact_len(&mut self, block: &[u8]) -> Option<usize> {
        let (section, rest) = Section::split(block)?;
        let mut sequences = Sequences::new(&mut self.sequences, rest)?;
        // A sequence can take less than a bit. This keeps the work linear in the size of the block.
        let most = 8 * block.len();
        let matches = sequences.by_ref().take(most).map(|sequence| sequence.length);
        let len = matches.fold(section.count, usize::saturating_add);
        sequences.finish()?;
        Some(len.min(MAX_BLOCK))
    }
}

/// Writes the content of a block, and returns the position after it.
// Not inlined, so that the loop has all registers.
#[inline(never)]
fn execute(
    mut sequences: Sequences<'_>,
    distances: &mut Distances,
    mut output: Output<'_>,
) -> Option<usize> {
    for sequence in &mut sequences {
        let distance = distances.decode(sequence.offset, sequence.literals > 0);
        output.append(sequence.literals, sequence.length, distance as usize)?;
    }
    sequences.finish()?;
    output.finish()
}
