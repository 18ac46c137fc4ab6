//! An open connection.

use crate::status::cause::{Cause, TlsFault};
use crate::transport::tls::fault::fault_of;
use crate::transport::tls::records::{INVALID_RECORD, NO_HANDSHAKE, Records, is_closed};
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use embedded_tls::{Aes128GcmSha256, TlsConnection, TlsError};

pub(super) type Encrypted<'a, T> = TlsConnection<'a, Records<'a, T>, Aes128GcmSha256>;

/// A connection of [`Tls::with_settings`](crate::Tls::with_settings) or [`Tls::with_authority`](crate::Tls::with_authority).
pub struct Connection<'a, T: Read + Write> {
    tls: Encrypted<'a, T>,
    /// The meaning of an alert from the broker. Before its first response, it can be the verdict on the client certificate.
    alert: TlsFault,
    /// The meaning of a session ticket that does not end within its record. If the client has asked for short records, its buffer is the cause.
    split_ticket: TlsFault,
}

impl<'a, T: Read + Write> Connection<'a, T> {
    pub(super) fn new(tls: Encrypted<'a, T>, alert: TlsFault, split_ticket: TlsFault) -> Self {
        Self { tls, alert, split_ticket }
    }
}

impl<T: Read + Write> ErrorType for Connection<'_, T> {
    type Error = Cause;
}

impl<T: Read + Write> Read for Connection<'_, T> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, Cause> {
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
        self.tls.write(bytes).await.map_err(cause_of)
    }

    async fn flush(&mut self) -> Result<(), Cause> {
        self.tls.flush().await.map_err(cause_of)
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
