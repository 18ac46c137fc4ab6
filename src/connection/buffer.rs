//! The buffers of a session.

/// A buffer whose bytes from `start` to `end` are in use.
pub(super) struct Buffer<'b> {
    buffer: &'b mut [u8],
    start: usize,
    end: usize,
}

impl<'b> Buffer<'b> {
    pub(super) const fn new(buffer: &'b mut [u8]) -> Self {
        Self { buffer, start: 0, end: 0 }
    }

    pub(super) const fn len(&self) -> usize {
        self.end - self.start
    }

    pub(super) const fn capacity(&self) -> usize {
        self.buffer.len()
    }

    pub(super) fn into_inner(self) -> &'b mut [u8] {
        self.buffer
    }

    pub(super) fn clear(&mut self) {
        (self.start, self.end) = (0, 0);
    }

    /// Returns the whole buffer. Its bytes stay as they are, but none is in use any more.
    pub(super) fn whole(&mut self) -> &mut [u8] {
        self.clear();
        self.buffer
    }

    tuned! {
        pub(super) fn bytes(&self) -> &[u8] {
            self.buffer.get(self.start..self.end).unwrap_or(&[])
        }
    }

    /// Moves the bytes in use to the start of the buffer, and returns the free part after them.
    pub(super) fn space(&mut self) -> &mut [u8] {
        if self.start == self.end {
            self.clear();
        } else if self.start > 0 {
            crate::linear_time::add_steps(self.len());
            crate::wire::copy_down(self.buffer.get_mut(..self.end).unwrap_or_default(), self.start);
            (self.start, self.end) = (0, self.len());
        }
        self.buffer.get_mut(self.end..).unwrap_or_default()
    }

    pub(super) fn fill(&mut self, len: usize) {
        self.end = self.buffer.len().min(self.end.saturating_add(len));
    }

    /// Adds as many of `bytes` as fit after those in use, and returns the rest.
    pub(super) fn append<'a>(&mut self, bytes: &'a [u8]) -> &'a [u8] {
        let room = self.buffer.get_mut(self.end..).unwrap_or_default();
        let (head, rest) = bytes.split_at_checked(room.len()).unwrap_or((bytes, &[]));
        crate::wire::copy_exact(room.get_mut(..head.len()).unwrap_or_default(), head);
        self.end += head.len();
        rest
    }

    pub(super) fn take_front(&mut self, len: usize) -> &[u8] {
        let start = self.start;
        self.start = self.end.min(start.saturating_add(len));
        self.buffer.get(start..self.start).unwrap_or(&[])
    }

    /// Returns the last `len` bytes that have been taken. They stay in place until [`space`](Self::space) is called.
    #[inline]
    pub(super) fn last_taken(&self, len: usize) -> &[u8] {
        debug_assert!(len <= self.start);
        self.buffer.get(self.start.wrapping_sub(len)..self.start).unwrap_or(&[])
    }

    pub(super) fn drop_front(&mut self, len: usize) {
        self.take_front(len);
    }

    /// Drops all but the last `len` bytes.
    pub(super) fn keep(&mut self, len: usize) {
        self.start = self.end - len.min(self.len());
    }
}
