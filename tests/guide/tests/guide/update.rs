//! The example `firmware_update` marks only whole, committed images for the next boot.

#[path = "../../../../examples/firmware_update/update.rs"]
mod example;
#[path = "../../../../examples/firmware_update/flash.rs"]
mod flash;

use crate::link::{Link, within};
use embassy_boot::{FirmwareState, FirmwareUpdaterConfig, FirmwareUpdaterError, State};
use embassy_futures::block_on;
use embedded_io::ErrorKind;
use example::{Error, update};
use flash::Flash;
use kafka_codec::{AsyncConnection, record::PartitionReader, session::io};

struct Device {
    kafka: AsyncConnection<'static, Link>,
    reader: PartitionReader,
    flash: FirmwareUpdaterConfig<Flash, Flash>,
    max_len: usize,
}

impl Device {
    fn new(link: &Link, max_len: usize) -> Self {
        let flash =
            FirmwareUpdaterConfig { dfu: Flash::new(max_len + 4_096), state: Flash::new(4_096) };
        Self {
            kafka: link.clone().connect_async(),
            reader: PartitionReader::new(0),
            flash,
            max_len,
        }
    }

    async fn update(&mut self) -> Result<bool, Error<ErrorKind>> {
        update(&mut self.kafka, "t", &mut self.reader, &mut self.flash, self.max_len).await
    }

    fn is_marked(&mut self) -> bool {
        let state = block_on(FirmwareState::new(&mut self.flash.state, &mut [0; 8]).get_state());
        state.unwrap() == State::Swap
    }

    #[track_caller]
    fn installs(&mut self, image: &[u8]) {
        assert!(!self.is_marked());
        assert!(block_on(self.update()).unwrap());
        assert!(self.is_marked() && self.flash.dfu.bytes.starts_with(image));
    }
}

fn image(len: usize) -> Vec<u8> {
    let mut image = vec![0; len];
    fastrand::Rng::with_seed(len as u64).fill(&mut image);
    image
}

#[test]
fn an_image_of_900_001_bytes_arrives_through_cut_connections() {
    let image = image(900_001);
    let link = Link::default().committed(&[&image]);
    let mut device = Device::new(&link, 1 << 20);
    // After some of these, the retry starts within the sector that was erased last.
    for cut in [0, 30, 1_000, 2_000, 4_500, 450_000, 900_100, 600] {
        device.kafka.io_mut().fault = Some((cut, ErrorKind::ConnectionReset));
        assert!(matches!(block_on(device.update()), Err(Error::Kafka(io::Error::Io(_)))));
        assert!(!device.is_marked());
        device.kafka.restart(link.clone());
    }
    device.installs(&image);
    assert_eq!(device.reader.next_offset(), 1);
}

#[test]
fn the_image_comes_again_after_a_cancellation_at_any_await() {
    let image = image(4_999);
    let link = Link::default().committed(&[b"an earlier image", &image]);
    let cancelled = (1..).take_while(|polls| {
        let mut device = Device::new(&link, 8_192);
        let is_cancelled = within(*polls, device.update()).transpose().unwrap().is_none();
        if is_cancelled {
            device.installs(&image);
        }
        is_cancelled
    });
    assert!(cancelled.count() > 90);
}

#[test]
fn a_damaged_image_is_never_marked() {
    const CRC: usize = 17;
    let link = Link::default().committed(&[&image(601)]);
    for at in CRC..link.batches[0].1.len() {
        let mut device = Device::new(&link, 4_096);
        device.kafka.io_mut().batches[0].1[at] ^= 1 << (at % 8);
        assert!(matches!(block_on(device.update()), Err(Error::Kafka(_))), "{at}");
        device.kafka.restart(link.clone());
        device.installs(&image(601));
    }
}

#[test]
fn an_aborted_empty_or_oversized_image_is_never_marked() {
    let link = Link::default().aborted(&[&image(100)]).committed(&[b""]);
    let mut device = Device::new(&link.committed(&[&image(4_097), &image(4_096)]), 4_096);
    assert_eq!([(); 2].map(|()| block_on(device.update()).unwrap()), [false; 2]);
    assert!(matches!(block_on(device.update()), Err(Error::TooLarge(2))));
    device.reader.seek(3);
    device.installs(&image(4_096));
}

#[test]
fn a_marked_image_is_not_overwritten() {
    let link = Link::default().committed(&[&image(100)]).committed(&[&image(200)]);
    let mut device = Device::new(&link, 4_096);
    device.installs(&image(100));
    assert!(matches!(
        block_on(device.update()),
        Err(Error::Updater(FirmwareUpdaterError::BadState))
    ));
    assert!(device.flash.dfu.bytes.starts_with(&image(100)) && device.reader.next_offset() == 1);
}
