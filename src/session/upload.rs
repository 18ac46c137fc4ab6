//! The session's part in sending a request whose gap the program fills.

use super::{BufferedSession, Progress, Sent, fault};
use crate::error::{Result, SessionFault};
use crate::frame::FrameDecoder;
use crate::message::Request;
use crate::pinned::{Pinned, Source};
use crate::wire::{Place, WithGaps};

/// A request with a gap that counts as in flight. The caller writes its bytes to the transport.
pub(super) struct Submitted<'s> {
    pub(super) sent: Sent<()>,
    /// The bytes before the gap.
    pub(super) head: &'s [u8],
    pub(super) gap_len: usize,
    /// The bytes after the gap.
    pub(super) tail: &'s [u8],
    pub(super) suspended: Suspended<'s>,
}

/// A session that is closed until it is resumed.
// The session closes at the start of an upload, not when the upload is dropped. So it stays closed after any error, and
// even if the upload is leaked.
pub(super) struct Suspended<'s> {
    incoming: &'s mut FrameDecoder,
    open: FrameDecoder,
}

impl Suspended<'_> {
    /// Opens the session again. Call this when the whole request has been written.
    pub(super) fn resume(self) {
        *self.incoming = self.open;
    }
}

impl<const N: usize> BufferedSession<'_, N> {
    /// Returns `Done` once the broker owes no response that may be large. Skips the responses that nobody waits for.
    ///
    /// A broker reads nothing while it writes a response, so both sides could wait for each other during an upload.
    ///
    /// # Errors
    /// [`SessionFault::Full`] if the program has to receive a response first.
    pub(super) fn clear_for_upload(&mut self) -> Result<Progress<()>> {
        let has_response = self.response()?.is_some();
        if self.may_write() == usize::MAX {
            Ok(Progress::Done(()))
        } else if has_response
            || self.session.waiting.front().is_some_and(|next| self.wants(next.correlation_id))
        {
            Err(fault(SessionFault::Full))
        } else {
            Ok(Progress::Waiting)
        }
    }

    /// Encodes a request with at most one gap, and suspends the session. There must be no unsent bytes.
    #[inline(always)]
    pub(super) fn submit_upload<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
        &mut self,
        pinned: Pinned<M, FIRST, LAST>,
        request: impl Source<M::With<'a>, WithGaps<Pinned<M, FIRST, LAST>>>,
    ) -> Result<Submitted<'_>> {
        let (message, mut places) = (const { &M::SCHEMA }, [Place::default()]);
        let header = self.header(message, pinned.version())?;
        let written =
            pinned.write_request_with_gaps(&header, request, self.unsent.space(), &mut places);
        let sent = self.add(message, &header, written.map(|(written, _)| written))?;
        let [gap] = places;
        Ok(self.suspend(sent, gap))
    }

    /// Removes the unsent bytes, which are the request `sent`, and closes the session.
    fn suspend(&mut self, sent: Sent<()>, gap: Place) -> Submitted<'_> {
        let (len, open) = (self.unsent.len(), self.session.incoming.clone());
        self.session.close();
        self.window.written(len);
        // Only `finish` may complete the request. The bytes before an empty gap could be all of it, so they wait too.
        let at = if gap.len == 0 { 0 } else { gap.at };
        let (head, tail) = self.unsent.take_front(len).split_at_checked(at).unwrap_or_default();
        let suspended = Suspended { incoming: &mut self.session.incoming, open };
        Submitted { sent, head, gap_len: gap.len, tail, suspended }
    }
}
