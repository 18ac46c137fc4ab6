//! Watches the records that a broker sends, before `embedded-tls` gets them.
//!
//! Version 0.19 panics at a handshake message in plaintext once the connection is open, and at an encrypted record without
//! content. Anyone on the path can send those.

use core::sync::atomic::{AtomicBool, Ordering};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};

/// The error if the first reply is not TLS, or the connection ends in its place. A `TlsError` keeps only the kind.
pub(super) const NO_HANDSHAKE: ErrorKind = ErrorKind::Unsupported;
/// The error for a later record that TLS 1.3 does not allow.
pub(super) const INVALID_RECORD: ErrorKind = ErrorKind::InvalidData;

const HEADER_LEN: usize = 5;
const MAJOR_VERSION: u8 = 3;
const CHANGE_CIPHER_SPEC: u8 = 20;
const ALERT: u8 = 21;
const HANDSHAKE: u8 = 22;
const ENCRYPTED: u8 = 23;
/// The length of a content type and the tag of AES-GCM.
const MIN_ENCRYPTED_LEN: usize = 1 + 16;

/// A connection whose incoming bytes are checked to be TLS records.
pub(super) struct Records<'a, T> {
    transport: T,
    header: heapless::Vec<u8, HEADER_LEN>,
    /// The number of bytes of the current record's content that have not arrived.
    remaining: usize,
    /// `true` once the first header is complete.
    has_begun: bool,
    /// `true` during a read within a record, and so after one that has failed or was cancelled. `embedded-tls` then forgets the
    /// header, and would take the record's unchecked content for the next one.
    is_torn: bool,
    last: &'a LastRecord,
}

/// The kind of the record that was read last. The connector keeps this, since `embedded-tls` does not lend its transport.
// A `Cell` would keep the futures from being `Send`.
pub(super) struct LastRecord(AtomicBool);

impl LastRecord {
    pub(super) const fn new() -> Self {
        Self(AtomicBool::new(false))
    }

    /// Returns `true` if the record was encrypted. Errors in its content then come from the broker, and not from damage on the way.
    pub(super) fn is_encrypted(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

impl<'a, T> Records<'a, T> {
    pub(super) fn new(transport: T, last: &'a LastRecord) -> Self {
        last.0.store(false, Ordering::Relaxed);
        let header = heapless::Vec::new();
        Self { transport, header, remaining: 0, has_begun: false, is_torn: false, last }
    }

    fn check(&mut self, mut bytes: &[u8]) -> Result<(), ErrorKind> {
        loop {
            let skipped = self.remaining.min(bytes.len());
            self.remaining -= skipped;
            let Some([byte, rest @ ..]) = bytes.get(skipped..) else { return Ok(()) };
            bytes = rest;
            let _ = self.header.push(*byte);
            if let [kind, major, _, high, low] = *self.header {
                self.remaining = u16::from_be_bytes([high, low]).into();
                match (self.has_begun, kind, major, self.remaining) {
                    (false, HANDSHAKE | ALERT, MAJOR_VERSION, _) => self.has_begun = true,
                    (false, ..) => return Err(NO_HANDSHAKE),
                    (true, CHANGE_CIPHER_SPEC | ALERT, ..)
                    | (true, ENCRYPTED, _, MIN_ENCRYPTED_LEN..) => {}
                    (true, ..) => return Err(INVALID_RECORD),
                }
                self.last.0.store(kind == ENCRYPTED, Ordering::Relaxed);
                self.header.clear();
            }
        }
    }
}

impl<T> ErrorType for Records<'_, T> {
    type Error = ErrorKind;
}

impl<T: Read> Read for Records<'_, T> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        if self.is_torn {
            return Err(ErrorKind::ConnectionAborted);
        }
        self.is_torn = self.remaining > 0 || !self.header.is_empty();
        let result = self.transport.read(buffer).await.map_err(kind_of);
        self.is_torn &= result.is_err();
        match result {
            Ok(0) if !self.has_begun => Err(NO_HANDSHAKE),
            Err(kind) if !self.has_begun && is_closed(kind) => Err(NO_HANDSHAKE),
            Ok(len) => self.check(buffer.get(..len).unwrap_or_default()).map(|()| len),
            Err(kind) => Err(kind),
        }
    }
}

// A broker that has closed the connection may have sent an alert that says why. The next read gets that, or else fails.
impl<T: Write> Write for Records<'_, T> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        match self.transport.write(bytes).await.map_err(kind_of) {
            // `write_all` would panic.
            Ok(0) if !bytes.is_empty() => Err(ErrorKind::WriteZero),
            Err(kind) if is_closed(kind) => Ok(bytes.len()),
            result => result,
        }
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        match self.transport.flush().await.map_err(kind_of) {
            Err(kind) if is_closed(kind) => Ok(()),
            result => result,
        }
    }
}

/// Returns `true` if an error means that the other side has closed the connection.
pub(super) fn is_closed(kind: ErrorKind) -> bool {
    matches!(
        kind,
        ErrorKind::ConnectionReset | ErrorKind::ConnectionAborted | ErrorKind::BrokenPipe
    )
}

/// Returns the kind of a transport's error, unless that has another meaning here.
fn kind_of(error: impl embedded_io_async::Error) -> ErrorKind {
    match error.kind() {
        NO_HANDSHAKE | INVALID_RECORD => ErrorKind::Other,
        kind => kind,
    }
}
