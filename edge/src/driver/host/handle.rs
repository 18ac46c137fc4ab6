//! The state of a consumer or a follower on a host.

use crate::client::Client as Core;
use crate::consumer::reader::Reader;
use crate::driver::host::threads::Shared;
use crate::store::worker::SharedClient;
use std::fmt;
use std::sync::Arc;

/// The state of a consumer or a follower.
pub(super) struct Handle<'c> {
    pub(super) client: &'c Shared,
    attachment: Attachment,
    /// The last record.
    pub(super) buffer: Vec<u8>,
}

/// Tells the client when a handle is dropped. It borrows nothing, so the client can be closed while the handle is in scope.
struct Attachment {
    client: Arc<Shared>,
    reader: Reader,
    on_drop: fn(&mut Core<'_>, &Reader),
}

impl<'c> Handle<'c> {
    pub(super) fn new(
        client: &'c Arc<Shared>,
        reader: Reader,
        on_drop: fn(&mut Core<'_>, &Reader),
    ) -> Self {
        let attachment = Attachment { client: client.clone(), reader, on_drop };
        // Only the part that records need takes memory.
        Self { client, attachment, buffer: vec![0; client.capacities().fetch()] }
    }

    pub(super) fn reader(&self) -> Reader {
        self.attachment.reader
    }

    /// Returns a function that polls the topic with `poll`, and copies a record to the buffer.
    pub(super) fn poller<T>(
        &mut self,
        poll: impl Fn(&mut Core<'static>, &mut Reader, &mut [u8]) -> Option<T>,
    ) -> impl FnMut(&mut Core<'static>) -> Option<T> {
        move |core| {
            if core.has_group() {
                // After the process was suspended, this thread can be the first to see that the session has expired.
                core.poll_timers(self.client.now());
            }
            poll(core, &mut self.attachment.reader, &mut self.buffer)
        }
    }

    pub(super) fn fmt(&self, name: &str, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct(name)
            .field("client", &self.client.with(|client| client.report()))
            .finish_non_exhaustive()
    }
}

impl Drop for Attachment {
    fn drop(&mut self) {
        self.client.with(|client| (self.on_drop)(client, &self.reader));
    }
}
