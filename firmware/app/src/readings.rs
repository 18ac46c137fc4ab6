//! The task that measures. Replace its counter with your own readings.
//!
//! A record's timestamp is the time at which it is sent. For the time of the measurement, use `send_at`. When the store
//! is full, the next reading waits. To keep the newest readings instead, set `Options::drop_oldest`.

use crate::settings::{INTERVAL_MS, TOPIC};
use defmt::{Display2Format, error, info};
use embassy_time::Timer;
use kafka_edge::{Kafka, Record, Status};

#[embassy_executor::task]
pub async fn measure(kafka: Kafka<'static>, device: heapless::String<23>) {
    // The readings are consecutive numbers, also across restarts, so that a missing one can be noticed.
    let mut reading = kafka.resumed().await.taken;
    loop {
        let value = heapless::format!(20; "{reading}").unwrap();
        // The key keeps a device's readings in one partition, and so in order.
        let record = Record::keyed(device.as_bytes(), value.as_bytes());
        // This waits only while both the store and the client's memory are full.
        match kafka.send(TOPIC, record).await {
            Ok(_) => reading += 1,
            Err(cause) => error!("reading {} is not taken: {}", reading, Display2Format(&cause)),
        }
        let Status { taken, stored, delivered, .. } = kafka.status();
        info!("readings: {} taken, {} stored, {} delivered", taken, stored, delivered);
        Timer::after_millis(INTERVAL_MS).await;
    }
}
