//! The asynchronous loop around [`Sensor::poll`].
//!
//! It takes the same steps as the blocking loop in `modem`, and a test compares the two. They share no code, since a blocking
//! program would otherwise link the state machines of futures.

use crate::command::Command;
use crate::commands::Commands;
use crate::connection::Reader;
use crate::modem::{CHUNK_LEN, NO_SASL};
use crate::sensor::{Action, Sensor};
use crate::status::Cause;
use crate::time::{Time, Timer, millis};
use core::time::Duration;
use embassy_futures::yield_now;
use embedded_io_async::{Error, ErrorKind, Read, Write};
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::session::sasl::Mechanism;

/// The asynchronous counterpart of [`Modem`](crate::Modem), with `Read` and `Write` of `embedded-io-async` 0.7.
///
/// The feature `embassy-net` implements it as `EmbassyTcp`, and `examples/async_socket/mod.rs` does so for a computer.
///
/// `read` has to return 0 once the peer has closed the connection. If no bytes arrive, it has to fail with
/// [`TimedOut`](ErrorKind::TimedOut), at the timeout or earlier, and the sensor then calls it again. It also repeats a `read` that
/// fails with [`Interrupted`](ErrorKind::Interrupted). Any other error ends the connection, and so does each error of `write`.
///
/// # Cancellation
/// The modem's methods do not have to be cancel-safe. The sensor awaits each of them to its end, unless the program
/// drops the sensor's future. The interrupted method may then lose bytes, since the sensor does not use that connection
/// again.
#[expect(async_fn_in_trait, reason = "the futures are `Send` if those of the modem are")]
pub trait AsyncModem: Read + Write {
    /// Returns the current time.
    fn now(&mut self) -> Time;

    /// Waits for `millis` milliseconds.
    async fn sleep(&mut self, millis: u32);

    /// Limits the time for which each of the following calls of `connect`, `read`, `write` and `flush` waits. It is never 0.
    fn set_timeout(&mut self, millis: u32);

    /// Opens a connection. `host` is a name or an IP address, without brackets.
    ///
    /// # Errors
    /// Any error of the driver. The sensor reports it as [`Cause::Unreachable`].
    async fn connect(&mut self, host: &str, port: u16) -> Result<(), Self::Error>;

    /// Closes the connection, if there is one. It needs a time limit of its own.
    ///
    /// The sensor calls this after each `connect`, even one that has failed. It also calls this before the first
    /// `connect` of a flush or of a `receive_async` loop, since a dropped future may have left a connection open.
    async fn close(&mut self);
}

impl<F: NorFlash, B: AsMut<[u8]>> Sensor<'_, F, B> {
    /// Delivers the waiting records as [`flush`](Self::flush) does, but lets other tasks run while it waits for the network.
    /// The flash still blocks. The future is `Send` if the flash, the modem and the modem's futures are.
    ///
    /// # Errors
    /// Those of [`flush`](Self::flush).
    ///
    /// # Cancellation
    /// Dropping the future ends the flush as its timeout would. No record is lost or written twice, and the power may
    /// be cut afterwards. The drop saves the sensor's progress, so it can block for a write to flash. A drop cannot
    /// await the modem, so the connection stays open until the next call, or until the program calls
    /// [`AsyncModem::close`].
    pub async fn flush_async(
        &mut self,
        modem: &mut impl AsyncModem,
        timeout: Duration,
    ) -> Result<(), Cause> {
        self.readings.end_backoff();
        Call::new(self, modem, None).run(timeout, NO_SASL).await
    }

    /// Flushes with SASL. `mechanism` is called for each connection, since SCRAM needs a new nonce each time.
    ///
    /// SCRAM with Redpanda needs a buffer of 640 bytes, through [`open_with`](Self::open_with).
    ///
    /// # Errors
    /// Those of [`flush`](Self::flush).
    ///
    /// # Cancellation
    /// The future may be dropped, as that of [`flush_async`](Self::flush_async) may.
    pub async fn flush_with_sasl_async<M: Mechanism>(
        &mut self,
        modem: &mut impl AsyncModem,
        timeout: Duration,
        mechanism: impl FnMut() -> M,
    ) -> Result<(), Cause> {
        self.readings.end_backoff();
        Call::new(self, modem, None).run(timeout, Some(mechanism)).await
    }
}

impl Commands<'_> {
    /// Delivers the waiting records and returns the next command as [`receive`](Self::receive) does, but lets other tasks run
    /// while it waits for the network.
    ///
    /// The connection stays open while the program handles a command, so pass the same modem to all calls until one
    /// returns `None` or fails.
    ///
    /// # Errors
    /// Those of [`receive`](Self::receive).
    ///
    /// # Cancellation
    /// Dropping the future ends the receive loop, as it ends [`Sensor::flush_async`]. No command is lost: the next call begins a
    /// new loop, in which those that were not confirmed come again.
    pub async fn receive_async<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        modem: &mut impl AsyncModem,
        timeout: Duration,
    ) -> Result<Option<Command<'_>>, Cause> {
        self.begin_call(sensor)?;
        let result = Call::new(sensor, modem, Some(&mut self.inbox)).run(timeout, NO_SASL).await;
        self.end_call(sensor, result)
    }

    /// Receives with SASL, as [`Sensor::flush_with_sasl_async`] flushes.
    ///
    /// # Errors
    /// Those of [`receive`](Self::receive).
    ///
    /// # Cancellation
    /// The future may be dropped, as that of [`receive_async`](Self::receive_async) may.
    pub async fn receive_with_sasl_async<F: NorFlash, B: AsMut<[u8]>, M: Mechanism>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        modem: &mut impl AsyncModem,
        timeout: Duration,
        mechanism: impl FnMut() -> M,
    ) -> Result<Option<Command<'_>>, Cause> {
        self.begin_call(sensor)?;
        let inbox = Some(&mut self.inbox as _);
        let result = Call::new(sensor, modem, inbox).run(timeout, Some(mechanism)).await;
        self.end_call(sensor, result)
    }
}

/// One call of the loop. It ends the flush if it is dropped while it waits for the modem.
struct Call<'c, 'a, F: NorFlash, B: AsMut<[u8]>, N: AsyncModem> {
    sensor: &'c mut Sensor<'a, F, B>,
    modem: &'c mut N,
    reader: Option<&'c mut (dyn Reader + Send)>,
    /// `false` while the sensor runs, so that a panic of the flash driver does not lead to another write.
    is_waiting: bool,
}

impl<'c, 'a, F: NorFlash, B: AsMut<[u8]>, N: AsyncModem> Call<'c, 'a, F, B, N> {
    const fn new(
        sensor: &'c mut Sensor<'a, F, B>,
        modem: &'c mut N,
        reader: Option<&'c mut (dyn Reader + Send)>,
    ) -> Self {
        Self { sensor, modem, reader, is_waiting: false }
    }

    /// Runs until the flush is over, or until the reader has a command.
    async fn run<M: Mechanism>(
        &mut self,
        timeout: Duration,
        mut new_mechanism: Option<impl FnMut() -> M>,
    ) -> Result<(), Cause> {
        let timer = Timer::start(self.modem.now(), millis(timeout));
        let (mut chunk, mut len, mut mechanism) = ([0; CHUNK_LEN], 0, None::<M>);
        if !self.sensor.is_connected() {
            self.close().await;
        }
        while !self.sensor.has_command(lend(&mut self.reader).as_deref()) {
            let now = self.modem.now();
            // Bytes that have arrived in time may be the acknowledgement.
            let left = timer.left(now);
            if left.is_none() && len == 0 || self.sensor.is_refused(lend(&mut self.reader)) {
                let is_open = self.sensor.is_connected();
                self.sensor.stop_with(now, lend(&mut self.reader));
                if is_open {
                    self.close().await;
                }
                let waits = self.sensor.status().cause.map_or(Ok(()), Err);
                return self.sensor.outbox.report_refusal().and(waits);
            }
            let (is_over, left) = (left.is_none(), left.unwrap_or(1));
            let input = chunk.get(..core::mem::take(&mut len)).unwrap_or_default();
            let sasl = mechanism.as_mut().map(|mechanism| mechanism as _);
            let action = self.sensor.poll_with(now, input, sasl, lend(&mut self.reader));
            if !matches!(action, Action::Done) {
                self.is_waiting = true;
                // A modem that is always ready would otherwise keep the executor for the whole flush.
                yield_now().await;
            }
            let works = match action {
                Action::Connect { host, port, timeout_ms } => {
                    mechanism = new_mechanism.as_mut().map(|new| new());
                    self.modem.set_timeout(timeout_ms.min(left));
                    self.modem.connect(host, port).await.is_ok()
                }
                Action::Write { bytes, timeout_ms } => {
                    write_all(self.modem, bytes, timer, timeout_ms).await.is_some()
                }
                Action::Read { .. } if is_over => true,
                Action::Read { timeout_ms } => {
                    self.modem.set_timeout(timeout_ms.min(left));
                    match self.modem.read(&mut chunk).await {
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
                    self.modem.sleep(millis.min(left)).await;
                    true
                }
                Action::Done => return self.sensor.outbox.report_refusal(),
            };
            self.is_waiting = false;
            // An action that the timeout has cut short says nothing about the address.
            if !works && (!self.sensor.is_connected() || timer.left(self.modem.now()).is_some()) {
                self.sensor.disconnected_with(self.modem.now(), lend(&mut self.reader));
                self.close().await;
            }
        }
        Ok(())
    }

    async fn close(&mut self) {
        self.is_waiting = true;
        self.modem.close().await;
        self.is_waiting = false;
    }
}

impl<F: NorFlash, B: AsMut<[u8]>, N: AsyncModem> Drop for Call<'_, '_, F, B, N> {
    fn drop(&mut self) {
        if self.is_waiting {
            self.sensor.stop_with(self.modem.now(), lend(&mut self.reader));
            if let Some(reader) = &mut self.reader {
                reader.end_loop();
            }
        }
    }
}

/// Lends the reader to the sensor. A call keeps it as `Send`, so that its future can be `Send`.
fn lend<'r>(reader: &'r mut Option<&mut (dyn Reader + Send)>) -> Option<&'r mut dyn Reader> {
    reader.as_deref_mut().map(|reader| reader as _)
}

/// Unlike `Write::write_all`, this ends with `timer`, and does not panic if the driver takes no bytes.
async fn write_all(
    modem: &mut impl AsyncModem,
    mut bytes: &[u8],
    timer: Timer,
    timeout_ms: u32,
) -> Option<()> {
    loop {
        let left = timer.left(modem.now())?;
        modem.set_timeout(timeout_ms.min(left));
        if bytes.is_empty() {
            return modem.flush().await.ok();
        }
        let Ok(len @ 1..) = modem.write(bytes).await else { return None };
        bytes = bytes.get(len..)?;
        // A modem that is always ready can still be slow.
        yield_now().await;
    }
}
