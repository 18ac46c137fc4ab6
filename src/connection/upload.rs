//! The session's part in sending a request whose gap the program fills.

use super::{BufferedSession, Encoded, Sent};
use crate::error::Result;
use crate::message::Request;
use crate::pinned::{Pinned, Source};
use crate::wire::{Place, WithGaps};

/// A request with a gap that counts as in flight. The caller writes its bytes to the transport.
pub(super) struct Submitted<'s> {
    pub(super) sent: Sent<()>,
    /// The bytes before the gap.
    pub(super) head: &'s [u8],
    /// The bytes after the gap.
    pub(super) tail: &'s [u8],
    /// The session's flag, to clear when the whole request has been written.
    pub(super) is_closed: &'s mut bool,
}

impl<const N: usize> BufferedSession<'_, N> {
    /// Encodes a request with at most one gap.
    #[inline(always)]
    pub(super) fn encode_upload<'a, M: Request<'static>, const FIRST: u8, const LAST: u8>(
        &mut self,
        pinned: Pinned<M, FIRST, LAST>,
        request: impl Source<M::With<'a>, WithGaps<Pinned<M, FIRST, LAST>>>,
    ) -> Result<(Encoded, Place)> {
        let (message, mut places) = (const { &M::SCHEMA }, [Place::default()]);
        let header = self.header(message, pinned.version())?;
        let written =
            pinned.write_request_with_gaps(&header, request, self.unsent.whole(), &mut places);
        let [gap] = places;
        Ok((self.encoded(message, &header, written.map(|(written, _)| written))?, gap))
    }

    /// Begins the write of a request, and splits its bytes at the gap.
    pub(super) fn admit_upload(&mut self, request: Encoded, gap: Place) -> Result<Submitted<'_>> {
        let sent = self.admit(request)?;
        // Only `finish` may complete the request. The bytes before an empty gap could be all of it, so they wait too.
        let at = if gap.len == 0 { 0 } else { gap.at };
        let (head, tail) =
            self.unsent.take_front(usize::MAX).split_at_checked(at).unwrap_or_default();
        Ok(Submitted { sent, head, tail, is_closed: &mut self.is_closed })
    }
}
