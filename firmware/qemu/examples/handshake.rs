//! Measures a TLS handshake. See handshakes.sh.
//!
//! Arguments: PORT ALGORITHMS. It reads `root.der`, `device.der` and `device.key.der` in QEMU's directory.
#![no_std]
#![no_main]

use core::ffi::CStr;
use core::future::poll_fn;
use core::pin::pin;
use embassy_executor::Spawner;
use embassy_time::{Duration, Instant};
use kafka_edge::tls::{self, P256, P384, PrivateKey, RSA, Settings};
use kafka_edge::{Connect, EmbassyTcp, Tls};
use semihosting::experimental::{env::args, time::SystemTime};
use semihosting::{fs::File, io::Read, println, process};
use static_cell::ConstStaticCell;

#[embassy_executor::main]
async fn main(spawner: Spawner) {
    static BUFFERS: ConstStaticCell<[[u8; tls::MAX_RECORD_LEN]; 2]> =
        ConstStaticCell::new([[0; _]; _]);
    static SMALL_BUFFERS: ConstStaticCell<[[u8; 2048]; 5]> = ConstStaticCell::new([[0; _]; _]);
    let [tls_in, tls_out] = BUFFERS.take();
    let [tcp_in, tcp_out, root, certificate, key] = SMALL_BUFFERS.take();

    let arguments = args::<64>().unwrap();
    let port = (&arguments).next().unwrap().unwrap().parse().unwrap();
    let algorithms: &[_] = match (&arguments).next().unwrap().unwrap() {
        "P256" => &[P256],
        "P256+RSA" => &[P256, RSA],
        "P256+P384+RSA" => &[P256, P384, RSA],
        other => panic!("unknown algorithms: {other}"),
    };
    let roots = [read(c"root.der", root)];
    let mut key = PrivateKey::from_der(read(c"device.key.der", key)).unwrap();
    let settings = Settings::new(&roots, algorithms).unwrap();
    let settings = settings.client_certificate(read(c"device.der", certificate), &mut key).unwrap();

    let (network, random) = qemu_board::start(spawner);
    let tcp = EmbassyTcp::new(network, tcp_in, tcp_out);
    let mut tls = Tls::with_settings(tcp, settings, random, tls_in, tls_out);
    let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap();
    tls.set_unix_time(now.as_millis() as i64);
    network.wait_config_up().await;

    // Only the time within `poll` counts, not that spent waiting for the broker.
    let mut busy = Duration::MIN;
    let mut connect = pin!(tls.connect("127.0.0.1", port));
    let connection = poll_fn(|context| {
        let start = Instant::now();
        let result = connect.as_mut().poll(context);
        busy += start.elapsed();
        result
    });
    connection.await.unwrap();
    // With `-icount shift=0`, an instruction takes a nanosecond.
    println!("{} {}", qemu_board::stack::high_water_mark(), busy.as_millis());
    process::exit(0)
}

fn read<'b>(name: &CStr, buffer: &'b mut [u8]) -> &'b [u8] {
    let mut file = File::open(name).unwrap();
    let bytes = &mut buffer[..file.metadata().unwrap().len() as usize];
    file.read_exact(bytes).unwrap();
    bytes
}
