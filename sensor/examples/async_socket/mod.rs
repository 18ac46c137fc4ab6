//! An asynchronous socket of a host, which stands in for a device's modem.

use async_io::Timer;
use async_net::TcpStream;
use embedded_io_async::{ErrorKind, ErrorType, Read, Write};
use futures_lite::{AsyncReadExt, AsyncWriteExt, FutureExt};
use kafka_sensor::{AsyncModem, Time};
use std::io;
use std::time::Duration;

#[derive(Default)]
pub(crate) struct AsyncSocket {
    stream: Option<TcpStream>,
    timeout: Duration,
}

impl AsyncModem for AsyncSocket {
    fn now(&mut self) -> Time {
        crate::support::now()
    }

    async fn sleep(&mut self, millis: u32) {
        Timer::after(Duration::from_millis(millis.into())).await;
    }

    fn set_timeout(&mut self, millis: u32) {
        self.timeout = Duration::from_millis(millis.into());
    }

    async fn connect(&mut self, host: &str, port: u16) -> Result<(), ErrorKind> {
        self.stream = Some(within(self.timeout, TcpStream::connect((host, port))).await?);
        Ok(())
    }

    async fn close(&mut self) {
        self.stream = None;
    }
}

impl ErrorType for AsyncSocket {
    type Error = ErrorKind;
}

impl Read for AsyncSocket {
    async fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        within(self.timeout, self.stream.as_mut().ok_or(ErrorKind::NotConnected)?.read(buffer))
            .await
    }
}

impl Write for AsyncSocket {
    async fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        within(self.timeout, self.stream.as_mut().ok_or(ErrorKind::NotConnected)?.write(bytes))
            .await
    }

    async fn flush(&mut self) -> Result<(), ErrorKind> {
        Ok(())
    }
}

/// Returns the result of `call`, or `TimedOut` after `timeout`.
async fn within<T>(
    timeout: Duration,
    call: impl Future<Output = io::Result<T>>,
) -> Result<T, ErrorKind> {
    let timeout = async {
        Timer::after(timeout).await;
        Err(ErrorKind::TimedOut)
    };
    async { call.await.or(Err(ErrorKind::Other)) }.or(timeout).await
}
