//! The public side of commands.

use crate::command::Command;
use crate::connection::Reader;
use crate::inbox::{HEADER_LEN, Inbox};
use crate::modem::{Modem, NO_SASL};
use crate::sensor::{Action, Sensor};
use crate::status::Cause;
use crate::time::Time;
use core::hint::black_box;
use core::time::Duration;
use embedded_storage::nor_flash::NorFlash;
use kafka_codec::session::is_valid_topic_name;
use kafka_codec::session::sasl::Mechanism;

/// A consumer of one partition, which shares the store and the connections of a [`Sensor`].
///
/// A *receive loop* calls [`receive`](Self::receive) until it returns `None` or fails. Each such loop reads from the
/// confirmed offset to the end that the log has at the loop's first fetch. So each command is
/// received at least once, and in order. Commands in a transaction are received only after it is committed.
pub struct Commands<'a> {
    pub(crate) inbox: Inbox<'a>,
}

/// The result of [`Commands::poll`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Event<'s, 'c> {
    /// Take this step, as for [`Sensor::poll`].
    Action(Action<'s>),
    /// Handle this command, and poll again.
    Command(Command<'c>),
}

impl<'a> Commands<'a> {
    /// Returns a consumer that continues at the offset that is saved in the sensor's store.
    ///
    /// A store saves only one offset. If the store is new, or its offset belongs to another topic or partition, reading
    /// starts at the oldest command, or [after the newest](Self::start_at_newest). The offset of the previous partition
    /// is kept until a broker has shown that the new partition exists.
    ///
    /// Each command takes `13 + key_len + value_len` bytes of `buffer`. For example, 256 bytes hold seven commands with
    /// a value of 20 bytes and no key. At most 65,535 bytes of `buffer` are used. A batch is downloaded again each time
    /// that its commands fill the buffer, so make the buffer large enough for all commands that are sent together.
    ///
    /// # Errors
    /// [`Cause::InvalidTopic`], or [`Cause::BufferTooSmall`] if `buffer` has less than 14 bytes.
    #[inline]
    pub fn new(topic: &'a str, partition: u32, buffer: &'a mut [u8]) -> Result<Self, Cause> {
        if !is_valid_topic_name(topic.as_bytes()) {
            return Err(Cause::InvalidTopic);
        } else if buffer.len() <= HEADER_LEN {
            return Err(Cause::BufferTooSmall);
        }
        Ok(Self { inbox: Inbox::new(topic, partition, buffer) })
    }

    /// Starts reading after the newest command instead of at the oldest, if the store has no offset for this partition.
    /// Call it before the first `receive` or `poll`.
    ///
    /// A new or erased device then saves the partition's end offset when it first reaches the broker, and receives only
    /// the commands that are sent later. If the store has an offset, reading continues there. A recreated topic is still read
    /// from its start.
    #[doc(alias("auto.offset.reset", "latest"))]
    pub const fn start_at_newest(&mut self) {
        self.inbox.starts_at_end = true;
    }

    /// Sets the size above which a batch is skipped without being downloaded. It defaults to 64 KiB.
    ///
    /// No command of a batch is returned until the whole batch has arrived. So choose a size that the link can download
    /// within the `timeout` of one call of [`receive`](Self::receive).
    pub const fn set_max_batch_bytes(&mut self, bytes: u32) {
        self.inbox.max_batch_bytes = bytes;
    }

    /// Delivers the waiting records like [`Sensor::flush`], and returns the next command.
    ///
    /// Call it in a loop until it returns `None` or fails. That ends the receive loop: the connection is
    /// closed, and the power may be cut. The next call begins a new loop, which returns the unconfirmed commands again.
    ///
    /// The connection stays open while the program handles a command, so a reply with [`Sensor::send`] can use the same
    /// connection. To close the connection before all commands are read, call `flush`. That does not end the loop, so
    /// the next `receive` returns the next command. To receive the unconfirmed commands again, create a new `Commands`.
    ///
    /// # Errors
    /// Those of [`Sensor::flush`]. If it has none, the reason why the commands were not read to the end of the partition.
    ///
    /// Delivering records and reading commands are retried independently, so a failure of one does not stop the other.
    /// An error that only an operator can fix, such as a missing permission, ends the call before `timeout`, but not
    /// until the work that it does not affect is finished.
    pub fn receive<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        modem: &mut impl Modem,
        timeout: Duration,
    ) -> Result<Option<Command<'_>>, Cause> {
        self.run(sensor, modem, timeout, NO_SASL)
    }

    /// Receives with SASL, as [`Sensor::flush_with_sasl`] flushes.
    ///
    /// # Errors
    /// Those of [`receive`](Self::receive).
    pub fn receive_with_sasl<F: NorFlash, B: AsMut<[u8]>, M: Mechanism>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        modem: &mut impl Modem,
        timeout: Duration,
        mechanism: impl FnMut() -> M,
    ) -> Result<Option<Command<'_>>, Cause> {
        self.run(sensor, modem, timeout, Some(mechanism))
    }

    fn run<F: NorFlash, B: AsMut<[u8]>, M: Mechanism>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        modem: &mut impl Modem,
        timeout: Duration,
        mechanism: Option<impl FnMut() -> M>,
    ) -> Result<Option<Command<'_>>, Cause> {
        self.begin_call(sensor)?;
        let result = sensor.run(modem, timeout, mechanism, self.reader());
        self.end_call(sensor, result)
    }

    /// Prepares for a call of the blocking or the asynchronous loop.
    pub(crate) fn begin_call<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
    ) -> Result<(), Cause> {
        sensor.outbox.confirm_store().inspect_err(|cause| {
            // Without a cause, the status would pass for that of an empty store.
            (self.inbox.attempts.cause, sensor.readings.cause) = (*cause, *cause);
        })?;
        self.begin_loop(sensor);
        Ok(())
    }

    /// Takes the `result` of a call, and returns the next command or else ends the receive loop.
    pub(crate) fn end_call<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        result: Result<(), Cause>,
    ) -> Result<Option<Command<'_>>, Cause> {
        if result.is_ok() && self.inbox.has_command() {
            return Ok(self.take(sensor));
        }
        self.inbox.give_up();
        // Records can be pending for a whole receive loop only because the commands have taken it.
        match (result, self.cause()) {
            (Ok(()) | Err(Cause::Pending), Some(cause)) => Err(cause),
            (result, _) => result.map(|()| None),
        }
    }

    /// Begins a receive loop, unless one has begun. The store has to be confirmed, or its offset may be missing.
    fn begin_loop<F: NorFlash, B: AsMut<[u8]>>(&mut self, sensor: &mut Sensor<'_, F, B>) {
        if self.inbox.is_asleep {
            sensor.forget_commands();
            sensor.readings.end_backoff();
            self.inbox.begin_loop(sensor.outbox.config, &sensor.outbox.store.tail);
        }
    }

    fn reader(&mut self) -> Option<&mut (dyn Reader + 'a)> {
        // If the compiler sees that there is only one reader, it calls that directly. Each producer that uses the library for C
        // would then link it.
        black_box(Some(&mut self.inbox as &mut dyn Reader))
    }

    fn take<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
    ) -> Option<Command<'_>> {
        // A command can make the program restart. If the flash fails, the next save reports it.
        _ = sensor.save(self.reader());
        self.inbox.take()
    }

    /// Saves the offset after the last command that was returned, which confirms the earlier ones too.
    ///
    /// Each call wears the flash half as much as a batch of readings. To confirm less often, call it after the last command.
    /// Confirm a command that restarts the device before obeying it.
    ///
    /// # Errors
    /// [`Cause::Flash`] if the offset could not be saved reliably, so the commands may be received again after a
    /// restart. The error does not end the `receive` loop, so keep calling `receive`.
    pub fn confirm<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
    ) -> Result<(), Cause> {
        self.inbox.confirm();
        sensor.save(self.reader())?;
        // With one ring of the state, a power cut can bring an older offset back.
        if sensor.outbox.store.has_stuck_ring() { Err(Cause::Flash) } else { Ok(()) }
    }

    /// Returns the reason why the current or the last receive loop has not read the commands to their end, or `None` if it has.
    pub fn cause(&self) -> Option<Cause> {
        (self.inbox.is_behind() || self.inbox.has_command()).then_some(self.inbox.attempts.cause)
    }

    /// Takes the place of [`Sensor::poll`] in a program with commands. After [`Action::Done`], the next call begins a new receive loop.
    pub fn poll<'s, 'c: 's, F: NorFlash, B: AsMut<[u8]>>(
        &'c mut self,
        sensor: &'s mut Sensor<'_, F, B>,
        now: Time,
        input: &[u8],
        sasl: Option<&mut (dyn Mechanism + '_)>,
    ) -> Event<'s, 'c> {
        if let Some(millis) = sensor.confirm_store(now) {
            return Event::Action(Action::Sleep { millis });
        }
        self.begin_loop(sensor);
        if sensor.has_command(self.reader().as_deref()) {
            return self
                .take(sensor)
                .map_or(Event::Action(Action::Sleep { millis: 0 }), Event::Command);
        }
        Event::Action(sensor.poll_with(now, input, sasl, self.reader()))
    }

    /// Takes the place of [`Sensor::disconnected`] in a program with commands.
    pub fn disconnected<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        now: Time,
    ) {
        sensor.disconnected_with(now, self.reader());
    }

    /// Takes the place of [`Sensor::stop`] in a program with commands, and ends the receive loop.
    pub fn stop<F: NorFlash, B: AsMut<[u8]>>(&mut self, sensor: &mut Sensor<'_, F, B>, now: Time) {
        sensor.stop_with(now, self.reader());
        self.inbox.give_up();
    }
}
