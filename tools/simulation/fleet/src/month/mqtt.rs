//! The month of a device with minimq, an MQTT 5 client, and a password.
//!
//! minimq has no store. Here its session and the waiting readings survive each power cut, as if they were in a flawless one.
//! The device sends no DISCONNECT, which it does not need without a will.

use crate::admin::connect;
use crate::device::radio::Radio;
use crate::month::tally::Outcome;
use crate::month::{Device, Hour};
use crate::sensor::{PASSWORD, USER};
use embassy_futures::block_on;
use minimq::{
    Buffers, ConfigBuilder, ConnectEvent, Connection, Error, PubError, Publication, QoS, Session,
    SubscriptionOptions, TopicFilter,
};
use std::collections::VecDeque;
use std::io::{self, Read, Write};
use std::net::TcpStream;

/// The message that follows the last reading, so that the consumer knows when it has read all.
const END: &str = "end";

type Result<T> = std::result::Result<T, Error<io::Error>>;
/// A connection without TLS, whose traffic is not counted.
type Backend = Connection<'static, 'static, Transport<TcpStream>>;

pub(super) struct MqttDevice {
    port: u16,
    /// The topic of the readings. It ends with the device's key, since MQTT has no other place for one.
    topic: String,
    command_topic: Option<String>,
    qos: QoS,
    session: Session<'static>,
    /// The readings that the session has not taken yet.
    waiting: VecDeque<String>,
    commands: Vec<String>,
    consumer: Backend,
    commander: Backend,
}

impl MqttDevice {
    /// `ports` are those of mosquitto for the backend, and for the device with TLS.
    pub(super) fn new(ports: [u16; 2], id: usize, qos: QoS, has_commands: bool) -> Self {
        let key = format!("s{id:07}");
        let topic = format!("readings/{key}");
        let mut consumer = connect_backend(ports[0], &format!("consumer-{id}"));
        block_on(subscribe(&mut consumer, &topic)).expect("the consumer subscribes");
        block_on(settle(&mut consumer, &mut Vec::new())).expect("mosquitto takes the subscription");
        let config = config(&key).auth(USER, PASSWORD.as_bytes()).expect("is the only login");
        Self {
            port: ports[1],
            topic,
            command_topic: has_commands.then(|| format!("commands/{key}")),
            qos,
            session: Session::new(config.session_expiry_interval(u32::MAX)),
            waiting: VecDeque::new(),
            commands: Vec::new(),
            consumer,
            commander: connect_backend(ports[0], &format!("commander-{id}")),
        }
    }

    async fn deliver(&mut self, radio: &Radio) -> Result<()> {
        let tls = radio.open("localhost", self.port).map_err(Error::Transport)?;
        let mut connection = self.session.connect(Transport::new(tls)).await?;
        if let Some(topic) = &self.command_topic
            && connection.connect_event() == ConnectEvent::Connected
        {
            subscribe(&mut connection, topic).await?;
        }
        // The session keeps a reading before it writes it, and resends it after a cut.
        while let Some(reading) = self.waiting.pop_front() {
            publish(&mut connection, &self.topic, &reading, self.qos).await?;
        }
        // mosquitto sends the queued commands right after CONNACK, so they arrive before the reading's acknowledgement.
        settle(&mut connection, &mut self.commands).await
    }

    async fn consume(&mut self) -> Result<Vec<String>> {
        publish(&mut self.consumer, &self.topic, END, QoS::AtLeastOnce).await?;
        let mut readings = Vec::new();
        loop {
            match String::from_utf8_lossy(self.consumer.recv().await?.payload()) {
                value if value == END => return Ok(readings),
                value => readings.push(value.into()),
            }
        }
    }
}

impl Device for MqttDevice {
    fn wake(&mut self, _: Hour, reading: String, radio: &Radio) {
        self.waiting.push_back(reading);
        let result = block_on(self.deliver(radio));
        assert!(radio.is_off() || result.is_ok(), "{}: {result:?}", self.topic);
    }

    fn send_command(&mut self, value: &str) {
        let topic = self.command_topic.as_ref().expect("the device has subscribed");
        let commander = &mut self.commander;
        block_on(publish(commander, topic, value, QoS::AtLeastOnce)).expect("is written");
        block_on(settle(commander, &mut Vec::new())).expect("mosquitto takes the command");
    }

    fn finish(mut self) -> Outcome {
        let readings = block_on(self.consume()).expect("the consumer reads");
        Outcome { readings, commands: self.commands, ..Outcome::default() }
    }
}

fn connect_backend(port: u16, client_id: &str) -> Backend {
    let stream = connect(&format!("127.0.0.1:{port}")).expect("mosquitto runs");
    // Nothing polls the connection between its uses, so it could not send pings.
    let session = Box::leak(Session::new(config(client_id).keepalive_interval(0)).into());
    block_on(Session::connect(session, Transport::new(stream))).expect("mosquitto accepts it")
}

fn config(client_id: &str) -> ConfigBuilder<'static> {
    let buffers = Buffers::new(vec![0; 256].leak(), vec![0; 1_024].leak());
    ConfigBuilder::new(buffers).client_id(client_id).expect("is short")
}

async fn subscribe<T: Read + Write>(
    connection: &mut Connection<'_, '_, Transport<T>>,
    topic: &str,
) -> Result<()> {
    let options = SubscriptionOptions::default().maximum_qos(QoS::AtLeastOnce);
    connection.subscribe(&[TopicFilter::new(topic).options(options)], &[]).await.map(drop)
}

async fn publish<T: Read + Write>(
    connection: &mut Connection<'_, '_, Transport<T>>,
    topic: &str,
    value: &str,
    qos: QoS,
) -> Result<()> {
    match connection.publish(Publication::text(topic, value).qos(qos)).await {
        Ok(_) => Ok(()),
        Err(PubError::Session(error)) => Err(error),
        Err(error) => panic!("{value}: {error:?}"),
    }
}

/// Waits until the broker has acknowledged all that is in flight. Adds the messages that arrive meanwhile to `received`.
async fn settle<T: Read + Write>(
    connection: &mut Connection<'_, '_, Transport<T>>,
    received: &mut Vec<String>,
) -> Result<()> {
    while !connection.session().is_publish_quiescent() {
        let message = connection.poll().await?;
        received.extend(message.map(|message| String::from_utf8_lossy(message.payload()).into()));
    }
    Ok(())
}

/// A blocking stream for minimq. As in the modem of kafka-sensor, all that was written leaves at the next read, in one TLS record.
struct Transport<T> {
    stream: T,
    unsent: Vec<u8>,
}

impl<T> Transport<T> {
    fn new(stream: T) -> Self {
        Self { stream, unsent: Vec::new() }
    }
}

impl<T> embedded_io_async::ErrorType for Transport<T> {
    type Error = io::Error;
}

impl<T: Read + Write> embedded_io_async::Read for Transport<T> {
    async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.stream.write_all(&std::mem::take(&mut self.unsent))?;
        self.stream.read(buffer)
    }
}

impl<T: Write> embedded_io_async::Write for Transport<T> {
    async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.unsent.extend(bytes);
        Ok(bytes.len())
    }

    async fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}
