//! Stand-ins for the parts of embassy and defmt that the example `device` uses, in the time of kafka-sim. `./check.sh tutorial` runs
//! it with the real ones.

use crate::simulated::World;
use std::cell::{Cell, RefCell};
use std::time::Duration;

/// A host that never responds.
pub(crate) const SILENT: &str = "silent";

/// The surroundings of a device.
pub(crate) struct Site {
    pub(crate) world: World,
    pub(crate) log: RefCell<Vec<String>>,
    /// The time of each attempt to connect.
    pub(crate) attempts: RefCell<Vec<Duration>>,
    pub(crate) is_connected: Cell<bool>,
}

thread_local!(static SITE: Cell<Option<&'static Site>> = const { Cell::new(None) });

impl Site {
    /// Creates a site, which is that of this thread from now on.
    pub(crate) fn enter(world: World) -> &'static Self {
        let (log, attempts) = Default::default();
        SITE.set(Some(Box::leak(Box::new(Self {
            world,
            log,
            attempts,
            is_connected: false.into(),
        }))));
        Self::current()
    }

    pub(crate) fn current() -> &'static Self {
        SITE.get().unwrap()
    }
}

pub(crate) mod defmt {
    pub(crate) use std::fmt::Debug as Format;

    macro_rules! log {
        ($($argument:tt)*) => { crate::embassy::Site::current().log.borrow_mut().push(format!($($argument)*)) };
    }
    pub(crate) use log as warn;
}

pub(crate) mod embassy_time {
    use embassy_futures::select::{Either, select};
    pub(crate) use std::time::Duration;

    pub(crate) struct Timer;

    impl Timer {
        pub(crate) async fn after(time: Duration) {
            Self::after_millis(time.as_millis() as u64).await;
        }

        pub(crate) async fn after_secs(seconds: u64) {
            Self::after_millis(seconds * 1_000).await;
        }

        pub(crate) async fn after_millis(time_ms: u64) {
            super::Site::current().world.sleep(time_ms).await;
        }
    }

    pub(crate) async fn with_timeout<F: Future>(
        time: Duration,
        future: F,
    ) -> Result<F::Output, &'static str> {
        match select(future, Timer::after(time)).await {
            Either::First(output) => Ok(output),
            Either::Second(()) => Err("TimeoutError"),
        }
    }
}

pub(crate) mod embassy_net {
    pub(crate) struct Stack<'d>(pub(crate) &'d super::Site);

    impl Stack<'_> {
        pub(crate) async fn dns_query<'h>(
            &self,
            host: &'h str,
            _: dns::DnsQueryType,
        ) -> Result<[&'h str; 1], ()> {
            self.0.world.sleep(2).await;
            Ok([host])
        }
    }

    pub(crate) mod dns {
        pub(crate) enum DnsQueryType {
            A,
        }
    }

    pub(crate) mod tcp {
        use crate::embassy::{SILENT, Site};
        use crate::simulated::Socket;
        use embedded_io_async::{ErrorType, Read, Write};
        use std::io;

        pub(crate) struct TcpSocket<'d> {
            site: &'d Site,
            socket: Option<Socket<'d>>,
        }

        impl<'d> TcpSocket<'d> {
            pub(crate) fn new(site: &'d Site) -> Self {
                Self { site, socket: None }
            }

            pub(crate) fn set_nagle_enabled(&mut self, _: bool) {}

            pub(crate) fn abort(&mut self) {
                self.socket = None;
                self.site.is_connected.set(false);
            }

            pub(crate) async fn connect(&mut self, (host, port): (&str, u16)) -> io::Result<()> {
                assert!(self.socket.is_none(), "embassy-net refuses an open socket");
                self.site.attempts.borrow_mut().push(self.site.world.cluster.now());
                if host == SILENT {
                    return std::future::pending().await;
                }
                self.socket = Some(self.site.world.connect(&format!("{host}:{port}"))?);
                self.site.is_connected.set(true);
                Ok(())
            }
        }

        impl ErrorType for TcpSocket<'_> {
            type Error = io::Error;
        }

        impl Read for TcpSocket<'_> {
            async fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
                self.socket.as_mut().unwrap().read(buffer).await
            }
        }

        impl Write for TcpSocket<'_> {
            async fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
                self.socket.as_mut().unwrap().write(bytes).await
            }

            async fn flush(&mut self) -> io::Result<()> {
                Ok(())
            }
        }
    }
}
