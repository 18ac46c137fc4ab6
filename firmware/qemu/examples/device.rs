//! A device that stays connected, as the codec's tutorial explains it. device/sender.rs has all that concerns Kafka, and this file
//! sets up the board. tutorial.sh runs it.
//!
//! Its argument is the port of a broker on the host. It takes a reading every 20 ms, as long as its channel has room.
#![no_std]
#![no_main]

#[path = "device/sender.rs"]
mod sender;

use defmt_semihosting as _;
use embassy_executor::Spawner;
use embassy_net::{Config, StackResources, tcp::TcpSocket};
use embassy_time::Timer;
use semihosting::experimental::{env::args, time::SystemTime};
use sender::{Link, Readings, send};
use static_cell::ConstStaticCell;

// A larger buffer lets smoltcp send packets that a path with an MTU of 1,280 drops, and repeat them for ever.
const TCP_OUT: usize = 1_240;
const TCP_IN: usize = 2_048;

static READINGS: Readings = Readings::new();

#[embassy_executor::task]
async fn measure() {
    for number in 0..u32::MAX {
        // This is the host's clock. A real board gets the time from SNTP, or from its modem.
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
        let value = heapless::format!(32; "{number}").unwrap().into_bytes();
        READINGS.send((now.as_millis() as i64, value)).await;
        defmt::info!("measured {}", number);
        Timer::after_millis(20).await;
    }
}

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    // TCP, DHCP and DNS take a socket each.
    static RESOURCES: ConstStaticCell<StackResources<3>> =
        ConstStaticCell::new(StackResources::new());
    let (ethernet, mut seed) = (qemu_board::start_hardware(), [0; 8]);
    qemu_board::fill_random(&mut seed);
    let dhcp = Config::dhcpv4(Default::default());
    let (stack, runner) =
        embassy_net::new(ethernet, dhcp, RESOURCES.take(), u64::from_le_bytes(seed));
    spawner.spawn(qemu_board::run_network(runner).unwrap());
    spawner.spawn(measure().unwrap());
    stack.wait_config_up().await;

    let (mut received, mut sent) = ([0; TCP_IN], [0; TCP_OUT]);
    let port = (&args::<16>().unwrap()).next().unwrap().unwrap().parse().unwrap();
    let link = Link {
        stack,
        socket: TcpSocket::new(stack, &mut received, &mut sent),
        bootstrap: &mut [("127.0.0.1", port)],
        login: None,
        incoming: [0; 512],
        outgoing: [0; 512],
    };
    send(link, &READINGS).await
}
