//! The [`Sensor`] type, which does no network I/O itself.
//!
//! [`flush`] decides when to open a connection, when to close it, and how long to wait before the next one.

mod flush;

use crate::config::Config;
use crate::outbox::Outbox;
use crate::party::Attempts;
use crate::status::{Cause, Status};
use crate::time::{NO_TIMESTAMP, Time, Timer};
use core::ops::Range;
use embedded_storage::nor_flash::NorFlash;
use flush::Phase;
use kafka_codec::session::sasl::Mechanism;

/// A producer for one partition, whose queue is in flash.
///
/// [`send`](Self::send) stores a record in flash. [`flush`](Self::flush) delivers the stored records through a blocking
/// modem, and `flush_async` through an asynchronous one. A program with its own event loop calls [`poll`](Self::poll)
/// instead. `B` is the buffer in which requests are built.
///
/// # Watchdogs
/// | Call | Blocks for at most |
/// |---|---|
/// | `flush`, `receive` | The timeout plus the modem's `close`. The modem has to feed the watchdog while it waits |
/// | `send`, `confirm`, and the work between two calls of the modem | Three erases and 2 KB of writes, on healthy flash with pages of 4 KiB and the default buffer |
/// | `open`, and the first call after it | One read of the whole region, in addition |
/// | `reset`, `erase` | An erase of each page, and two more |
///
/// SCRAM computes in short steps, and calls the modem's `sleep(0)` between them. In an async program, another task can feed the
/// watchdog.
// With a small field between any two large ones, the compiler builds the result of `open` in place. Otherwise, it needs
// a second and a third copy on the stack. It also does so if the tag of that result lies inside a large field, and not in `silence`.
#[repr(C)]
pub struct Sensor<'a, F, B = [u8; 512]> {
    pub(crate) outbox: Outbox<'a, F>,
    /// The time for the next bytes of a response. It starts once the request is written.
    silence: Option<Timer>,
    phase: Phase,
    pub(crate) readings: Attempts,
    /// The number of connections that the commands have opened.
    command_connections: u16,
    buffer: B,
}

/// The step that the program has to take before it calls [`Sensor::poll`] again.
///
/// If `Connect`, `Write` or `Read` fails, close the connection and call [`Sensor::disconnected`].
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Action<'s> {
    /// Open a connection, with TLS if the brokers expect it.
    Connect {
        /// A name or an IP address, without brackets.
        host: &'s str,
        /// The TCP port.
        port: u16,
        /// The time after which connecting has failed.
        timeout_ms: u32,
    },
    /// Write all bytes, and flush them.
    Write {
        /// One or more requests. They can contain a password.
        bytes: &'s [u8],
        /// The time without progress after which writing has failed.
        timeout_ms: u32,
    },
    /// Wait for bytes, and pass those that have arrived to the next `poll`. If none arrive, pass an empty slice, and do
    /// not treat that as a failure.
    Read {
        /// The time after which to poll in any case.
        timeout_ms: u32,
    },
    /// Close the connection.
    Close,
    /// Do nothing, and leave an open connection as it is.
    Sleep {
        /// The time after which to poll again. It is 0 between the parts of a long computation, such as SCRAM's.
        millis: u32,
    },
    /// All work is done: no record waits, any commands have been read, and no connection is open. The power may be cut.
    Done,
}

// Leaves out the bytes of `Write`, which can contain a password.
impl core::fmt::Debug for Action<'_> {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match *self {
            Self::Connect { host, port, timeout_ms } => {
                write!(f, "Connect {{ host: {host:?}, port: {port}, timeout_ms: {timeout_ms} }}")
            }
            Self::Write { bytes, timeout_ms } => {
                write!(f, "Write {{ bytes: {} bytes, timeout_ms: {timeout_ms} }}", bytes.len())
            }
            Self::Read { timeout_ms } => write!(f, "Read {{ timeout_ms: {timeout_ms} }}"),
            Self::Close => f.write_str("Close"),
            Self::Sleep { millis } => write!(f, "Sleep {{ millis: {millis} }}"),
            Self::Done => f.write_str("Done"),
        }
    }
}

// Leaves out the bytes of `Write`, as `Debug` does.
#[cfg(feature = "defmt")]
impl<'s> defmt::Format for Action<'s> {
    fn format(&self, f: defmt::Formatter<'_>) {
        use defmt::write;
        match *self {
            Self::Connect { host, port, timeout_ms } => {
                write!(
                    f,
                    "Connect {{ host: {:?}, port: {}, timeout_ms: {} }}",
                    host, port, timeout_ms
                )
            }
            Self::Write { bytes, timeout_ms } => {
                write!(f, "Write {{ bytes: {} bytes, timeout_ms: {} }}", bytes.len(), timeout_ms)
            }
            Self::Read { timeout_ms } => write!(f, "Read {{ timeout_ms: {} }}", timeout_ms),
            Self::Close => write!(f, "Close"),
            Self::Sleep { millis } => write!(f, "Sleep {{ millis: {} }}", millis),
            Self::Done => write!(f, "Done"),
        }
    }
}

impl<'a, F: NorFlash> Sensor<'a, F> {
    /// Opens the store in `region` of `flash`, or starts one if the region is blank. The buffer has 512 bytes.
    ///
    /// `region` is a range of the flash driver's offsets. Reserve it in the linker script or the partition table, so
    /// that the firmware can never grow into it.
    ///
    /// The region needs four pages of 1 KiB or more, 6 of 512 bytes, 10 of 256 or 20 of 128. Pass `&mut flash` to keep the
    /// driver, for example to call [`erase`](crate::erase) after an error.
    ///
    /// The flash may have words of 1 to 32 bytes, and may erase to `0xff` or to zero. Pages below 1 KiB waste space and
    /// wear out sooner.
    ///
    /// # Cost
    /// This function only reads the flash. If the region is blank, it reads all of it, and the first `send`, `flush` or
    /// `receive` reads all of it again. If the region holds a store, it reads the start of every page, and the headers
    /// in the newest pages. That is hundreds of KB with thousands of pages, and 94 KB with four nearly full pages of
    /// 128 KiB (docs/spec/sensor-format.md#cost-of-open).
    ///
    /// # Busy flash chips
    /// If the microcontroller restarts during an erase, the flash chip can still be busy, and then reads as blank. In
    /// that case, the status shows an empty store until the first `send`, `reset`, `flush` or `receive` finds the
    /// existing one. The same holds for a chip that does not respond, except that those calls fail until it does.
    ///
    /// That call first erases a blank page, because only a write or an erase makes a driver wait for the chip. A busy
    /// chip may ignore the erase, so turn off any check that would then make the driver panic, such as the feature
    /// `readback-check` of `w25q32jv`. The store verifies its own writes and erases.
    ///
    /// # Errors
    /// - [`Cause::InvalidBootstrap`], [`Cause::InvalidTopic`] or [`Cause::BufferTooSmall`] if the settings cannot work.
    /// - [`Cause::InvalidRegion`], [`Cause::ForeignData`], [`Cause::NewerFormat`] or [`Cause::Flash`] if the store cannot
    ///   be opened.
    #[inline]
    pub fn open(config: &'a Config<'a>, flash: F, region: Range<u32>) -> Result<Self, Cause> {
        Self::open_with(config, flash, region, [0; 512])
    }
}

impl<'a, F: NorFlash, B: AsMut<[u8]>> Sensor<'a, F, B> {
    /// Opens the store like [`open`](Sensor::open), but with a buffer of any size, such as `&mut [0; 2048]`.
    ///
    /// The buffer has to hold a request with a batch of records, or with a SASL token, and a compressed batch of commands together
    /// with its content. SCRAM with Redpanda needs 640 bytes. The buffer also limits the size of a record's value, in bytes:
    ///
    /// ```text
    /// max_value_len = buffer_len - 144 - key_len - max(topic_name_len, 64)
    /// ```
    ///
    /// For example, a buffer of 512 bytes, the key `boiler-7` and the topic `readings` allow values of up to
    /// `512 - 144 - 8 - 64 = 296` bytes.
    ///
    /// A slow link limits the size too. The request with the record has to reach the broker within one flush, and
    /// within [`Config::request_timeout`] after the modem has accepted its bytes.
    ///
    /// # Errors
    /// Those of [`open`](Sensor::open).
    #[inline]
    pub fn open_with(
        config: &'a Config<'a>,
        flash: F,
        region: Range<u32>,
        mut buffer: B,
    ) -> Result<Self, Cause> {
        config.check(buffer.as_mut().len())?;
        let mut outbox = Outbox::new(config, flash, region);
        outbox.open().map(|()| Self {
            outbox,
            buffer,
            readings: Attempts::new(),
            command_connections: 0,
            silence: None,
            phase: Phase::Asleep,
        })
    }

    /// Stores a record for later delivery. The record is in flash when this returns `Ok`.
    ///
    /// The record's timestamp is the time at which the sensor sends it to the broker, not the time of this call. If the
    /// broker rejects that time, the sensor omits it from all records until the queue is empty.
    ///
    /// # Errors
    /// - [`Cause::Full`] or [`Cause::TooLarge`] if the record does not fit. It was not stored.
    /// - [`Cause::Flash`] if the flash has failed. The record may or may not have been stored, as after a power cut
    ///   during this call.
    /// - [`Cause::ForeignData`] or [`Cause::NewerFormat`] if `open` took the region for blank because the flash chip
    ///   was busy, and the region turns out to hold such data. The record was not stored.
    pub fn send(&mut self, value: &[u8]) -> Result<(), Cause> {
        self.send_at(value, NO_TIMESTAMP)
    }

    /// Stores a record with the time of its measurement, in milliseconds since 1970.
    ///
    /// If `unix_millis` is before 2020, or the broker rejects it, the record gets the time at which it is sent to the
    /// broker instead. If that time is unknown or rejected too, the record has no timestamp. Some brokers, such as
    /// Kafka before 2.4, do not say which records they reject, so the sensor then replaces the timestamps of the whole
    /// batch.
    ///
    /// Brokers delete a record once its timestamp is older than the topic's retention, even if it has just arrived. The
    /// sensor cannot detect a clock that is behind by that much.
    ///
    /// # Errors
    /// Those of [`send`](Self::send).
    pub fn send_at(&mut self, value: &[u8], unix_millis: i64) -> Result<(), Cause> {
        if Some(value.len()) > self.outbox.config.max_value_len(self.buffer.as_mut().len()) {
            return Err(Cause::TooLarge);
        }
        let timestamp = unix_millis.to_le_bytes();
        self.outbox.push(if unix_millis < 0 { &[] } else { &timestamp }, value)
    }

    /// Drops the waiting records and erases all records from flash, as for a factory reset.
    ///
    /// Unlike [`erase`](crate::erase), this keeps the confirmed offset of the commands, so old commands are not
    /// received again. It also keeps the counts of the [`Status`], and adds the waiting records to
    /// [`dropped`](Status::dropped). Records that were sent but not acknowledged also count as
    /// [`uncertain`](Status::uncertain).
    ///
    /// If the power fails during the call, either all records still wait or none does. Call it again to finish erasing.
    ///
    /// # Errors
    /// [`Cause::Flash`] if the flash has failed, which leaves the store as a power cut would. If a page can no longer
    /// be erased, the records are dropped, but not all are erased, and a later power cut can bring them back.
    ///
    /// If a command asked for the reset, confirm that command even after an error. Otherwise, it is received again and
    /// again, and holds back all later commands.
    pub fn reset(&mut self) -> Result<(), Cause> {
        self.outbox.reset()
    }

    /// Returns the counts of the records, and the reason why some wait.
    pub fn status(&self) -> Status {
        let cause = self.readings.cause;
        let is_of_store = matches!(cause, Cause::Flash | Cause::ForeignData | Cause::NewerFormat);
        self.outbox.status((self.outbox.waiting() > 0 || is_of_store).then_some(cause))
    }

    /// Takes the bytes that have arrived after [`Action::Read`], and returns what to do next.
    ///
    /// If the brokers expect SASL, pass a mechanism in each call, and create a new one at each [`Action::Connect`].
    /// [`send`](Self::send) may be called between any two calls.
    ///
    /// The sensor retries after every failure and never gives up, so read the [`status`](Self::status) to decide when
    /// to [`stop`](Self::stop). After an error that only an operator can fix, such as a wrong password, this method
    /// returns an [`Action::Sleep`] of 33 to 41 seconds before the next attempt.
    pub fn poll(
        &mut self,
        now: Time,
        input: &[u8],
        sasl: Option<&mut (dyn Mechanism + '_)>,
    ) -> Action<'_> {
        self.poll_with(now, input, sasl, None)
    }

    /// Tells the sensor that connecting, writing or reading has failed, or that the peer has closed the connection.
    pub fn disconnected(&mut self, now: Time) {
        self.disconnected_with(now, None);
    }

    /// Tells the sensor that the program gives up before [`Action::Done`]. The program has to close any open
    /// connection.
    ///
    /// Call this instead of [`disconnected`](Self::disconnected) if the program's own deadline has cut an action short.
    /// The sensor saves the leader's address, and how far it has searched the log for an unacknowledged batch. The
    /// power may be cut afterwards.
    pub fn stop(&mut self, now: Time) {
        self.stop_with(now, None);
    }
}
