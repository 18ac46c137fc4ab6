//! The public type, without I/O.
//!
//! [`wake`] opens and closes the connections, and waits between them.

mod wake;

use crate::config::Config;
use crate::outbox::Outbox;
use crate::party::Attempts;
use crate::status::{Cause, Status};
use crate::time::{NO_TIMESTAMP, Time, Timer};
use core::ops::Range;
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::session::sasl::Mechanism;
use wake::Wake;

/// A producer for one partition, whose queue is in flash.
///
/// [`send`](Self::send) stores records. [`flush`](Self::flush) delivers them through a blocking modem, `flush_async`
/// through an asynchronous one, and [`poll`](Self::poll) through any other. `B` is the buffer in which requests are built.
// With a small field between any two large ones, the compiler builds the result of `open` in place. Otherwise, it needs
// a second and a third copy on the stack. It also does so if the tag of that result lies inside a large field, and not in `silence`.
#[repr(C)]
pub struct Sensor<'a, F, B = [u8; 512]> {
    pub(crate) outbox: Outbox<'a, F>,
    /// The time for the next bytes of a response. It starts once the request is written.
    silence: Option<Timer>,
    wake: Wake,
    pub(crate) readings: Attempts,
    buffer: B,
}

/// The step that the program has to take before it calls [`Sensor::poll`] again.
///
/// If `Connect`, `Write` or `Read` fails, close the connection and call [`Sensor::disconnected`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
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
    /// Wait for bytes, and pass those that have arrived to the next `poll`. To pass none is no failure.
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
    /// No record waits, commands are read to their end, and no connection is open. The power may go.
    Done,
}

impl<'a, F: NorFlash> Sensor<'a, F> {
    /// Opens the store in `region` of `flash`, or starts one if the region is blank. The buffer has 512 bytes.
    ///
    /// `region` counts in the offsets of the driver. Reserve it in the linker script or the partition table, so that the
    /// firmware can never grow into it.
    ///
    /// The region needs four pages, or up to 20 if they are as small as 128 bytes. Pass `&mut flash` to keep the driver, for
    /// example to call [`erase`](crate::erase) after an error.
    ///
    /// The flash may have words of 1 to 32 bytes, and may erase to `0xff` or to zero. Pages below 1 KiB waste room and wear out sooner.
    ///
    /// It writes nothing. It reads a blank region once, and the first `send` or wake does so once more. Of a store, it reads
    /// the start of every page and the headers in the newest ones, which is hundreds of KB with thousands of pages, and 94 KB
    /// with nearly full pages of 128 KiB (docs/spec/sensor-format.md#cost-of-open).
    ///
    /// A chip that is still busy after a reset reads as blank. The status then shows an empty store until the first `send`,
    /// `reset` or wake, which finds the old one. That erases a page, which the chip may ignore. So turn off a check by which
    /// the driver would panic, such as the feature `readback-check` of `w25q32jv`. The store verifies its changes itself.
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
    /// Opens the store with a buffer of any size, such as `&mut [0; 2048]`. It has to hold a batch, or a SASL token.
    /// SCRAM with Redpanda needs 640 bytes.
    ///
    /// A value can have the size of the buffer, less the key, less 144 bytes, less the longer of the topic's name and 64 bytes.
    /// It has to cross the link within one flush, and within [`Config::request_timeout`] once the modem has taken it.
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
            silence: None,
            wake: Wake::Asleep,
        })
    }

    /// Stores a record, which gets the time of sending as its timestamp. It is in flash when this returns `Ok`.
    ///
    /// If the broker rejects the time of sending, records go without a timestamp until none waits.
    ///
    /// # Errors
    /// - [`Cause::Full`] or [`Cause::TooLarge`] if the record was not stored.
    /// - [`Cause::Flash`] if it may or may not have been stored, as after a power cut during this call.
    /// - [`Cause::ForeignData`] or [`Cause::NewerFormat`] if a busy chip has hidden them from `open`. The record was not stored.
    pub fn send(&mut self, value: &[u8]) -> Result<(), Cause> {
        self.send_at(value, NO_TIMESTAMP)
    }

    /// Stores a record with the time of its measurement, in milliseconds since 1970.
    ///
    /// A time before 2020, or one that the broker refuses, becomes the time of sending, or failing that none. A broker that
    /// does not name the records at fault, such as Kafka before 2.4, costs the whole batch its times.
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
    /// Unlike [`erase`](crate::erase), it keeps the offset of the commands, so the old ones do not come again. It also keeps
    /// the counts, in which the records are [`dropped`](Status::dropped). Those that were sent without an acknowledgement are
    /// uncertain too.
    ///
    /// If the power fails meanwhile, either all records still wait or none does. Call it again to finish erasing.
    ///
    /// # Errors
    /// [`Cause::Flash`], which leaves the store as a power cut would. If a page can no longer be erased, the records are
    /// dropped, but not all are erased, and a later power cut can bring them back. Confirm the command anyway, or it holds back
    /// all later ones.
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
    /// It retries after any failure, so read the [`status`](Self::status) to decide when to [`stop`](Self::stop). After a
    /// refusal that needs a person, such as a wrong password, it sleeps for 33 to 41 seconds.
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

    /// Tells the sensor that the program gives up before [`Action::Done`], and closes any connection.
    ///
    /// Call it instead of [`disconnected`](Self::disconnected) if the program's own deadline has cut an action short.
    /// The sensor saves the leader's address and the progress of a search. The power may go afterwards.
    pub fn stop(&mut self, now: Time) {
        self.stop_with(now, None);
    }
}
