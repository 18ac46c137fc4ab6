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
/// A wake reads from the confirmed offset to the end that the log has at that time. So each command comes at least once, in
/// order. Transactions come only once they are committed.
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
    /// Returns a consumer that continues at the offset in the sensor's store. A store has one offset: with a new store, or
    /// another topic or partition, reading starts at the oldest command, or [after the newest](Self::start_at_newest). The former offset is gone once the device has reached
    /// the new partition.
    ///
    /// A command takes 13 bytes of `buffer` besides its key and its value, and at most 65,535 bytes are used. A batch is
    /// downloaded again each time that its commands fill the buffer, so leave room for those that are sent together.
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

    /// Lets a store without an offset for this partition start after the newest command, and not at the oldest. Call it before
    /// the first wake.
    ///
    /// A new or erased device then gets only the commands that are sent after its first wake has saved the end of the partition.
    /// A saved offset still counts, and a recreated topic or a truncated log is still read from its start.
    #[doc(alias("auto.offset.reset", "latest"))]
    pub const fn start_at_newest(&mut self) {
        self.inbox.starts_at_end = true;
    }

    /// Sets the size above which a batch is skipped without its download. It defaults to 64 KiB.
    ///
    /// The commands of a batch come only once all of it has arrived, so it has to cross the link within one timeout.
    pub const fn set_max_batch_bytes(&mut self, bytes: u32) {
        self.inbox.max_batch_bytes = bytes;
    }

    /// Delivers the waiting records like [`Sensor::flush`], and returns the next command.
    ///
    /// Call it until it returns `None` or fails. That ends the wake: the connection is closed, and the power may go. The next
    /// call begins a new wake, in which the commands that were not confirmed come again.
    ///
    /// The connection stays open while the program handles a command, so a reply by [`Sensor::send`] needs no new one.
    /// To close it before the end of the commands, call `flush`. That does not end the wake: the next call goes on with the
    /// next command. To get the unconfirmed ones again, create new `Commands`.
    ///
    /// # Errors
    /// The reason why records still wait after `timeout`, or else why the commands are not read to their end. Readings
    /// and commands each have their own backoff, so a fault of one does not stop the other. After a refusal that needs a person,
    /// the call ends as `flush` does, once the other has finished.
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
        sensor.outbox.confirm_store().inspect_err(|cause| self.inbox.attempts.cause = *cause)?;
        self.wake(sensor);
        Ok(())
    }

    /// Takes the `result` of a loop, and returns the next command or else ends the wake.
    pub(crate) fn end_call<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
        result: Result<(), Cause>,
    ) -> Result<Option<Command<'_>>, Cause> {
        if result.is_ok() && self.inbox.has_command() {
            return Ok(self.take(sensor));
        }
        self.inbox.give_up();
        // Records can be pending for a whole wake only because the commands have taken it.
        match (result, self.cause()) {
            (Ok(()) | Err(Cause::Pending), Some(cause)) => Err(cause),
            (result, _) => result.map(|()| None),
        }
    }

    /// Begins a wake, unless one has begun. The store has to be confirmed, or its offset may be missing.
    fn wake<F: NorFlash, B: AsMut<[u8]>>(&mut self, sensor: &mut Sensor<'_, F, B>) {
        if self.inbox.is_asleep {
            sensor.forget_commands();
            sensor.readings.end_backoff();
            self.inbox.wake(sensor.outbox.config, &sensor.outbox.store.tail);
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
    /// [`Cause::Flash`] if the commands may come again after a restart. The wake goes on, so keep calling `receive`.
    pub fn confirm<F: NorFlash, B: AsMut<[u8]>>(
        &mut self,
        sensor: &mut Sensor<'_, F, B>,
    ) -> Result<(), Cause> {
        self.inbox.confirm();
        sensor.save(self.reader())?;
        // With one ring of the state, a power cut can bring an older offset back.
        if sensor.outbox.store.has_stuck_ring() { Err(Cause::Flash) } else { Ok(()) }
    }

    /// Returns the reason why the current or the last wake has not read the commands to their end, or `None` if it has.
    pub fn cause(&self) -> Option<Cause> {
        (self.inbox.is_behind() || self.inbox.has_command()).then_some(self.inbox.attempts.cause)
    }

    /// Takes the place of [`Sensor::poll`] in a program with commands. After [`Action::Done`], the next call begins a new wake.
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
        self.wake(sensor);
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

    /// Takes the place of [`Sensor::stop`] in a program with commands, and ends the wake.
    pub fn stop<F: NorFlash, B: AsMut<[u8]>>(&mut self, sensor: &mut Sensor<'_, F, B>, now: Time) {
        sensor.stop_with(now, self.reader());
        self.inbox.give_up();
    }
}
