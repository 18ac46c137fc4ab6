//! The set-up of the board, which is QEMU's Cortex-M4: its network, random numbers and log.

use crate::door::{Door, Guarded};
use crate::{CONNECTIONS, settings};
use core::cell::RefCell;
use core::panic::PanicInfo;
use core::sync::atomic::{AtomicBool, Ordering};
use defmt_semihosting as _;
use embassy_executor::Spawner;
use embassy_net::{Config, Runner, Stack, StackResources};
use embassy_time::Timer;
use firmware_basics::{Random, RngCore};
use static_cell::ConstStaticCell;

pub struct Board {
    pub network: Stack<'static>,
    #[cfg_attr(not(any(tls, sasl)), expect(dead_code))]
    random: RefCell<Random>,
}

impl Board {
    /// Starts the hardware, and a network stack that gets its address by DHCP.
    // Out of line for the sake of the stack, like `settings::brokers`.
    #[inline(never)]
    pub fn start(spawner: Spawner, door: &'static Door<CONNECTIONS>) -> Self {
        // A connection takes two sockets, and DHCP, DNS and SNTP take one each.
        static SOCKETS: ConstStaticCell<StackResources<{ 2 * CONNECTIONS + 3 }>> =
            ConstStaticCell::new(StackResources::new());
        let driver = door.guard(qemu::start_hardware());
        let mut random = firmware_basics::random(qemu::fill_random);
        let dhcp = Config::dhcpv4(Default::default());
        let (network, runner) = embassy_net::new(driver, dhcp, SOCKETS.take(), random.next_u64());
        spawner.spawn(run_network(runner).unwrap());
        spawner.spawn(report(network).unwrap());
        #[cfg(tls)]
        spawner.spawn(crate::uplink::keep_time(network).unwrap());
        Self { network, random: RefCell::new(random) }
    }

    /// Returns bytes for a nonce or a key.
    #[cfg(any(tls, sasl))]
    pub fn random<const N: usize>(&self) -> [u8; N] {
        let mut bytes = [0; N];
        self.random.borrow_mut().fill_bytes(&mut bytes);
        bytes
    }
}

#[embassy_executor::task]
async fn run_network(mut runner: Runner<'static, Guarded<'static, qemu::Ethernet, CONNECTIONS>>) {
    runner.run().await
}

/// Logs when the network is up, and then each new high-water mark of the stack.
#[embassy_executor::task]
async fn report(network: Stack<'static>) {
    network.wait_config_up().await;
    defmt::info!("clients can connect to {}:{}", settings::HOST, settings::FIRST_PORT);
    let mut logged = 0;
    loop {
        let used = qemu::stack::high_water_mark();
        if used > logged {
            defmt::info!("stack: {} bytes", used);
            logged = used;
        }
        Timer::after_secs(1).await;
    }
}

/// Restarts after a panic, since nobody is at the site.
#[panic_handler]
fn restart(panic: &PanicInfo<'_>) -> ! {
    // The log panics too if it was in use.
    static IS_FIRST: AtomicBool = AtomicBool::new(true);
    if IS_FIRST.swap(false, Ordering::Relaxed) {
        if cfg!(feature = "panic-messages") {
            defmt::error!("{}", defmt::Display2Format(panic));
        }
        defmt::error!("restarting after a panic");
    }
    cortex_m::peripheral::SCB::sys_reset()
}
