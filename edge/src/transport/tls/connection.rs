//! An open connection.

use crate::status::cause::{Cause, TlsFault};
use crate::transport::tls::fault::fault_of;
use crate::transport::tls::records::{INVALID_RECORD, NO_HANDSHAKE, Records, is_closed};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use embedded_tls::{Aes128GcmSha256, TlsConnection, TlsError};

pub(super) type Encrypted<'a, T> = TlsConnection<'a, Records<'a, T>, Aes128GcmSha256>;

/// A connection of [`Tls::with_settings`](crate::Tls::with_settings) or [`Tls::with_authority`](crate::Tls::with_authority).
///
/// # Errors and cancellation
/// A write or flush that fails or is cancelled ends the connection, even if the socket has only timed out or was interrupted.
/// All later calls send nothing, and fail with [`Cause::Disconnected`]. Connect again then.
///
/// A read can be repeated after a timeout or a cancellation, unless a TLS record had arrived in part. In that case, later reads
/// fail with [`Cause::Disconnected`].
pub struct Connection<'a, T: Read + Write> {
    tls: Encrypted<'a, T>,
    /// The meaning of an alert from the broker. Before its first response, it can be the verdict on the client certificate.
    alert: TlsFault,
    /// The meaning of a session ticket that does not end within its record. If the client has asked for short records, its buffer is the cause.
    split_ticket: TlsFault,
    /// `true` during a write or flush, and so after one that has failed or was cancelled.
    // `embedded-tls` 0.19 then drops the record, but keeps its nonce for the next one. Two records with one nonce reveal their
    // content, and let others forge records.
    is_broken: bool,
}

impl<'a, T: Read + Write> Connection<'a, T> {
    pub(super) fn new(tls: Encrypted<'a, T>, alert: TlsFault, split_ticket: TlsFault) -> Self {
        Self { tls, alert, split_ticket, is_broken: false }
    }

    // The first error is not repeated, since callers try again after `TimedOut` and `Interrupted`.
    fn check(&self) -> Result<(), Cause> {
        if self.is_broken { Err(Cause::Disconnected) } else { Ok(()) }
    }
}

impl<T: Read + Write> ErrorType for Connection<'_, T> {
    type Error = Cause;
}

impl<T: Read + Write> Read for Connection<'_, T> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
        self.check()?;
        match self.tls.read(buffer).await {
            Ok(len) => {
                self.alert = TlsFault::Other;
                Ok(len)
            }
            // `embedded-tls` 0.19 has this error for all alerts but close_notify.
            Err(TlsError::InternalError) => Err(failure(self.alert)),
            Err(TlsError::InvalidTicketLength) => Err(failure(self.split_ticket)),
            Err(TlsError::ConnectionClosed) => Ok(0),
            Err(error) => Err(cause_of(error)),
        }
    }
}

impl<T: Read + Write> Write for Connection<'_, T> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, Cause> {
        self.check()?;
        self.is_broken = true;
        let result = self.tls.write(bytes).await;
        self.is_broken = result.is_err();
        result.map_err(cause_of)
    }

    async fn flush(&mut self) -> Result<(), Cause> {
        self.check()?;
        self.is_broken = true;
        let result = self.tls.flush().await;
        self.is_broken = result.is_err();
        result.map_err(cause_of)
    }
}

pub(super) fn cause_of(error: TlsError) -> Cause {
    match error {
        TlsError::Io(NO_HANDSHAKE) => failure(TlsFault::NoHandshake),
        TlsError::Io(INVALID_RECORD) => failure(TlsFault::Other),
        TlsError::Io(kind) if !is_closed(kind) => Cause::Unreachable(kind),
        TlsError::Io(_) | TlsError::IoError => Cause::Disconnected,
        error => failure(fault_of(&error)),
    }
}

pub(super) fn failure(fault: TlsFault) -> Cause {
    match fault {
        TlsFault::NameTooLong => Cause::Tls(fault, ErrorKind::InvalidInput),
        _ => Cause::Tls(fault, ErrorKind::InvalidData),
    }
}
