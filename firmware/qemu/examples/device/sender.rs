//! Stores a device's readings in Kafka, each once and in order, over one connection that stays open.
//!
//! This file needs only embassy, defmt and kafka-codec, so it fits any board. docs/codec.md explains it.

use defmt::{Format, warn};
use embassy_net::{Stack, dns::DnsQueryType, tcp::TcpSocket};
use embassy_sync::{blocking_mutex::raw::CriticalSectionRawMutex, channel::Channel};
use embassy_time::{Duration, Timer, with_timeout};
use embedded_io_async::{Read, Write};
use kafka_codec::AsyncConnection;
use kafka_codec::record::{PartitionWriter, Record};
use kafka_codec::session::{Leader, io::Timed, sasl::Plain};

const TOPIC: &str = "readings";
/// The key of all records, and the client id.
const DEVICE: &str = "boiler-7";
/// The longest wait for a broker, which can take 10 s to acknowledge a batch.
const TIMEOUT: Duration = Duration::from_secs(30);
/// The time without readings after which the device hangs up. If a NAT forgets the connection earlier, a reading waits for `TIMEOUT`.
const IDLE: Duration = Duration::from_secs(120);

/// The readings that wait for `send`, also during an outage. Each has its time in milliseconds since 1970, and its value.
pub type Readings = Channel<CriticalSectionRawMutex, (i64, heapless::Vec<u8, 32>), 100>;

/// Stores the readings, and never ends. Run it as a task.
pub async fn send(mut link: Link<'_>, readings: &Readings) -> ! {
    let (mut buffer, mut failures) = ([0; 1_024], 0);
    let writer = &mut PartitionWriter::for_key(TOPIC, DEVICE.as_bytes(), &mut buffer);
    loop {
        fill(writer, readings).await;
        failures += 1; // This attempt counts as failed until a batch gets through.
        let _: Result<(), Logged> = async {
            let leader = link.connect(None).await?.find_leader_for(writer).await?;
            let mut kafka = link.connect(Some(&leader)).await?;
            while with_timeout(IDLE, fill(writer, readings)).await.is_ok() {
                match kafka.deliver(writer).await {
                    Ok(_) => failures = 0,
                    Err(error) if error.throttle_time_ms() > 0 => {
                        Timer::after_millis(error.throttle_time_ms().into()).await;
                    }
                    Err(error) if error.refuses_records() => {
                        warn!("dropping a batch after {:?}", error);
                        writer.clear();
                        failures = 0;
                    }
                    Err(error) => return Err(error.into()),
                }
            }
            Ok(())
        }
        .await;
        link.hang_up().await;
        if failures > 0 {
            link.back_off(failures).await;
        }
    }
}

/// Waits until the writer has a record, and adds all further readings that it takes. Cancelling this loses none.
async fn fill(writer: &mut PartitionWriter<'_>, readings: &Readings) {
    loop {
        if writer.is_empty() {
            readings.ready_to_receive().await;
        }
        let Ok((timestamp, value)) = readings.try_peek() else { return };
        let (key, value) = (Some(DEVICE.as_bytes()), Some(&value[..]));
        match writer.push(Record { timestamp, key, value, ..Record::default() }) {
            Ok(()) => {}
            // The batch is full or has been sent, so the reading stays in the channel.
            Err(_) if !writer.is_empty() => return,
            // Not even an empty batch takes it, for example because the clock was not set.
            Err(error) => warn!("dropping a reading after {:?}", error),
        }
        _ = readings.try_receive();
    }
}

/// The way to the brokers, with the memory for one connection.
pub struct Link<'d> {
    pub stack: Stack<'d>,
    pub socket: TcpSocket<'d>,
    /// The hosts and ports of one or more brokers.
    pub bootstrap: &'d mut [(&'d str, u16)],
    /// The username and the password, if the brokers need them. Without TLS, anyone on the way can read them.
    pub login: Option<(&'d str, &'d str)>,
    pub incoming: [u8; 512],
    pub outgoing: [u8; 512],
}

impl Link<'_> {
    /// Ends the last connection, and opens one to `leader`, or else to the first bootstrap broker.
    async fn connect(
        &mut self,
        leader: Option<&Leader>,
    ) -> Result<AsyncConnection<'_, impl Read<Error: Format> + Write>, Logged> {
        self.hang_up().await;
        let (host, port) = leader.map_or(self.bootstrap[0], |leader| (&leader.host, leader.port));
        let addresses =
            with_timeout(TIMEOUT, self.stack.dns_query(host, DnsQueryType::A)).await??;
        let address = *addresses.first().ok_or("a host without an address")?;
        // A batch above the outgoing buffer takes two writes, and Nagle's algorithm would delay the second.
        self.socket.set_nagle_enabled(false);
        with_timeout(TIMEOUT, self.socket.connect((address, port))).await??;

        let socket = Timed(&mut self.socket, || Timer::after(TIMEOUT));
        let mut kafka =
            AsyncConnection::new(socket, DEVICE, &mut self.incoming, &mut self.outgoing);
        if let Some((username, password)) = self.login {
            kafka.login(&mut Plain { username, password }).await?;
        }
        Ok(kafka)
    }

    /// Ends the connection. A socket that is only dropped tells the broker nothing, which then keeps it for 10 minutes.
    async fn hang_up(&mut self) {
        self.socket.abort();
        _ = with_timeout(Duration::from_secs(1), self.socket.flush()).await;
    }

    /// Waits for 1 s after the first failure and for up to 32 s after later ones, and turns to the next bootstrap broker.
    async fn back_off(&mut self, failures: u32) {
        Timer::after_secs(1 << (failures - 1).min(5)).await;
        self.bootstrap.rotate_left(1);
    }
}

/// An error that `?` has logged.
struct Logged;

impl<E: Format> From<E> for Logged {
    fn from(error: E) -> Self {
        warn!("connecting again after {:?}", error);
        Self
    }
}
