//! The buffer of one direction of a gateway.

use crate::wire::copy_within;

/// One direction of a [`Gateway`](super::Gateway): it takes the bytes from one peer, and has those for the other.
///
/// Read from the first peer into [`space`](Self::space), and call [`received`](Self::received). Write
/// [`output`](Self::output) to the second peer, and call [`sent`](Self::sent). After each of these calls,
/// [`Gateway::advance`](super::Gateway::advance) makes new output and new space.
//
//   0      sent       ready      settled        read        filled      limit
//   │ gone  │  output  │   held   │    open      │   input    │   space   │  spare  │
//
// Held bytes have been checked, but wait for the size of their frame. Open bytes have been decoded, and can still change.
// The spare bytes let values grow although the input has filled the space.
pub struct Pipe<'b> {
    bytes: &'b mut [u8],
    sent: usize,
    ready: usize,
    settled: usize,
    read: usize,
    filled: usize,
    limit: usize,
    /// `true` if the pipe takes no input for now, although it may have space.
    pub(super) is_paused: bool,
    /// `true` if the program has reported more bytes than the pipe had offered.
    pub(super) is_overrun: bool,
}

/// The result of [`Pipe::make_room`].
pub(super) enum Room {
    /// The pipe has more room than before.
    Made,
    /// The program has to send output or receive input.
    Wait,
    /// The buffer is full of bytes that cannot leave.
    Full,
}

impl<'b> Pipe<'b> {
    /// Returns the part of the buffer to read into. If it is empty, do not read: the other peer has to catch up first.
    pub fn space(&mut self) -> &mut [u8] {
        let space = self.bytes.get_mut(self.filled..self.limit);
        space.filter(|_| !self.is_paused).unwrap_or_default()
    }

    /// Reports that the first `len` bytes of [`space`](Self::space) have been filled.
    ///
    /// If `len` is larger than the space, the gateway stops with [`StopReason::Overrun`](super::StopReason::Overrun).
    pub fn received(&mut self, len: usize) {
        if len <= self.space().len() {
            self.filled += len;
        } else {
            self.is_overrun = true;
        }
        self.check();
    }

    /// Returns the bytes to write. They can end anywhere in a frame.
    pub fn output(&self) -> &[u8] {
        self.bytes.get(self.sent..self.ready).unwrap_or_default()
    }

    /// Reports that the first `len` bytes of [`output`](Self::output) have been written.
    ///
    /// If `len` is larger than the output, the gateway stops with [`StopReason::Overrun`](super::StopReason::Overrun).
    pub fn sent(&mut self, len: usize) {
        if len <= self.output().len() {
            self.sent += len;
        } else {
            self.is_overrun = true;
        }
        self.check();
    }

    /// Returns an empty pipe that keeps the last `spare` bytes free of input.
    pub(super) fn new(bytes: &'b mut [u8], spare: usize) -> Self {
        Self {
            limit: bytes.len().saturating_sub(spare),
            bytes,
            sent: 0,
            ready: 0,
            settled: 0,
            read: 0,
            filled: 0,
            is_paused: false,
            is_overrun: false,
        }
    }

    /// Forgets all bytes.
    pub(super) fn reset(&mut self) {
        *self = Self { limit: self.limit, ..Self::new(core::mem::take(&mut self.bytes), 0) };
    }

    /// Returns the bytes that have not been decoded.
    pub(super) fn input(&self) -> &[u8] {
        self.bytes.get(self.read..self.filled).unwrap_or_default()
    }

    pub(super) fn input_mut(&mut self) -> &mut [u8] {
        self.bytes.get_mut(self.read..self.filled).unwrap_or_default()
    }

    /// Returns the open bytes together with the input.
    pub(super) fn unsettled(&self) -> &[u8] {
        self.bytes.get(self.settled..self.filled).unwrap_or_default()
    }

    /// Consumes and settles bytes, so that these numbers of [unsettled](Self::unsettled) bytes and of input remain.
    pub(super) fn set_remaining(&mut self, unsettled: usize, input: usize) {
        (self.settled, self.read) = (self.filled - unsettled, self.filled - input);
        self.check();
    }

    pub(super) fn open_mut(&mut self) -> &mut [u8] {
        self.bytes.get_mut(self.settled..self.read).unwrap_or_default()
    }

    pub(super) fn held_mut(&mut self) -> &mut [u8] {
        self.bytes.get_mut(self.ready..self.settled).unwrap_or_default()
    }

    /// Turns the first `len` bytes of the input into open bytes.
    pub(super) fn consume(&mut self, len: usize) {
        self.read += len;
        self.check();
    }

    /// Turns the open bytes into held bytes.
    pub(super) fn settle(&mut self) {
        self.settled = self.read;
    }

    /// Turns the held bytes into output.
    pub(super) fn release(&mut self) {
        self.ready = self.settled;
    }

    /// Returns the number of bytes by which the open bytes can grow.
    pub(super) fn room(&self) -> usize {
        self.bytes.len() - self.filled
    }

    /// Returns `true` if another byte can be decoded while the held and open bytes stay in the buffer.
    pub(super) fn can_hold_more(&self) -> bool {
        self.read - self.ready < self.limit
    }

    /// Replaces the open bytes with `len` bytes of any content, and returns them. Returns `None` if there is no room.
    pub(super) fn resize_open(&mut self, len: usize) -> Option<&mut [u8]> {
        let read = self.settled + len;
        let filled = Some(read + self.input().len()).filter(|end| *end <= self.bytes.len())?;
        self.move_bytes(self.read, read);
        (self.read, self.filled) = (read, filled);
        self.check();
        Some(self.open_mut())
    }

    /// Removes `len` of the held bytes, after the first `start` of them.
    pub(super) fn remove_held(&mut self, start: usize, len: usize) {
        debug_assert!(start + len <= self.settled - self.ready);
        self.move_bytes(self.ready + start + len, self.ready + start);
        self.settled -= len;
        self.read -= len;
        self.filled -= len;
        self.check();
    }

    /// Moves the remaining bytes to the start of the buffer, if all output has been sent.
    // Waiting for the end of the output keeps the work linear if the program sends few bytes at a time.
    pub(super) fn make_room(&mut self) -> Room {
        let gone = self.sent;
        if gone < self.ready {
            return Room::Wait;
        }
        if gone == 0 {
            return if self.filled < self.limit { Room::Wait } else { Room::Full };
        }
        self.move_bytes(gone, 0);
        (self.sent, self.ready) = (0, 0);
        self.settled -= gone;
        self.read -= gone;
        self.filled -= gone;
        self.check();
        Room::Made
    }

    /// Asserts the order of the cursors in debug builds. Values that grow can push `filled` past `limit`.
    #[inline(always)]
    fn check(&self) {
        let Self { sent, ready, settled, read, filled, limit, .. } = *self;
        debug_assert!([sent, ready, settled, read, filled, self.bytes.len()].is_sorted());
        debug_assert!(limit <= self.bytes.len());
    }

    /// Moves the bytes between `from` and the end of the input.
    fn move_bytes(&mut self, from: usize, to: usize) {
        // `copy_within` can take time for the distance, even if there is nothing to move.
        if from < self.filled && from != to {
            copy_within(self.bytes, from..self.filled, to);
        }
    }
}

/// The use of an idle pipe for a login. The gateway's own requests are written after their challenges.
#[cfg(feature = "embedded-io-async")]
impl Pipe<'_> {
    pub(super) fn input_and_space(&mut self) -> (&[u8], &mut [u8]) {
        let bytes = self.bytes.get_mut(self.read..self.limit).unwrap_or_default();
        let (input, space) =
            bytes.split_at_mut_checked(self.filled - self.read).unwrap_or_default();
        (input, space)
    }

    /// Drops the input, and turns the first `len` bytes of the space into output.
    pub(super) fn answer(&mut self, len: usize) {
        let end = self.filled + len;
        self.sent = self.filled;
        (self.ready, self.settled, self.read, self.filled) = (end, end, end, end);
        self.check();
    }

    /// Removes the last byte of the output, and returns it.
    pub(super) fn take_last(&mut self) -> Option<u8> {
        let byte = *self.output().last()?;
        self.ready -= 1;
        self.remove_held(0, 1);
        Some(byte)
    }

    /// Makes `byte` the whole output.
    pub(super) fn put_back(&mut self, byte: u8) {
        self.reset();
        if let Some(first) = self.bytes.first_mut() {
            *first = byte;
            self.answer(1);
        }
    }

    /// Forgets and overwrites all bytes.
    pub(super) fn wipe(&mut self) {
        self.reset();
        self.bytes.fill(0);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a pipe with the output `ab`, the held bytes `cd`, the open bytes `ef`, the input `gh`, and no space.
    fn filled(buffer: &mut [u8; 10]) -> Pipe<'_> {
        let mut pipe = Pipe::new(buffer, 2);
        pipe.space().copy_from_slice(b"abcdefgh");
        pipe.received(8);
        pipe.consume(2);
        pipe.settle();
        pipe.release();
        pipe.consume(2);
        pipe.settle();
        pipe.consume(2);
        pipe
    }

    fn parts(pipe: &mut Pipe<'_>) -> std::string::String {
        let (held, open) = (pipe.held_mut().to_vec(), pipe.open_mut().to_vec());
        let parts = [pipe.output(), &held, &open, pipe.input()];
        std::string::String::from_utf8(parts.join(&b'|')).unwrap()
    }

    #[test]
    fn open_bytes_grow_into_the_spare_ones_and_no_further() {
        let mut buffer = [0xa5; 10];
        let mut pipe = filled(&mut buffer);
        assert!(pipe.resize_open(5).is_none());
        pipe.resize_open(4).unwrap().copy_from_slice(b"EEFF");
        assert_eq!((parts(&mut pipe).as_str(), pipe.space().len()), ("ab|cd|EEFF|gh", 0));
        pipe.resize_open(0).unwrap();
        assert_eq!((parts(&mut pipe).as_str(), pipe.space().len()), ("ab|cd||gh", 2));
    }

    #[test]
    fn removing_a_held_byte_keeps_all_others() {
        let mut buffer = [0xa5; 10];
        let mut pipe = filled(&mut buffer);
        pipe.remove_held(1, 1);
        assert_eq!((parts(&mut pipe).as_str(), pipe.space().len()), ("ab|c|ef|gh", 1));
    }

    #[test]
    fn room_is_made_only_after_all_output_has_been_sent() {
        let mut buffer = [0xa5; 10];
        let mut pipe = filled(&mut buffer);
        pipe.sent(1);
        assert!(matches!(pipe.make_room(), Room::Wait));
        pipe.sent(1);
        assert!(matches!(pipe.make_room(), Room::Made));
        assert_eq!((parts(&mut pipe).as_str(), pipe.space().len()), ("|cd|ef|gh", 2));
        assert!(matches!(pipe.make_room(), Room::Wait));
        pipe.received(2);
        assert!(matches!(pipe.make_room(), Room::Full));
    }

    #[test]
    fn lengths_that_are_too_large_move_no_cursor() {
        for is_input in [true, false] {
            let mut buffer = [0xa5; 10];
            let mut pipe = filled(&mut buffer);
            if is_input {
                pipe.received(3)
            } else {
                pipe.sent(3)
            }
            assert_eq!((parts(&mut pipe).as_str(), pipe.is_overrun), ("ab|cd|ef|gh", true));
        }
    }

    #[test]
    #[cfg(debug_assertions)]
    #[should_panic = "is_sorted"]
    fn consuming_more_than_the_input_fails_loudly() {
        filled(&mut [0xa5; 10]).consume(3);
    }
}
