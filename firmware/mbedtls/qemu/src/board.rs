//! The parts to replace for another board: the network, random numbers, the time, the settings and the console.

use crate::heap;
use alloc::{string::String, vec};
use core::{ffi::CStr, fmt::Display, ops::Range};
use embassy_executor::Spawner;
use embassy_net::{Config, Stack, StackResources};
use rand_chacha::ChaCha20Rng;
use rand_chacha::rand_core::{Rng, SeedableRng};
use semihosting::experimental::{env::args, time::SystemTime};
use semihosting::{fs::File, io::Read, println, process};
use static_cell::{ConstStaticCell, StaticCell};

/// Starts the hardware. Returns a network stack with DHCP, and a cryptographic random number generator.
pub fn start(spawner: Spawner) -> (Stack<'static>, &'static mut ChaCha20Rng) {
    static RANDOM: StaticCell<ChaCha20Rng> = StaticCell::new();
    // DHCP, DNS and Kafka take a socket each.
    static SOCKETS: ConstStaticCell<StackResources<3>> =
        ConstStaticCell::new(StackResources::new());

    let ethernet = qemu_board::start_hardware();
    let mut seed = [0; 32];
    qemu_board::fill_random(&mut seed);
    let random = RANDOM.init(ChaCha20Rng::from_seed(seed));
    let dhcp = Config::dhcpv4(Default::default());
    let (stack, runner) = embassy_net::new(ethernet, dhcp, SOCKETS.take(), random.next_u64());
    spawner.spawn(qemu_board::run_network(runner).unwrap());
    (stack, random)
}

/// Returns the bootstrap list and the numbers of the readings, from the arguments `BROKERS FIRST END`.
pub fn arguments() -> (String, Range<u32>) {
    let arguments = args::<128>().unwrap();
    let next = || (&arguments).next().expect("BROKERS FIRST END").unwrap();
    (next().into(), next().parse().unwrap()..next().parse().unwrap())
}

/// Returns the text of a file in QEMU's directory.
pub fn file(name: &CStr) -> String {
    let mut file = File::open(name).unwrap();
    let mut bytes = vec![0; file.metadata().unwrap().len() as usize];
    file.read_exact(&mut bytes).unwrap();
    String::from_utf8(bytes).unwrap()
}

/// Returns the time in milliseconds since 1970. A board gets it by SNTP, or from its modem.
pub fn unix_ms() -> i64 {
    SystemTime::now().duration_since(SystemTime::UNIX_EPOCH).unwrap().as_millis() as i64
}

/// Prints the bytes of heap in use, and the high-water marks of the heap and the stack.
pub fn print_memory() {
    println!(
        "{} {} {}",
        heap::used(),
        heap::high_water_mark(),
        qemu_board::stack::high_water_mark()
    );
}

/// Prints `problem`, and ends QEMU with an error.
pub fn fail(problem: impl Display) -> ! {
    println!("{problem}");
    process::exit(1)
}

/// Ends QEMU.
pub fn power_off() -> ! {
    process::exit(0)
}
