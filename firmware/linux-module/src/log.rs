//! Reads the kernel's log line by line.

use core::ops::Range;

/// The size of the longest message. The kernel keeps 1,024 bytes of a message, which can all be newlines, and gives each line a
/// prefix of up to 48 bytes. With a smaller buffer, it would drop the last lines without telling.
pub const MAX_MESSAGE_LEN: usize = 1_025 * (48 + 1) + 1;

unsafe extern "C" {
    fn kafka_log_read(buffer: *mut u8, size: usize, missed: &mut u64) -> usize;
}

/// The kernel's log, from its oldest line on.
pub struct Log<'a> {
    message: &'a mut [u8; MAX_MESSAGE_LEN],
    /// The lines in `message` that have not been passed.
    rest: Range<usize>,
    missed: u64,
}

impl<'a> Log<'a> {
    /// Creates the reader.
    ///
    /// # Safety
    /// There may be only one, since main.c has one position without a lock.
    pub const unsafe fn new(message: &'a mut [u8; MAX_MESSAGE_LEN]) -> Self {
        Self { message, rest: 0..0, missed: 0 }
    }

    /// Returns the next line without its newline, and keeps it until [`advance`](Self::advance).
    pub fn peek(&mut self) -> Option<&[u8]> {
        if self.rest.is_empty() {
            let Self { message, missed, .. } = self;
            // SAFETY: The pointer and the length are those of one array, and no other reader moves the position.
            self.rest = 0..unsafe { kafka_log_read(message.as_mut_ptr(), message.len(), missed) };
        }
        self.line()
    }

    /// Moves past the line that [`peek`](Self::peek) has returned.
    pub fn advance(&mut self) {
        self.rest.start += self.line().map_or(0, |line| line.len() + 1);
    }

    /// Returns the number of messages so far that were overwritten or cleared before they could be read.
    pub const fn missed(&self) -> u64 {
        self.missed
    }

    fn line(&self) -> Option<&[u8]> {
        let rest = self.message.get(self.rest.clone()).filter(|rest| !rest.is_empty())?;
        rest.split(|&byte| byte == b'\n').next()
    }
}
