//! Decompresses gzip of any size.

use super::Pieces;
use crate::error::Result;
use crate::record::compression::malformed;
use crate::record::compression::window::Window;
use crate::wire::copy_exact;
use core::fmt;

/// Decompresses gzip that arrives in chunks, such as a file that is larger than memory. For record batches, use
/// [`Unpacker`](crate::record::Unpacker).
///
/// ```
/// use kafka_codec::record::{Compress, Compression, GzipStream};
///
/// # fn main() -> kafka_codec::Result<()> {
/// let mut compressed = [0; 64];
/// let len = Compression::Gzip.compress(b"20.5 20.5 20.5", &mut compressed)?;
///
/// let mut window = [0; GzipStream::WINDOW];
/// let (mut stream, mut content) = (GzipStream::new(&mut window), Vec::<u8>::new());
/// for mut chunk in compressed[..len].chunks(3) {
///     let mut output = [0; 4];
///     while let len @ 1.. = stream.read(&mut chunk, &mut output)? {
///         content.extend(&output[..len]);
///     }
/// }
/// assert!(stream.is_complete());
/// assert_eq!(content, b"20.5 20.5 20.5");
/// # Ok(())
/// # }
/// ```
pub struct GzipStream<'w> {
    pieces: Pieces,
    window: Window<'w>,
    /// `true` if a fault follows the content that is in the window.
    is_malformed: bool,
}

impl<'w> GzipStream<'w> {
    /// The size of the window in bytes.
    pub const WINDOW: usize = Pieces::WINDOW as usize;

    /// Returns a stream that keeps the latest content in `window`.
    pub fn new(window: &'w mut [u8; GzipStream::WINDOW]) -> Self {
        Self { pieces: Pieces::new(), window: Window::new(window), is_malformed: false }
    }

    /// Decompresses the start of `input` to `output`, and advances `input`. Returns the number of bytes written, which is 0
    /// if more input is needed or `output` is empty.
    ///
    /// # Errors
    /// [`BatchFault::Compressed`](crate::BatchFault::Compressed) if the input is malformed, a checksum does not match, or a
    /// member is followed by anything but another one. The content before the fault is returned first.
    pub fn read(&mut self, input: &mut &[u8], output: &mut [u8]) -> Result<usize> {
        if !self.window.has_unread() && !self.is_malformed {
            // Unlike a batch, a file has no count of records that would reveal a member whose header is damaged.
            self.is_malformed =
                self.pieces.read(input, &mut self.window).is_none() || self.pieces.has_padding();
        }
        if !self.window.has_unread() && self.is_malformed {
            return Err(malformed(0));
        }
        let [content, _] = self.window.unread();
        let len = content.len().min(output.len());
        if let (Some(output), Some(content)) = (output.get_mut(..len), content.get(..len)) {
            copy_exact(output, content);
        }
        self.window.read(len);
        Ok(len)
    }

    /// Returns `true` if the input can end here, and all content has been returned.
    pub fn is_complete(&self) -> bool {
        self.pieces.is_between_members() && !self.window.has_unread() && !self.is_malformed
    }
}

impl fmt::Debug for GzipStream<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("GzipStream").finish_non_exhaustive()
    }
}
