//! Runs the firmware in `update.rs` on this computer, with flash in memory. The example `upload` publishes an image:
//!
//!     cargo run --example upload --all-features -- BROKER TOPIC IMAGE
//!     cargo run --example firmware_update --all-features -- BROKER TOPIC OFFSET FILE
//!
//! It waits for an image of up to 1 MiB from OFFSET on, and marks it for the next boot. Then it saves the whole DFU partition
//! to FILE, and prints the offset that a device would store. The topic's batches must not be compressed.

mod flash;
#[path = "../leader/mod.rs"]
mod leader;
mod update;

use embassy_boot::FirmwareUpdaterConfig;
use embedded_io_adapters::tokio_1::FromTokio;
use embedded_storage_async::nor_flash::NorFlash;
use flash::Flash;
use kafka_codec::{AsyncConnection, record::PartitionReader};
use std::{error::Error, time::Duration};
use tokio::{net::TcpStream, time};

const MAX_LEN: usize = 1 << 20;
/// The time for one image. A download cannot resume, so this has to allow for the slowest link.
const TIMEOUT: Duration = Duration::from_secs(600);
const PAUSE: Duration = Duration::from_secs(1);
/// The number of failures at one offset after which this program ends. A device would try again later.
const TRIES: usize = 5;

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<String> = std::env::args().skip(1).collect();
    let [broker, topic, offset, path] = &arguments[..] else {
        return Err("usage: firmware_update BROKER TOPIC OFFSET FILE".into());
    };
    let mut reader = PartitionReader::new(offset.parse()?);
    // The bootloader needs a spare sector to swap the images, and 4 words of state for each sector, plus 2.
    let dfu = Flash::new(MAX_LEN + Flash::ERASE_SIZE);
    let mut flash = FirmwareUpdaterConfig { dfu, state: Flash::new(3 * Flash::ERASE_SIZE) };

    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let (mut failed_at, mut failures) = (reader.next_offset(), 0);
    while let Err(error) = runtime.block_on(install(broker, topic, &mut reader, &mut flash)) {
        failures = if failed_at == reader.next_offset() { failures + 1 } else { 1 };
        failed_at = reader.next_offset();
        if failures == TRIES {
            return Err(error);
        }
        eprintln!("trying again after: {error}");
        std::thread::sleep(PAUSE);
    }
    std::fs::write(path, flash.dfu.bytes)?;
    println!("marked for boot, next offset {}", reader.next_offset());
    Ok(())
}

/// Connects to the leader, and fetches until an image is marked.
async fn install(
    broker: &str,
    topic: &str,
    reader: &mut PartitionReader,
    flash: &mut FirmwareUpdaterConfig<Flash, Flash>,
) -> Result<(), Box<dyn Error>> {
    let (leader, _) = leader::find(broker, topic, leader::IfMissing::Fail)?;
    let socket = FromTokio::new(TcpStream::connect(leader).await?);
    let (mut incoming, mut outgoing) = ([0; 512], [0; 512]);
    let mut kafka = AsyncConnection::new(socket, "updater", &mut incoming, &mut outgoing);
    loop {
        let offset = reader.next_offset();
        let update = update::update(&mut kafka, topic, reader, flash, MAX_LEN);
        match time::timeout(TIMEOUT, update).await? {
            Ok(true) => return Ok(()),
            Ok(false) if reader.next_offset() == offset => time::sleep(PAUSE).await,
            Ok(false) => {}
            Err(update::Error::TooLarge(offset)) => {
                eprintln!("skipping the image at offset {offset}, which has over {MAX_LEN} bytes");
                reader.seek(offset.saturating_add(1));
            }
            Err(update::Error::Kafka(error)) => return Err(error.into()),
            Err(update::Error::Updater(error)) => return Err(format!("flash: {error:?}").into()),
        }
    }
}
