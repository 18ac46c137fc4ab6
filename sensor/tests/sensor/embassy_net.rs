//! `EmbassyTcp` between two stacks of embassy-net. No packet leaves the process.

use crate::rig::*;
use embassy_futures::join::join;
use embassy_futures::select::{Either, select};
use embassy_net::tcp::{State, TcpSocket};
use embassy_net::{ConfigV4, ConfigV6, Stack};
use embassy_time::Timer;
use embedded_io_async::{ErrorKind, Read as _, Write as _};
use futures_lite::future::poll_once;
use kafka_sensor::{AsyncModem, Cause, Commands, Config, EmbassyTcp};
use kafka_sim::{Cluster, Settings};
use std::cell::Cell;
use std::io::{Read as _, Write as _};
use std::time::Duration;
use test_support::embassy_link::{self, FIN, RST, SYN, Wire};

const PORT: u16 = 9092;
const CONFIG: Config<'_> = Config::new("v4.test:9092", TOPIC, b"boiler-7");

fn buffer(len: usize) -> &'static mut [u8] {
    vec![0; len].leak()
}

fn tcp(stack: Stack<'_>) -> EmbassyTcp<'_> {
    EmbassyTcp::new(stack, buffer(1_024), buffer(512))
}

fn one_broker() -> Cluster {
    cluster_with(Settings { brokers: 1, host: "v4.test".into(), ..Settings::default() })
}

async fn accept(server: Stack<'_>) -> TcpSocket<'_> {
    let mut socket = TcpSocket::new(server, buffer(2_048), buffer(2_048));
    socket.accept(PORT).await.unwrap();
    socket
}

/// Serves one connection, and counts its reads. Returns `true` if both sides have closed it in order.
async fn serve(server: Stack<'_>, cluster: &Cluster, reads: &Cell<usize>) -> bool {
    let (mut socket, mut bytes) = (accept(server).await, [0; 2_048]);
    let mut stream = cluster.connect("v4.test:9092").unwrap();
    stream.set_read_timeout(Duration::from_millis(100));
    loop {
        let Ok(len) = socket.read(&mut bytes).await else { return false };
        if len == 0 {
            socket.close();
            // This waits for the acknowledgement of the FIN.
            return socket.flush().await.is_ok() && socket.state() == State::Closed;
        }
        stream.write_all(&bytes[..len]).unwrap();
        reads.set(reads.get() + 1);
        while let Ok(len @ 1..) = stream.read(&mut bytes) {
            _ = socket.write_all(&bytes[..len]).await;
        }
    }
}

/// Connects to the server, and returns the IP versions that were tried.
async fn dial(tcp: &mut EmbassyTcp<'_>, host: &str, server: Stack<'_>, wire: &Wire) -> Vec<u8> {
    let broker = async {
        let mut socket = accept(server).await;
        assert_eq!(socket.read(&mut [0]).await, Ok(0));
        socket.close();
        socket.flush().await.unwrap();
    };
    let device = async {
        tcp.connect(host, PORT).await.expect(host);
        tcp.close().await;
    };
    join(broker, device).await;
    let attempts = wire.flags.take().into_iter().filter(|(_, flag)| *flag == SYN);
    attempts.map(|(version, _)| version).collect()
}

#[test]
fn each_wake_ends_with_fin_before_the_modem_is_dropped() {
    embassy_link::run(async |device, server, wire| {
        let (cluster, flash) = (one_broker(), chip());
        for (value, len) in [("1", 1_024), ("2", 1_024), ("3", 16)] {
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(value.as_bytes()).unwrap();
            let wake = async {
                let tcp = &mut EmbassyTcp::new(device, buffer(len), buffer(len));
                sensor.flush_async(tcp, MINUTE).await
            };
            assert_eq!(join(serve(server, &cluster, &Cell::new(0)), wake).await, (true, Ok(())));
            assert_eq!(wire.flags.take(), [(4, SYN), (4, FIN)]);
        }
        assert_eq!(log(&cluster), ["1", "2", "3"]);
    });
}

#[test]
fn commands_and_replies_share_one_connection_and_get_the_time() {
    embassy_link::run(async |device, server, wire| {
        let (cluster, flash, mut tcp) = (one_broker(), chip(), tcp(device));
        cluster.create_topic(COMMANDS, 1);
        post(&cluster, 0, &["on", "off"]);
        assert_eq!(tcp.now().unix_millis, None);
        let time = cluster.timestamp();
        tcp.set_time(time);
        let wake = async {
            let mut sensor = boot(&CONFIG, &flash);
            let mut commands = Commands::new(COMMANDS, 0, buffer(16)).unwrap();
            while let Some(command) = commands.receive_async(&mut sensor, &mut tcp, MINUTE).await? {
                sensor.send(command.value.unwrap())?;
                commands.confirm(&mut sensor)?;
            }
            Ok::<_, Cause>(())
        };
        assert_eq!(join(serve(server, &cluster, &Cell::new(0)), wake).await, (true, Ok(())));
        assert_eq!(wire.flags.take(), [(4, SYN), (4, FIN)]);
        assert_eq!(log(&cluster), ["on", "off"]);
        let times = time..=tcp.now().unix_millis.unwrap();
        assert!(
            cluster.records(TOPIC, 0, 0).iter().all(|record| times.contains(&record.timestamp))
        );
    });
}

#[test]
fn the_next_call_closes_the_connection_of_a_dropped_future() {
    embassy_link::run(async |device, server, _| {
        let mut tcp = tcp(device);
        for requests in 1.. {
            let (cluster, flash, reads) = (one_broker(), chip(), Cell::new(0));
            let mut sensor = boot(&CONFIG, &flash);
            sensor.send(b"1").unwrap();
            let wakes = async {
                let enough = async {
                    while reads.get() < requests {
                        embassy_futures::yield_now().await;
                    }
                };
                let first = select(enough, sensor.flush_async(&mut tcp, MINUTE)).await;
                sensor.flush_async(&mut tcp, MINUTE).await.unwrap();
                matches!(first, Either::Second(_))
            };
            // The broker serves one connection at a time, so the first has to end.
            let broker = async {
                loop {
                    serve(server, &cluster, &reads).await;
                }
            };
            let Either::Second(has_finished) = select(broker, wakes).await;
            assert_eq!((log(&cluster), sensor.status().uncertain), (vec!["1".into()], 0));
            if has_finished {
                assert!(requests > 3);
                break;
            }
        }
    });
}

#[test]
fn each_call_ends_at_its_timeout() {
    embassy_link::run(async |device, server, wire| {
        let mut tcp = tcp(device);
        let (_socket, result) = join(accept(server), tcp.connect("192.0.2.2", PORT)).await;
        result.unwrap();
        tcp.set_timeout(20);
        assert_eq!(tcp.read(&mut [0]).await, Err(ErrorKind::TimedOut));
        // The broker reads nothing, so the buffers of both sides fill.
        assert_eq!(tcp.write_all(&[0; 8_192]).await, Err(ErrorKind::TimedOut));
        tcp.close().await;
        assert_eq!(wire.flags.take(), [(4, SYN), (4, RST)]);

        wire.is_down.set(true);
        for host in ["192.0.2.2", "v4.test"] {
            assert_eq!(tcp.connect(host, PORT).await, Err(ErrorKind::TimedOut));
        }
        tcp.close().await;
    });
}

#[test]
fn a_broker_that_keeps_its_side_open_is_reset() {
    embassy_link::run(async |device, server, wire| {
        let mut tcp = tcp(device);
        let (_socket, result) = join(accept(server), tcp.connect("192.0.2.2", PORT)).await;
        result.unwrap();
        tcp.close().await;
        assert_eq!(wire.flags.take(), [(4, SYN), (4, FIN), (4, RST)]);
    });
}

#[test]
fn closing_a_dead_connection_ends_although_each_call_is_dropped() {
    embassy_link::run(async |device, server, wire| {
        let mut tcp = tcp(device);
        let (_socket, result) = join(accept(server), tcp.connect("192.0.2.2", PORT)).await;
        result.unwrap();
        wire.is_down.set(true);
        // The first call waits for the broker's FIN, and the second for the stack to transmit the RST.
        assert_eq!(poll_once(tcp.close()).await, None);
        assert_eq!(poll_once(tcp.close()).await, None);
        assert_eq!(poll_once(tcp.close()).await, Some(()));
        wire.is_down.set(false);
        assert_eq!(dial(&mut tcp, "v6.test", server, wire).await.last(), Some(&6));
    });
}

#[test]
fn hosts_of_either_family_are_reached() {
    embassy_link::run(async |device, server, wire| {
        let (mut tcp, longest) = (tcp(device), format!("{}v4.test", "label.".repeat(41)));
        for (host, version) in
            [("v4.v6.test", 4), ("v6.test", 6), (&longest, 4), ("192.0.2.2", 4), ("2001:db8::2", 6)]
        {
            assert_eq!(dial(&mut tcp, host, server, wire).await, [version]);
        }
        assert_eq!(tcp.connect("fe80::1%v4", PORT).await, Err(ErrorKind::Unsupported));
        assert_eq!(tcp.connect("none.test", PORT).await, Err(ErrorKind::AddrNotAvailable));
        assert_eq!(tcp.connect(&longest.repeat(2), PORT).await, Err(ErrorKind::AddrNotAvailable));
        assert_eq!(tcp.connect("v4.test", PORT).await, Err(ErrorKind::ConnectionRefused));
    });
}

#[test]
fn a_silent_address_gives_way_only_if_there_is_another() {
    embassy_link::run(async |device, server, wire| {
        let mut tcp = tcp(device);
        tcp.set_timeout(4_000);
        wire.unrouted.set(Some(4));
        assert_eq!(dial(&mut tcp, "v4.v6.test", server, wire).await, [4, 6]);

        // The SYN is repeated after 1 and 3 seconds.
        tcp.set_timeout(5_000);
        let repair = async {
            Timer::after_millis(2_600).await;
            wire.unrouted.set(None);
        };
        assert_eq!(join(dial(&mut tcp, "v4.test", server, wire), repair).await.0, [4]);
    });
}

#[test]
fn connecting_waits_until_the_stack_has_an_address() {
    embassy_link::run(async |device, server, wire| {
        let config = device.config_v4().unwrap();
        device.set_config_v4(ConfigV4::None);
        device.set_config_v6(ConfigV6::None);
        let dhcp = async {
            Timer::after_millis(100).await;
            device.set_config_v4(ConfigV4::Static(config));
        };
        assert_eq!(join(dial(&mut tcp(device), "v4.test", server, wire), dhcp).await.0, [4]);
    });
}
