//! Writes the first inputs for the fuzz targets to `fuzz/corpus`. Takes them from the files in
//! `tests/data`: bodies of all messages in all versions, which are in lines of name, version and
//! hexadecimal bytes, and batches.

use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::heartbeat::HeartbeatResponse;
use kafka_codec::api::metadata::{MetadataResponse, MetadataResponseBroker};
use kafka_codec::api::produce::ProduceRequest;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateResponse;
use kafka_codec::api::sasl_handshake::SaslHandshakeResponse;
use kafka_codec::api::{MESSAGES, find_api};
use kafka_codec::frame::{ResponseHeader, decode_request_with, encode_response};
use kafka_codec::inspect::smallest_frame;
use kafka_codec::record::{Batch, Batches, Compression};
use kafka_codec::schema::{MessageSchema, Role};
use kafka_codec::{Message, patch};
use std::path::Path;
use std::{fs, io};

/// The responses of the target `scan`, in its order.
const SCANNED: [(&str, i16); 6] = [
    ("ProduceResponse", 7),
    ("FetchResponse", 6),
    ("ListOffsetsResponse", 2),
    ("MetadataResponse", 5),
    ("SaslHandshakeResponse", 1),
    ("SaslAuthenticateResponse", 1),
];

fn main() -> io::Result<()> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
    let corpus = root.join("fuzz/corpus");
    let mut seeds = Vec::new();
    for entry in fs::read_dir(root.join("tests/data"))? {
        // Skips other lines, and files that are not text.
        let Ok(text) = fs::read_to_string(entry?.path()) else { continue };
        seeds.extend(text.lines().filter_map(seed));
    }
    for (target, middle) in [
        ("typed", &[][..]),
        ("strict_lenient", &[]),
        ("refuse", &[]),
        ("valid", &[]),
        ("inspect", &[0]),
        ("events", &[0, 1, 3, 0]),
        // Pieces of 5 bytes, edits for some of the events, and a buffer of 64 bytes.
        ("transcode", &[0, 1, 5, 9, 0, 0, 0, 27, 8, 0, 12, 10, 11, 0, 64]),
    ] {
        let dir = corpus.join(target);
        fs::create_dir_all(&dir)?;
        for (number, (message, version, bytes)) in seeds.iter().enumerate() {
            let input = [&[*message, *version], middle, bytes].concat();
            fs::write(dir.join(format!("seed-{number}")), input)?;
        }
    }
    let dir = corpus.join("scan");
    fs::create_dir_all(&dir)?;
    for (number, (message, version, bytes)) in seeds.iter().enumerate() {
        let message = MESSAGES[usize::from(*message)];
        let version = message.versions.iter().nth(usize::from(*version));
        let is_scanned = |(name, scanned)| (name, Some(scanned)) == (message.name(), version);
        if let Some(response) = SCANNED.into_iter().position(is_scanned) {
            let input = [&[response as u8, 2, 0, 6][..], bytes].concat();
            fs::write(dir.join(format!("seed-{number}")), input)?;
        }
    }
    let dir = corpus.join("session");
    fs::create_dir_all(&dir)?;
    for (number, input) in sessions().iter().enumerate() {
        fs::write(dir.join(format!("seed-{number}")), input)?;
    }
    let dir = corpus.join("exchange");
    fs::create_dir_all(&dir)?;
    for (number, input) in exchanges().iter().enumerate() {
        fs::write(dir.join(format!("seed-{number}")), input)?;
    }
    let dir = corpus.join("gateway");
    fs::create_dir_all(&dir)?;
    for (number, input) in gateways().iter().enumerate() {
        fs::write(dir.join(format!("seed-{number}")), input)?;
    }
    println!("{} seeds for each target of messages", seeds.len());
    batches(&root, &corpus)
}

/// Returns inputs for the target `exchange`: the smallest request and response of each API.
fn exchanges() -> Vec<Vec<u8>> {
    let frame = |message: &MessageSchema| {
        let mut buffer = [0; 512];
        let len = smallest_frame(message, message.latest_stable(), &mut buffer).unwrap_or(0);
        buffer.into_iter().take(len).collect::<Vec<u8>>()
    };
    let apis = MESSAGES
        .chunks(2)
        .filter(|api| api.iter().all(|of| of.header_version(of.latest_stable()).is_some()));
    apis.map(|api| {
        let frames: Vec<_> = api.iter().map(frame).collect();
        let request = frames.first().map_or(0, Vec::len) as u16;
        [&[7][..], &request.to_be_bytes(), &frames.concat()].concat()
    })
    .collect()
}

/// Returns inputs for the target `gateway`: the smallest request and response of each API and version, with a filter and
/// without one.
fn gateways() -> Vec<Vec<u8>> {
    let mut inputs = Vec::new();
    let requests = MESSAGES.iter().filter(|message| message.role == Role::Request);
    for api in requests.filter_map(|request| find_api(request.api_key)) {
        for version in api.request.versions.iter() {
            let [mut request, response] = [api.request, api.response].map(|message| {
                let mut buffer = [0; 512];
                let len = smallest_frame(message, version, &mut buffer).unwrap_or(0);
                buffer[..len].to_vec()
            });
            // Produce requests with acks 0 get no response.
            if let Ok(body) = decode_request_with(&request[4..], find_api)
                .map(|frame| 4 + frame.body_offset as usize)
            {
                _ = patch(api.request, version, &mut request[body..], |event| {
                    event.get(ProduceRequest::acks).map(|_| 1_i16.into())
                });
            }
            let len = (request.len() as u16).to_be_bytes();
            inputs.extend(
                [2, 3].map(|settings| [&[7, settings][..], &len, &request, &response].concat()),
            );
        }
    }
    inputs
}

/// Returns inputs for the target `session`, with bytes that a peer may send in each of its tasks.
fn sessions() -> Vec<Vec<u8>> {
    fn frame<B: Message<'static>>(id: u8, version: i16, body: &B) -> Vec<u8> {
        let mut buffer = [0; 256];
        let header = ResponseHeader { correlation_id: id.into(), ..Default::default() };
        let frame = encode_response(version, &header, body, &mut buffer);
        frame.map(<[u8]>::to_vec).unwrap_or_default()
    }
    let beat = |id, version| frame(id, version, &HeartbeatResponse::default());
    let old = ApiVersionsResponse { error_code: 35, ..Default::default() };
    let apis = ApiVersionsResponse::default();
    let broker = [MetadataResponseBroker { host: "host", ..Default::default() }];
    let metadata = MetadataResponse {
        throttle_time_ms: 5,
        brokers: (*Box::leak(Box::new(broker))).as_slice().into(),
        ..Default::default()
    };
    vec![
        [vec![0, 3, 2, 1, 7], beat(0, 3), beat(1, 4), beat(2, 3)].concat(),
        [vec![1, 0, 1, 3], frame(0, 0, &old), frame(1, 0, &apis)].concat(),
        [vec![1, 0, 0], frame(0, 5, &apis)].concat(),
        [
            vec![2, 0, 1, 2],
            frame(0, 1, &SaslHandshakeResponse::default()),
            frame(1, 2, &SaslAuthenticateResponse::default()),
        ]
        .concat(),
        [vec![3, 0, 1, 4], frame(0, 12, &metadata)].concat(),
    ]
}

/// Writes batches from real clients and brokers, and the decompressed content of those that are
/// compressed.
fn batches(root: &Path, corpus: &Path) -> io::Result<()> {
    let text = fs::read_to_string(root.join("tests/data/batches.jsonl"))?;
    let mut seeds = Vec::new();
    for run in text.lines().filter_map(|line| unhex(line.split("\"hex\": \"").nth(1)?)) {
        for batch in Batches::new(&run) {
            match batch {
                Ok(Batch::Records(batch)) => {
                    seeds.push(("record_v2", [&[0, 2, 1, 9], batch.bytes()].concat()));
                    seeds.push(("record_chunks", [&[3, 3, 2, 1, 9], batch.bytes()].concat()));
                    seeds.push(("record_whole", [&[200, 1, 0, 2, 90, 9], batch.bytes()].concat()));
                    let codec = match batch.compression() {
                        Compression::Gzip => 0,
                        Compression::Snappy => 1,
                        Compression::Lz4 => 3,
                        Compression::Zstd => 5,
                        _ => continue,
                    };
                    seeds.push(("record_compressed", [&[codec], batch.body()].concat()));
                    if let Some(frame) = batch.body().strip_prefix(b"\x28\xb5\x2f\xfd") {
                        seeds.push(("zstd_reference", frame.to_vec()));
                    }
                    let is_lz4 = batch.compression() == Compression::Lz4;
                    let front = [is_lz4.into(), batch.record_count() as u8, 2, 1, 9];
                    seeds.push(("record_unpacked", [&front, batch.body()].concat()));
                    // Java also takes an empty stored block for the end of LZ4.
                    if let Some(blocks) = batch.body().strip_suffix(&[0; 4]).filter(|_| is_lz4) {
                        let body = [blocks, &[0, 0, 0, 0x80]].concat();
                        seeds.push(("record_compressed", [&[codec], &body[..]].concat()));
                        seeds.push(("record_unpacked", [&front, &body[..]].concat()));
                    }
                }
                Ok(Batch::Legacy(message)) => {
                    seeds.push(("record_legacy", [&[1], message.bytes()].concat()));
                }
                _ => {}
            }
        }
    }
    // In this recipe of a history, 20 producers begin a transaction, and then every fourth one commits.
    let ends = (0..20).map(|producer| producer + if producer % 4 == 0 { 160 } else { 192 });
    let recipe = Vec::from_iter([255].into_iter().chain(96..116).chain(ends));
    for slots in [0, 10, 20] {
        seeds.push(("record_chunks", [&[slots, 8, 1, 90], &recipe[..]].concat()));
        seeds.push(("record_whole", [&[slots, 12, 8, 1, 90], &recipe[..]].concat()));
    }
    for (number, (target, input)) in seeds.iter().enumerate() {
        let dir = corpus.join(target);
        fs::create_dir_all(&dir)?;
        fs::write(dir.join(format!("seed-{number}")), input)?;
    }
    println!("{} seeds for the targets of records", seeds.len());
    Ok(())
}

/// Returns the bytes before the first character that is not a hex digit.
fn unhex(text: &str) -> Option<Vec<u8>> {
    let hex = text.split('"').next()?;
    let digits = |at| hex.get(at..at + 2).and_then(|digits| u8::from_str_radix(digits, 16).ok());
    (0..hex.len()).step_by(2).map(digits).collect()
}

/// The index of a message, the index of a version, and a body.
type Seed = (u8, u8, Vec<u8>);

fn seed(line: &str) -> Option<Seed> {
    let mut words = line.split(' ');
    let (name, version, hex) = (words.next()?, words.next()?.parse().ok()?, words.next()?);
    let index = MESSAGES.iter().position(|message| message.name() == name)?;
    let number = MESSAGES[index].versions.iter().position(|other| other == version)?;
    Some((index as u8, number as u8, unhex(hex)?))
}
