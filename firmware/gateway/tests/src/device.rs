//! A device with kafka-sensor or kafka-edge, which takes readings and can lose its power.

use crate::clock::now;
use crate::cloud::{DOWN, UP};
use crate::flash::Flash;
use crate::network::{ENTRANCE, address};
use crate::site::{Site, leak};
use embassy_embedded_hal::adapter::BlockingAsync;
use embassy_futures::join::join3;
use embassy_futures::select::select;
use embassy_net::Stack;
use embassy_time::{Instant, Timer};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeSet, VecDeque};
use std::time::Duration;

pub struct Device {
    site: &'static Site,
    index: u64,
    pub key: String,
    /// The time after which it takes no reading, and keeps its power.
    end: u64,
    /// The time of its next reading.
    next: Cell<u64>,
    /// The times of the readings that it has stored, and that the cluster lacks.
    undelivered: RefCell<VecDeque<u64>>,
    /// The times of the readings that it has begun to store. After a power cut, they may arrive or not.
    uncertain: RefCell<BTreeSet<u64>>,
    booted_at: Cell<u64>,
    /// The longest time for which one of its readings has waited between a boot and a power cut.
    pub longest_wait: Cell<u64>,
    pub power_cuts: Cell<u64>,
    /// The delay of each command that it has got.
    pub commands: RefCell<Vec<u64>>,
}

impl Device {
    pub fn start(site: &'static Site, index: u64, end: u64) -> &'static Self {
        let spread = if site.setup.wake_together { 100 } else { site.setup.interval_ms };
        let device = &*leak(Self {
            site,
            index,
            key: format!("device-{index}"),
            end,
            next: Cell::new(now() + fastrand::u64(..spread)),
            undelivered: RefCell::default(),
            uncertain: RefCell::default(),
            booted_at: Cell::new(now()),
            longest_wait: Cell::new(0),
            power_cuts: Cell::new(0),
            commands: RefCell::default(),
        });
        site.spawn(device.run());
        device
    }

    /// Takes a reading that the cluster has stored, and returns its delay.
    ///
    /// # Panics
    /// Panics unless it is the device's oldest reading that the cluster has lacked.
    pub fn handle_delivery(&self, value: &[u8]) -> u64 {
        let time = time_in(value);
        if !self.uncertain.borrow_mut().remove(&time) {
            assert_eq!(Some(time), self.undelivered.borrow_mut().pop_front(), "{}", self.key);
        }
        self.note_wait(time);
        now() - time
    }

    pub fn is_complete(&self) -> bool {
        self.next.get() >= self.end && self.undelivered.borrow().is_empty()
    }

    fn note_wait(&self, reading: u64) {
        let wait = now().saturating_sub(reading.max(self.booted_at.get()));
        self.longest_wait.update(|longest| longest.max(wait));
    }

    async fn run(&self) {
        let (site, mut flash) = (self.site, Flash::new());
        let (node, mut seed) = (site.new_node(), fastrand::u64(..));
        loop {
            let stack = site.boot::<2>(node, seed);
            let program = async {
                if self.index < site.setup.sensors {
                    self.run_sensor(stack, &mut flash).await
                } else {
                    self.run_edge(stack, &mut flash).await
                }
                std::future::pending::<()>().await
            };
            select(self.power_cut(), program).await;
            site.switch_off(node).await;
            self.power_cuts.update(|count| count + 1);
            self.undelivered.borrow().front().inspect(|oldest| self.note_wait(**oldest));

            let pause_ms = fastrand::u64(..600_000 >> fastrand::u8(..12));
            Timer::at(Instant::from_millis((now() + pause_ms).min(self.end))).await;
            self.booted_at.set(now());
            while self.next.get() < now() {
                self.next.update(|time| time + site.setup.interval_ms);
            }
            // Every other device has no source of random numbers, and so uses the same ports after each boot.
            if self.index.is_multiple_of(2) {
                seed = fastrand::u64(..);
            }
        }
    }

    /// Returns when the device loses its power. Half of the cuts come just after a reading, when it has a socket open.
    async fn power_cut(&self) {
        let (uptime_ms, interval_ms) =
            (1_000 * self.site.setup.uptime_s, self.site.setup.interval_ms);
        if uptime_ms > 0 {
            let delay_ms = fastrand::u64(..2 * uptime_ms);
            let own = match fastrand::bool() {
                true => {
                    self.next.get() + delay_ms - delay_ms % interval_ms + fastrand::u64(..1_000)
                }
                false => now() + delay_ms,
            };
            // A third of the devices also share a fuse.
            let fuse = (now() + 1).next_multiple_of(4 * uptime_ms);
            let time = if self.index.is_multiple_of(3) { own.min(fuse) } else { own };
            if time < self.end {
                return Timer::at(Instant::from_millis(time)).await;
            }
        }
        std::future::pending::<()>().await
    }

    /// Waits for the next reading, and returns its time. Returns `None` after the last one.
    async fn next_reading(&self) -> Option<u64> {
        let time = Some(self.next.get()).filter(|time| *time < self.end)?;
        Timer::at(Instant::from_millis(time)).await;
        self.next.set(time + self.site.setup.interval_ms);
        Some(time)
    }

    fn bootstrap(&self) -> String {
        format!("{}:{}", address(ENTRANCE), self.site.setup.port)
    }

    async fn run_sensor(&self, stack: Stack<'_>, flash: &mut Flash) {
        use kafka_sensor::{Config, EmbassyTcp, Sensor};
        let bootstrap = self.bootstrap();
        let config = Config::new(&bootstrap, UP, self.key.as_bytes());
        let mut sensor = Sensor::open(&config, flash, Flash::RANGE).unwrap();
        let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
        let mut tcp = EmbassyTcp::new(stack, &mut incoming, &mut outgoing);
        tcp.set_time(self.site.cluster.timestamp());
        loop {
            // After a long flush, the readings that were due meanwhile go together.
            if now() < self.next.get() || self.next.get() >= self.end {
                _ = sensor.flush_async(&mut tcp, Duration::from_secs(60)).await;
            }
            let Some(time) = self.next_reading().await else { return };
            sensor.send(&value(time)).unwrap();
            self.undelivered.borrow_mut().push_back(time);
        }
    }

    async fn run_edge(&self, stack: Stack<'_>, flash: &mut Flash) {
        use kafka_edge::{EmbassyTcp, Event, FlashStore, Memory, Options, Ram, Record, Start};
        let (mut memory, bootstrap) = (Box::new(Memory::<16_384>::new()), self.bootstrap());
        let (kafka, mut runner) = kafka_edge::with_options(&mut memory, Options::new(&bootstrap));
        kafka.set_time(self.site.cluster.timestamp());
        let has_store = self.site.setup.uptime_s > 0;
        let measure = async {
            while let Some(time) = self.next_reading().await {
                let value = value(time);
                let record = Record { key: Some(self.key.as_bytes()), ..Record::new(&value) };
                self.uncertain.borrow_mut().insert(time);
                let ticket = kafka.send(UP, record).await.unwrap();
                if has_store {
                    kafka.stored(ticket).await;
                }
                self.undelivered.borrow_mut().extend(self.uncertain.borrow_mut().take(&time));
            }
        };
        let obey = async {
            if self.site.setup.has_commands {
                let mut commands = kafka.subscribe(DOWN, Start::Oldest).unwrap();
                loop {
                    if let Event::Record(command) = commands.poll(&mut [0; 256]).await {
                        self.commands.borrow_mut().push(now() - time_in(command.value));
                    }
                }
            }
        };
        let (mut incoming, mut outgoing) = ([0; 1_024], [0; 512]);
        let tcp = EmbassyTcp::new(stack, &mut incoming, &mut outgoing);
        let deliver = async {
            if has_store {
                let store = FlashStore::<_, 256>::new(BlockingAsync::new(flash), Flash::RANGE);
                runner.run(tcp, store).await
            } else {
                runner.run(tcp, Ram).await
            }
        };
        join3(measure, obey, deliver).await;
    }
}

/// Returns the value of a reading or a command.
pub fn value(time: u64) -> Vec<u8> {
    format!("{time:020}").into()
}

fn time_in(value: &[u8]) -> u64 {
    str::from_utf8(value).unwrap().parse().unwrap()
}
