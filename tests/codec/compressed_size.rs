//! Compressed data does not get larger unnoticed. When a change makes some of it smaller, its sizes are replaced here.
#![cfg(all(feature = "gzip", feature = "snappy", feature = "lz4", feature = "zstd"))]
#![allow(clippy::unwrap_used, clippy::indexing_slicing)]

use kafka_codec::record::{Compress, GzipEncoder, Lz4, Snappy, ZstdEncoder};

/// Numbers that look random, and are the same in each run.
struct Random(u32);

impl Random {
    fn below(&mut self, end: usize) -> usize {
        self.0 = self.0.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        (self.0 >> 8) as usize % end
    }

    fn bytes(&mut self, len: usize, end: usize) -> Vec<u8> {
        (0..len).map(|_| self.below(end) as u8).collect()
    }
}

fn lines(count: usize) -> Vec<u8> {
    let mut random = Random(1);
    let line = |index| format!("{{\"sensor\": {}, \"value\": {}}}\n", index % 7, random.below(900));
    (0..count).map(line).collect::<String>().into_bytes()
}

/// Returns noise with repetitions of all lengths and distances.
fn repetitions(len: usize) -> Vec<u8> {
    let mut random = Random(2);
    let mut data = vec![];
    while data.len() < len {
        let fresh = random.below(40);
        data.extend(random.bytes(fresh, 256));
        let start = random.below(data.len() + 1);
        let end = data.len().min(start + random.below(60));
        data.extend_from_within(start..end);
    }
    data
}

#[test]
fn known_data_is_compressed_to_known_sizes() {
    let mut random = Random(3);
    let skewed =
        random.bytes(30_000, 256).into_iter().map(|byte| (u32::from(byte).pow(3) >> 16) as u8);
    let counters = (0..3_000u32).flat_map(|index| (1_700_000_000 + index * 70).to_le_bytes());
    // The small variant has smaller tables and blocks, so each variant has its own sizes.
    for (name, data, fast, small) in [
        ("a line", lines(1), [48, 48, 37, 37, 43, 50], [48, 48, 37, 37, 43, 50]),
        ("ten lines", lines(10), [111, 114, 99, 99, 127, 141], [113, 114, 99, 99, 127, 141]),
        (
            "a thousand lines",
            lines(1_000),
            [3259, 3910, 2841, 3287, 6415, 6826],
            [3664, 3983, 2847, 3480, 6447, 6878],
        ),
        (
            "letters",
            random.bytes(2_000, 26),
            [1239, 1236, 1219, 1219, 2015, 2025],
            [1239, 1236, 1219, 1219, 2015, 2025],
        ),
        (
            "bits",
            random.bytes(3_000, 2),
            [533, 512, 142, 157, 1098, 797],
            [587, 512, 143, 157, 1098, 797],
        ),
        (
            "small numbers more often than large ones",
            skewed.collect(),
            [24848, 24769, 24743, 24743, 30015, 30026],
            [24707, 24769, 25763, 25763, 30015, 30026],
        ),
        (
            "counters",
            counters.collect(),
            [8887, 8887, 8875, 8875, 12015, 12025],
            [8887, 8887, 8537, 8537, 12015, 12025],
        ),
        (
            "repetitions",
            repetitions(100_000),
            [55290, 65954, 53052, 55346, 69591, 72271],
            [81308, 75079, 87499, 89099, 76975, 78170],
        ),
        (
            "noise, then repetitions",
            [random.bytes(40_000, 256), repetitions(9_000)].concat(),
            [44800, 46262, 45477, 45580, 46436, 44938],
            [45092, 46376, 46545, 46769, 46545, 44978],
        ),
    ] {
        let encoders: [&mut dyn Compress; 6] = [
            &mut GzipEncoder::small(),
            &mut GzipEncoder::fast(),
            &mut ZstdEncoder::small(),
            &mut ZstdEncoder::fast(),
            &mut { Lz4::STANDARD },
            &mut { Snappy::FRAMED },
        ];
        let mut out = vec![0xa5; 2 * data.len() + 100];
        let sizes = encoders.map(|encoder| encoder.compress(&data, &mut out).unwrap());
        assert_eq!(sizes, if cfg!(kafka_codec_small) { small } else { fast }, "{name}");
    }
}

/// Returns records of 16 bytes: the time, a sensor, its reading and flags. Their matches are short and near.
fn readings(count: usize) -> Vec<u8> {
    let (mut random, mut time) = (Random(4), 1_700_000_000_000u64);
    let mut data = vec![];
    for _ in 0..count {
        time += random.below(200) as u64;
        data.extend(time.to_le_bytes());
        data.extend((random.below(16) as u16).to_le_bytes());
        data.extend((101_000 + random.below(600) as u32).to_le_bytes());
        data.extend(u16::from(random.below(50) == 0).to_le_bytes());
    }
    data
}

#[test]
fn snappy_is_at_most_3_percent_larger_than_with_snap() {
    for (name, data) in [
        ("lines", lines(6_000)),
        ("readings", readings(9_000)),
        ("noise", Random(5).bytes(1 << 17, 256)),
    ] {
        for data in [&data[..1 << 11], &data[..1 << 14], &data[..1 << 17]] {
            let mut out = vec![0xa5; 2 * data.len()];
            let ours = { Snappy::BARE }.compress(data, &mut out).unwrap();
            assert!(snap::raw::Decoder::new().decompress_vec(&out[..ours]).unwrap() == data);
            let theirs = snap::raw::Encoder::new().compress_vec(data).unwrap().len();
            // The small variant's table is an eighth of that of snap, which shows in large content.
            let percent = if cfg!(kafka_codec_small) && data.len() > 1 << 14 { 104 } else { 103 };
            assert!(
                100 * ours <= percent * theirs,
                "{} bytes of {name}: {ours}, {theirs}",
                data.len()
            );
        }
    }
}

/// Short data is smaller with the fixed codes of gzip.
#[test]
fn gzip_uses_codes_of_its_own_if_they_save_bytes() {
    let mut out = [0xa5; 2_000];
    let mut gzip = GzipEncoder::small();
    let sizes = (1..40).map(|count| gzip.compress(&lines(count), &mut out).unwrap());
    assert_eq!(sizes.sum::<usize>(), if cfg!(kafka_codec_small) { 5857 } else { 5498 });
}
