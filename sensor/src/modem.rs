//! The blocking loop around [`Sensor::poll`].

use crate::connection::Reader;
use crate::sensor::{Action, Sensor};
use crate::status::Cause;
use crate::time::{Time, Timer, millis};
use core::time::Duration;
use embedded_io::{Error, ErrorKind, Read, Write};
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::session::sasl::{Mechanism, Plain};

/// The number of bytes that are read at once, into the stack.
pub(crate) const CHUNK_LEN: usize = 128;
pub(crate) const NO_SASL: Option<fn() -> Plain<'static>> = None;

/// A link that has one connection at a time, and tells the time. TLS is its job too.
///
/// `read` has to return 0 once the peer has closed the connection. If no bytes arrive, it has to fail with
/// [`TimedOut`](ErrorKind::TimedOut), at the timeout or earlier, and the sensor then calls it again. It also repeats a `read` that
/// fails with [`Interrupted`](ErrorKind::Interrupted). Any other error ends the connection, and so does each error of `write`.
pub trait Modem: Read + Write {
    /// Returns the current time.
    fn now(&mut self) -> Time;

    /// Waits for `millis` milliseconds.
    fn sleep(&mut self, millis: u32);

    /// Limits the time for which the following calls of `connect`, `read`, `write` and `flush` block. It is never 0.
    fn set_timeout(&mut self, millis: u32);

    /// Opens a connection. `host` is a name or an IP address, without brackets.
    ///
    /// # Errors
    /// Any error of the driver. The sensor reports it as [`Cause::Unreachable`].
    fn connect(&mut self, host: &str, port: u16) -> Result<(), Self::Error>;

    /// Closes the connection. It is called once after each `connect`, also if that has failed.
    fn close(&mut self);
}

impl<F: NorFlash, B: AsMut<[u8]>> Sensor<'_, F, B> {
    /// Connects, delivers the waiting records, and closes the connection. The power may go afterwards, also after an error.
    ///
    /// Choose a timeout of at least ten round trips. A flush usually needs two, including the one to connect. Recovery
    /// from a failure needs more: a flush with time for fewer than six, plus those of TLS and SASL, may make no
    /// progress.
    ///
    /// Within a call, the sensor retries with a backoff that grows from 128 ms to at most 41 s. The backoff does not
    /// carry over to the next call, which connects immediately unless a broker is throttling the sensor. So wait before
    /// you call this again after an error.
    ///
    /// `Ok` means that no record waits, and that none was refused. The [`status`](Self::status) shows whether some were lost.
    ///
    /// # Errors
    /// [`Cause::Refused`], once, if a record has been refused for good. Otherwise, the reason why records still wait after
    /// `timeout`. They stay in flash for the next call.
    ///
    /// An error that only an operator can fix, such as a wrong password or a missing permission, ends the call at once.
    /// [`Cause`] lists these errors. A missing topic ends the call after 6 seconds of retries, since the broker may be
    /// creating it.
    pub fn flush(&mut self, modem: &mut impl Modem, timeout: Duration) -> Result<(), Cause> {
        self.readings.end_backoff();
        self.run(modem, timeout, NO_SASL, None)
    }

    /// Flushes with SASL. `mechanism` is called for each connection, since SCRAM needs a new nonce each time.
    ///
    /// `Scram::keeping` spares later connections the derivation of the key. The timeout still has to allow for one
    /// derivation, since an interrupted one begins anew in the next call.
    ///
    /// SCRAM with Redpanda needs a buffer of 640 bytes, through [`open_with`](Self::open_with).
    ///
    /// # Errors
    /// Those of [`flush`](Self::flush).
    pub fn flush_with_sasl<M: Mechanism>(
        &mut self,
        modem: &mut impl Modem,
        timeout: Duration,
        mechanism: impl FnMut() -> M,
    ) -> Result<(), Cause> {
        self.readings.end_backoff();
        self.run(modem, timeout, Some(mechanism), None)
    }

    /// Runs until the flush is over, or until `reader` has a command.
    pub(crate) fn run<M: Mechanism>(
        &mut self,
        modem: &mut impl Modem,
        timeout: Duration,
        mut new_mechanism: Option<impl FnMut() -> M>,
        mut reader: Option<&mut (dyn Reader + '_)>,
    ) -> Result<(), Cause> {
        let timer = Timer::start(modem.now(), millis(timeout));
        let (mut chunk, mut len, mut mechanism, mut is_open) =
            ([0; CHUNK_LEN], 0, None::<M>, self.is_connected());
        while !self.has_command(reader.as_deref()) {
            let now = modem.now();
            // Bytes that have arrived in time may be the acknowledgement.
            let left = timer.left(now);
            if left.is_none() && len == 0 || self.is_refused(reader.as_deref_mut()) {
                self.stop_with(now, reader);
                if is_open {
                    modem.close();
                }
                return self.outbox.report_refusal().and(self.status().cause.map_or(Ok(()), Err));
            }
            let (is_over, left) = (left.is_none(), left.unwrap_or(1));
            let input = chunk.get(..core::mem::take(&mut len)).unwrap_or_default();
            let sasl = mechanism.as_mut().map(|mechanism| mechanism as _);
            let works = match self.poll_with(now, input, sasl, reader.as_deref_mut()) {
                Action::Connect { host, port, timeout_ms } => {
                    (mechanism, is_open) = (new_mechanism.as_mut().map(|new| new()), true);
                    modem.set_timeout(timeout_ms.min(left));
                    modem.connect(host, port).is_ok()
                }
                Action::Write { bytes, timeout_ms } => {
                    write_all(modem, bytes, timer, timeout_ms).is_some()
                }
                Action::Read { .. } if is_over => true,
                Action::Read { timeout_ms } => {
                    modem.set_timeout(timeout_ms.min(left));
                    match modem.read(&mut chunk) {
                        Ok(count) => {
                            len = count;
                            count > 0
                        }
                        Err(error) => {
                            matches!(error.kind(), ErrorKind::TimedOut | ErrorKind::Interrupted)
                        }
                    }
                }
                Action::Close => false,
                Action::Sleep { millis } => {
                    modem.sleep(millis.min(left));
                    true
                }
                Action::Done => return self.outbox.report_refusal(),
            };
            // An action that the timeout has cut short says nothing about the address.
            if !works && (!self.is_connected() || timer.left(modem.now()).is_some()) {
                self.disconnected_with(modem.now(), reader.as_deref_mut());
                modem.close();
                is_open = false;
            }
        }
        Ok(())
    }
}

/// Unlike `Write::write_all`, this ends with `timer`, and does not panic if the driver takes no bytes.
fn write_all(
    modem: &mut impl Modem,
    mut bytes: &[u8],
    timer: Timer,
    timeout_ms: u32,
) -> Option<()> {
    loop {
        let left = timer.left(modem.now())?;
        modem.set_timeout(timeout_ms.min(left));
        if bytes.is_empty() {
            return modem.flush().ok();
        }
        // A write that has failed is never repeated, since embedded-tls 0.19 would use a nonce again.
        let Ok(len @ 1..) = modem.write(bytes) else { return None };
        bytes = bytes.get(len..)?;
    }
}
