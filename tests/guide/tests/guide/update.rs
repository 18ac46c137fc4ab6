//! The example `firmware_update` marks only whole, committed images with a valid signature for the next boot.

#[path = "../../../../examples/firmware_update/update.rs"]
mod example;
#[path = "../../../../examples/firmware_update/flash.rs"]
mod flash;

use crate::link::{Link, within};
use ed25519_dalek::{Signer, SigningKey, VerifyingKey};
use embassy_boot::{FirmwareState, FirmwareUpdaterConfig, FirmwareUpdaterError, State};
use embassy_futures::block_on;
use embedded_io::ErrorKind;
use example::{Error, Outcome, Reason, Target, update};
use flash::Flash;
use kafka_codec::record::{Compression, PartitionReader, RecordBatch};
use kafka_codec::{AsyncConnection, Remedy, session::io};
use sha2::{Digest, Sha512};
use std::{fs, process::Command};

struct Device {
    kafka: AsyncConnection<'static, Link>,
    reader: PartitionReader,
    target: Target<Flash, Flash>,
}

impl Device {
    fn new(link: &Link, max_len: usize) -> Self {
        let flash =
            FirmwareUpdaterConfig { dfu: Flash::new(max_len + 4_096), state: Flash::new(4_096) };
        Self {
            kafka: link.clone().connect_async(),
            reader: PartitionReader::new(0),
            target: Target { flash, max_len, key: None, search: None },
        }
    }

    async fn update(&mut self) -> Result<Outcome, Error<ErrorKind>> {
        update(&mut self.kafka, "t", &mut self.reader, &mut self.target).await
    }

    fn is_marked(&mut self) -> bool {
        let state =
            block_on(FirmwareState::new(&mut self.target.flash.state, &mut [0; 8]).get_state());
        state.unwrap() == State::Swap
    }

    #[track_caller]
    fn installs(&mut self, image: &[u8]) {
        assert!(!self.is_marked());
        assert_eq!(block_on(self.update()).unwrap(), Outcome::Marked);
        assert!(self.is_marked() && self.target.flash.dfu.bytes.starts_with(image));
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
        if !device.kafka.is_open() {
            device.kafka.restart(link.clone());
        }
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
    let mut device = Device::new(
        &link.committed(&[&image(4_097)]).committed(&[&image(4_097), &image(4_096)]),
        4_096,
    );
    assert_eq!(
        [(); 2].map(|()| block_on(device.update()).unwrap()),
        [Outcome::Nothing, Outcome::Nothing]
    );
    assert_eq!(block_on(device.update()).unwrap(), Outcome::Skipped(Reason::TooLarge));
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
    assert!(
        device.target.flash.dfu.bytes.starts_with(&image(100)) && device.reader.next_offset() == 1
    );
}

fn signed(len: usize, secret: u8) -> Vec<u8> {
    let signature = SigningKey::from_bytes(&[secret; 32]).sign(&Sha512::digest(image(len)));
    [&image(len), &signature.to_bytes()[..]].concat()
}

fn with_key(link: &Link) -> Device {
    let mut device = Device::new(link, 4_096);
    device.target.key = Some(SigningKey::from_bytes(&[1; 32]).verifying_key());
    device
}

#[test]
fn a_signature_can_lie_anywhere_in_a_page() {
    for len in [1, 191, 192, 193, 255, 256, 257, 4_096] {
        with_key(&Link::default().committed(&[&signed(len, 1)])).installs(&image(len));
    }
}

#[test]
fn an_image_with_a_wrong_signature_is_skipped_once() {
    let mut changed = signed(500, 1);
    changed[499] ^= 1;
    let wrong = [changed, signed(500, 2), image(500), image(10), signed(0, 1)];
    let link = wrong.iter().fold(Link::default(), |link, value| link.committed(&[value]));
    let mut device = with_key(&link.committed(&[&signed(600, 1)]));
    for next_offset in 1..=5 {
        assert_eq!(block_on(device.update()).unwrap(), Outcome::Skipped(Reason::Signature));
        assert_eq!(device.reader.next_offset(), next_offset);
    }
    device.installs(&image(600));
}

#[test]
fn the_commands_in_the_header_sign_an_image() {
    let source = include_str!("../../../../examples/firmware_update/update.rs");
    let script = source.split("```").nth(1).unwrap().replacen("sh", "", 1).replace("//! ", "");
    let directory = format!("{}/signing", env!("CARGO_TARGET_TMPDIR"));
    fs::create_dir_all(&directory).unwrap();
    fs::write(format!("{directory}/image"), image(3_000)).unwrap();
    assert!(
        Command::new("sh")
            .args(["-ec", &script])
            .current_dir(&directory)
            .status()
            .unwrap()
            .success()
    );

    let [key, value] =
        ["public.key", "signed"].map(|name| fs::read(format!("{directory}/{name}")).unwrap());
    let mut device = Device::new(&Link::default().committed(&[&value]), 4_096);
    device.target.key = Some(VerifyingKey::try_from(&key[..]).unwrap());
    device.installs(&image(3_000));
}

#[test]
fn a_device_whose_offset_has_expired_takes_the_newest_valid_image() {
    let link = [100, 200, 300]
        .iter()
        .fold(Link::default(), |link, len| link.committed(&[&signed(*len, 1)]));
    let mut link = link.aborted(&[&signed(400, 1)]).committed(&[&signed(500, 2)]);
    link.start = 1;
    for offset in [0, 6] {
        let mut device = with_key(&link);
        device.reader.seek(offset);
        device.installs(&image(300));
        assert_eq!(device.reader.next_offset(), 5);
    }
    link.start = 5;
    let mut device = with_key(&link);
    assert_eq!(
        (block_on(device.update()).unwrap(), device.reader.next_offset()),
        (Outcome::Nothing, 5)
    );
}

#[test]
fn the_search_for_the_newest_image_ends_under_a_quota_of_one_image() {
    let values = [signed(300, 1), signed(400, 1), signed(401, 2), signed(402, 2)];
    let mut link = values.iter().fold(Link::default(), |link, value| link.committed(&[value]));
    link.start = 1;
    let with_a_later_image = link.clone().committed(&[&signed(403, 1)]);
    for (then, len) in [(&link, 400), (&with_a_later_image, 403)] {
        let mut device = with_key(&link);
        for _ in 0..2 {
            device.kafka.io_mut().quota = Some(600);
            let result = block_on(device.update());
            assert!(matches!(result, Err(Error::Kafka(error)) if error.throttle_time_ms() == 700));
            assert_eq!(device.reader.next_offset(), 0);
        }
        device.kafka.restart(then.clone());
        device.kafka.io_mut().quota = Some(600);
        device.installs(&image(len));
        assert_eq!(device.reader.next_offset(), then.end());
    }
}

#[test]
fn an_empty_response_does_not_lead_to_an_older_image() {
    let mut link =
        [100, 200, 300].iter().fold(Link::default(), |link, len| link.committed(&[&image(*len)]));
    link.start = 1;
    link.remote = Some((2, 15));
    let mut device = Device::new(&link, 4_096);
    let result = block_on(device.update());
    assert!(
        matches!(result, Err(Error::Kafka(error)) if error.remedy() == Remedy::Wait),
        "{result:?}"
    );
    device.installs(&image(300));
}

fn compressed(image: &[u8], codec: Compression) -> Link {
    let mut link = Link::default().committed(&[image]);
    let (plain, packed) = (&mut link.batches[0].1, &mut vec![0; 2 * image.len() + 1_000]);
    let len = RecordBatch::decode(plain).unwrap().compress_into(codec, packed).unwrap();
    *plain = packed[..len].to_vec();
    link
}

#[test]
fn a_compressed_image_is_installed() {
    use Compression::*;
    for (codec, repeats) in [(Gzip, 10), (Lz4, 10), (Snappy, 1), (Zstd, 1)] {
        let image = image(30_000).repeat(repeats);
        Device::new(&compressed(&image, codec), 1 << 19).installs(&image);
    }
}

#[test]
fn an_image_that_cannot_be_decompressed_is_not_skipped() {
    for (codec, len) in [(Compression::Snappy, 40_000), (Compression::Zstd, 100_000)] {
        let mut device = Device::new(&compressed(&image(len), codec), 1 << 19);
        let result = block_on(device.update());
        assert!(
            matches!(result, Err(Error::Kafka(error)) if error.remedy() == Remedy::GiveUp),
            "{result:?}"
        );
        assert_eq!((device.reader.next_offset(), device.is_marked()), (0, false));
    }
}
