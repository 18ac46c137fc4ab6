//! An [`AsyncModem`] on `embassy-net`.

use crate::async_modem::AsyncModem;
use crate::time::Time;
use core::future::pending;
use embassy_futures::select::{Either, select};
use embassy_net::dns::DnsQueryType;
use embassy_net::tcp::{ConnectError, State, TcpSocket};
use embassy_net::{IpAddress, Stack};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::{Error, ErrorKind, ErrorType, Read, Write};

/// The time in which the broker has to close its side.
const FIN_TIMEOUT: Duration = Duration::from_secs(2);
/// The time in which the stack has to transmit an RST. It cannot while the link is down.
const RST_TIMEOUT: Duration = Duration::from_millis(500);
/// The time between two looks at a stack that has no address yet.
const CONFIG_INTERVAL: Duration = Duration::from_millis(50);

/// A modem for TCP on `embassy-net` 0.9, with DNS. It has no TLS, so use it in a network that you trust, and prefer SCRAM to PLAIN.
///
/// ```
/// use core::time::Duration;
/// use embedded_storage::nor_flash::NorFlash;
/// use kafka_sensor::{Cause, Commands, EmbassyTcp, Sensor};
///
/// async fn wake(sensor: &mut Sensor<'_, impl NorFlash>, stack: embassy_net::Stack<'_>) -> Result<(), Cause> {
///     let (mut incoming, mut outgoing, mut buffer) = ([0; 1_024], [0; 512], [0; 256]);
///     let mut tcp = EmbassyTcp::new(stack, &mut incoming, &mut outgoing);
///     let mut commands = Commands::new("commands-boiler-7", 0, &mut buffer)?;
///     if let Err(cause) = sensor.send(b"20.5") {
///         // Report it, and go on, since only delivery empties a full store.
///     }
///     while let Some(command) = commands.receive_async(sensor, &mut tcp, Duration::from_secs(60)).await? {
///         // Obey `command.value`.
///         _ = commands.confirm(sensor);
///     }
///     Ok(())
/// }
/// ```
///
/// Connecting waits until the stack has an address, for example by DHCP. A name is tried with its first IPv4 address, and with
/// its first IPv6 address if that fails or stays silent for half of the timeout. A stack without IPv4 begins with IPv6, which
/// needs the feature `proto-ipv6` of `embassy-net`.
///
/// A connection ends with FIN. It is reset if a response is still due, or if the broker does not close its side within 2
/// seconds. So a call can return up to 2.5 seconds after its timeout.
///
/// Dropping the modem sends nothing, and a broker keeps such a connection for 10 minutes. So after dropping a sensor's future,
/// call [`close`](AsyncModem::close), or keep the modem for the next call.
pub struct EmbassyTcp<'d> {
    stack: Stack<'d>,
    // The stack forgets a dropped socket before it can send FIN or RST, so one socket serves all connections.
    socket: TcpSocket<'d>,
    timeout: Duration,
    /// The milliseconds since 1970 at which `embassy-time` began to count.
    epoch: Option<i64>,
}

impl<'d> EmbassyTcp<'d> {
    /// Returns a modem with these socket buffers. It occupies one socket of the stack until it is dropped.
    ///
    /// Buffers of any size above 0 work, but each time that one fills costs a round trip. So give `outgoing` the size of the
    /// sensor's buffer, and `incoming` 1,024 bytes or more. **Keep `outgoing` within 1,240 bytes** unless the driver reports an
    /// MTU of at most 1,280, since smoltcp does not discover a path's MTU, and repeats a packet that is too long for ever.
    ///
    /// # Panics
    /// `embassy-net` panics if its `StackResources` have no free socket. DNS and DHCP take one each.
    pub fn new(stack: Stack<'d>, incoming: &'d mut [u8], outgoing: &'d mut [u8]) -> Self {
        let mut socket = TcpSocket::new(stack, incoming, outgoing);
        // The end of a request would wait a round trip for the acknowledgement of its beginning.
        socket.set_nagle_enabled(false);
        Self { stack, socket, timeout: Duration::from_secs(30), epoch: None }
    }

    /// Sets the time of day, in milliseconds since 1970. It runs on with `embassy-time`. Until this call, the sensor has no clock.
    ///
    /// A time before 2020 counts as no clock too, and so does a count of seconds by mistake.
    pub fn set_time(&mut self, unix_millis: i64) {
        self.epoch = unix_millis.checked_sub_unsigned(Instant::now().as_millis());
    }

    async fn connect_to_host(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        let stack = self.stack;
        // `wait_config_up` has room for one task. A second one, such as the program's own, would keep both spinning.
        while !stack.is_config_up() {
            Timer::after(CONFIG_INTERVAL).await;
        }
        if let Ok(address) = host.parse() {
            return self.connect_to_address(address, port).await;
        } else if host.contains(':') {
            // This is an IPv6 address that the stack cannot use, and no name.
            return Err(ErrorKind::Unsupported);
        }
        let [first, second] = match stack.config_v4() {
            Some(_) => [DnsQueryType::A, DnsQueryType::Aaaa],
            None => [DnsQueryType::Aaaa, DnsQueryType::A],
        };
        let resolve = async |family| {
            let addresses = stack.dns_query(host, family).await.unwrap_or_default();
            addresses.first().copied().ok_or(ErrorKind::AddrNotAvailable)
        };
        // A stack without a route reports nothing, so the first family cannot have all the time if there is another.
        let halfway = Timer::after(self.timeout / 2);
        let fallback = async {
            halfway.await;
            if let Ok(address) = resolve(second).await { address } else { pending().await }
        };
        let attempt = async { self.connect_to_address(resolve(first).await?, port).await };
        let address = match select(attempt, fallback).await {
            Either::First(Ok(())) => return Ok(()),
            Either::First(Err(error)) => resolve(second).await.or(Err(error))?,
            Either::Second(address) => address,
        };
        self.connect_to_address(address, port).await
    }

    async fn connect_to_address(&mut self, address: IpAddress, port: u16) -> Result<(), ErrorKind> {
        self.reset().await;
        self.socket.connect((address, port)).await.map_err(|error| match error {
            ConnectError::ConnectionReset => ErrorKind::ConnectionRefused,
            error => error.kind(),
        })
    }

    /// Resets the connection, unless it has ended or was reset before.
    async fn reset(&mut self) {
        if !matches!(self.socket.state(), State::TimeWait | State::Closed) {
            self.socket.abort();
            _ = with_timeout(RST_TIMEOUT, self.socket.flush()).await;
        }
    }
}

impl AsyncModem for EmbassyTcp<'_> {
    fn now(&mut self) -> Time {
        let millis = Instant::now().as_millis();
        let unix_millis = self.epoch.and_then(|epoch| epoch.checked_add_unsigned(millis));
        Time { millis: millis as u32, unix_millis }
    }

    async fn sleep(&mut self, millis: u32) {
        Timer::after_millis(millis.into()).await;
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout = Duration::from_millis(millis.into());
    }

    async fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        within(self.timeout, self.connect_to_host(host, port)).await
    }

    async fn close(&mut self) {
        let socket = &mut self.socket;
        // A FIN would first deliver the rest of a request that the sensor has given up. After a dropped call, the FIN has had
        // its chance: to wait for it again would stall a program that drops each future before `FIN_TIMEOUT`.
        if socket.send_queue() == 0 && socket.may_send() {
            socket.close();
            let finished = async {
                // If a late response arrives instead of the broker's FIN, the connection is reset.
                if socket.read(&mut [0]).await == Ok(0) {
                    _ = socket.flush().await;
                }
            };
            _ = with_timeout(FIN_TIMEOUT, finished).await;
        }
        self.reset().await;
    }
}

impl ErrorType for EmbassyTcp<'_> {
    type Error = ErrorKind;
}

impl Read for EmbassyTcp<'_> {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        within(self.timeout, self.socket.read(buffer)).await
    }
}

impl Write for EmbassyTcp<'_> {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        // The socket would wait for room to write nothing.
        if bytes.is_empty() { Ok(0) } else { within(self.timeout, self.socket.write(bytes)).await }
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        // The stack transmits by itself. The socket's `flush` would wait a round trip for the acknowledgement.
        Ok(())
    }
}

/// Returns the result of `call`, or [`ErrorKind::TimedOut`] after `timeout`.
async fn within<T>(
    timeout: Duration,
    call: impl Future<Output = Result<T, impl Error>>,
) -> Result<T, ErrorKind> {
    with_timeout(timeout, call).await.or(Err(ErrorKind::TimedOut))?.map_err(|error| error.kind())
}
