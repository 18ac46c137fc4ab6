//! Runs the firmware in `update.rs` on this computer, with flash in memory. The example `upload` publishes an image:
//!
//!     cargo run --example upload --all-features -- BROKER TOPIC IMAGE
//!     cargo run --example firmware_update --all-features -- BROKER TOPIC OFFSET FILE [PUBLIC_KEY]
//!
//! It waits for an image of up to 1 MiB from OFFSET on, and marks it for the next boot. Then it saves the whole DFU partition
//! to FILE, and prints the offset that a device would store. If the partition lacks OFFSET, it takes the newest image.
//!
//! PUBLIC_KEY is a file with the 32 bytes of an Ed25519 key. With it, only signed images are installed. The header of `update.rs`
//! shows how to sign one, and what to know before you copy that file.

mod flash;
#[path = "../leader/mod.rs"]
mod leader;
mod update;

use ed25519_dalek::VerifyingKey;
use embassy_boot::FirmwareUpdaterConfig;
use embedded_io_adapters::tokio_1::FromTokio;
use embedded_storage_async::nor_flash::NorFlash;
use flash::Flash;
use kafka_codec::{AsyncConnection, Remedy, record::PartitionReader};
use std::{error::Error, time::Duration};
use tokio::{net::TcpStream, time};
use update::{Outcome, Reason, Target};

const MAX_LEN: usize = 1 << 20;
/// The time for one image. A download cannot resume, so this has to allow for the slowest link.
const TIMEOUT: Duration = Duration::from_secs(600);
const PAUSE: Duration = Duration::from_secs(1);
/// The number of failures at one offset after which this program ends. A device would try again later.
const TRIES: usize = 5;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let (broker, topic, offset, path, key) = match &arguments[..] {
        [broker, topic, offset, path] => (broker, topic, offset, path, None),
        [broker, topic, offset, path, key] => (broker, topic, offset, path, Some(read_key(key)?)),
        _ => return Err("usage: firmware_update BROKER TOPIC OFFSET FILE [PUBLIC_KEY]".into()),
    };
    let mut reader = PartitionReader::new(offset.parse()?);
    // The bootloader needs a spare sector to swap the images, and 4 words of state for each sector, plus 2.
    let dfu = Flash::new(MAX_LEN + Flash::ERASE_SIZE);
    let flash = FirmwareUpdaterConfig { dfu, state: Flash::new(3 * Flash::ERASE_SIZE) };
    let mut target = Target { flash, max_len: MAX_LEN, key, search: None };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (mut failed_at, mut failures) = (reader.next_offset(), 0);
    while let Err(error) = runtime.block_on(install(broker, topic, &mut reader, &mut target)) {
        failures = if failed_at == reader.next_offset() { failures + 1 } else { 1 };
        failed_at = reader.next_offset();
        if failures == TRIES {
            return Err(error);
        }
        eprintln!("trying again after: {error}");
        std::thread::sleep(PAUSE);
    }
    std::fs::write(path, target.flash.dfu.bytes)?;
    println!("marked for boot, next offset {}", reader.next_offset());
    Ok(())
}

fn read_key(path: &str) -> Result<VerifyingKey, String> {
    let bytes = std::fs::read(path).map_err(|error| format!("{path}: {error}"))?;
    VerifyingKey::try_from(&bytes[..])
        .map_err(|_| format!("{path} is not the 32 bytes of a public Ed25519 key"))
}

/// Connects to the leader, and fetches until an image is marked.
async fn install(
    broker: &str,
    topic: &str,
    reader: &mut PartitionReader,
    target: &mut Target<Flash, Flash>,
) -> Result<(), Box<dyn Error>> {
    let leader = leader::find(broker, topic, leader::IfMissing::Fail)?;
    let socket = FromTokio::new(TcpStream::connect(leader).await?);
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = AsyncConnection::new(socket, "updater", &mut incoming, &mut outgoing);
    loop {
        let offset = reader.next_offset();
        match time::timeout(TIMEOUT, update::update(&mut kafka, topic, reader, target)).await? {
            Ok(Outcome::Marked) => return Ok(()),
            Ok(Outcome::Skipped(reason)) => {
                let reason = match reason {
                    Reason::TooLarge => "it is too large",
                    Reason::Signature => "its signature is missing or wrong",
                };
                eprintln!("skipped an image, since {reason}; next offset {}", reader.next_offset());
            }
            Ok(Outcome::Nothing) if reader.next_offset() == offset => time::sleep(PAUSE).await,
            Ok(Outcome::Nothing) => {}
            Err(update::Error::Kafka(error)) if error.remedy() == Remedy::Wait => {
                eprintln!("waiting after: {error}");
                time::sleep(PAUSE.max(Duration::from_millis(error.throttle_time_ms().into())))
                    .await;
            }
            Err(update::Error::Kafka(error)) => return Err(error.into()),
            Err(update::Error::Updater(error)) => return Err(format!("flash: {error:?}").into()),
        }
    }
}
