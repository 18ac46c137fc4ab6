//! Writes a log segment to measure `kafka-codec decode` with: `large_segment FILE MEBIBYTES SHAPE`.
//!
//! | Shape | Batches |
//! |---|---|
//! | `tiny` | 1 MB, of records with a value of one byte |
//! | `single` | One record of 100 bytes |
//! | `json` | 16 KB, of records with a key and about 100 bytes of JSON |
//! | `zstd` | 64 KB of the same records, compressed |
//! | `large` | One record of 500 KB that is not text |

use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};
use kafka_codec_cli::write;
use std::fs::File;
use std::io::{BufWriter, Write as _};

fn main() -> anyhow::Result<()> {
    let args: Vec<_> = std::env::args().collect();
    let [_, path, mebibytes, shape] = &args[..] else {
        anyhow::bail!("large_segment FILE MEBIBYTES SHAPE")
    };
    let reading = |n: usize| {
        let (device, value) = (n * 7_919 % 1_000, n * n % 9_973);
        let json = format!(
            r#"{{"device":"sensor-{device:04}","sequence":{n},"temperature":{value},"unit":"celsius","state":"running"}}"#
        );
        (Some(device.to_string().into_bytes()), json.into_bytes())
    };
    let contents: Vec<(Option<Vec<u8>>, Vec<u8>)> = match shape.as_str() {
        "tiny" => vec![(None, vec![b'v']); 100_000],
        "single" => vec![reading(0)],
        "json" => (0..150).map(reading).collect(),
        "zstd" => (0..600).map(reading).collect(),
        "large" => vec![(None, (0..500_000_u64).map(|n| (n * n % 251) as u8).collect())],
        _ => anyhow::bail!("the shapes are tiny, single, json, zstd and large"),
    };
    let records = contents.iter().map(|(key, value)| Record {
        key: key.as_deref(),
        value: Some(value),
        timestamp: 1_800_000_000_000,
        ..Record::default()
    });
    let options = BatchOptions::default();
    let mut batch =
        write::to_vec(1 << 21, |buffer| encode_batch(options, records.clone(), buffer))?;
    if shape == "zstd" {
        let plain = RecordBatch::decode(&batch)?;
        batch = write::to_vec(1 << 21, |buffer| plain.compress_into(Compression::Zstd, buffer))?;
    }
    let mut file = BufWriter::new(File::create(path)?);
    for index in 0..(mebibytes.parse::<usize>()? << 20) / batch.len() {
        // The checksum does not cover the base offset.
        file.write_all(&((index * contents.len()) as u64).to_be_bytes())?;
        file.write_all(&batch[size_of::<u64>()..])?;
    }
    Ok(file.flush()?)
}
