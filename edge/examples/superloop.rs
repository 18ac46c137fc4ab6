//! A sensor without an executor: an interrupt takes readings, and a loop sends them over a modem.

mod board;

use board::Modem;
use core::cell::RefCell;
use critical_section::Mutex;
use heapless::Deque;
use kafka_edge::{Line, Memory, Options, Record};
use static_cell::ConstStaticCell;

static MEMORY: ConstStaticCell<Memory<4096>> = ConstStaticCell::new(Memory::new());
/// The readings on their way from the interrupt to the loop.
static READINGS: Mutex<RefCell<Deque<u32, 8>>> = Mutex::new(RefCell::new(Deque::new()));

fn on_timer_interrupt() {
    let reading = board::now().as_secs() as u32;
    let _ = critical_section::with(|cs| READINGS.borrow_ref_mut(cs).push_back(reading));
}

fn next_reading() -> Option<u32> {
    critical_section::with(|cs| READINGS.borrow_ref_mut(cs).pop_front())
}

fn main() {
    board::start_timer(on_timer_interrupt);
    let options = Options::new("localhost:9092");
    let (kafka, runner) = kafka_edge::with_options(MEMORY.take(), options);
    let (mut steps, mut modem, mut outgoing) = (runner.into_steps(), Modem::default(), [0; 256]);
    loop {
        while let Some(reading) = next_reading() {
            // The reading is left out if the memory is full, after minutes without a network.
            let _ = kafka.try_send("readings", Record::new(&reading.to_be_bytes()));
            println!("{}", kafka.status());
        }
        if let Some(is_connected) = modem.event() {
            steps.connected(board::now(), is_connected);
        }
        let step = steps.poll(board::now(), modem.received(), &mut outgoing);
        modem.consume(step.read);
        modem.send(&outgoing[..step.write]);
        match step.line {
            Line::Keep => {}
            Line::Open { host, port } => modem.dial(host, port),
            Line::Close => modem.hang_up(),
        }
        board::sleep_until(step.wake);
    }
}
