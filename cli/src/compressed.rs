//! Files that are compressed as a whole, such as a `.pcap.gz`.

use kafka_codec::record::{Compression, Decompress as _, GzipStream};
use std::io::{self, BufRead, Cursor, ErrorKind, Read};

/// The size of the largest content that is held in memory. This is the default size of a log segment.
const LONGEST: usize = 1 << 30;

/// The number of bytes that tell how a file is compressed.
const MAGIC_LEN: usize = 4;

/// Returns the codec of a file that begins with `bytes`.
fn codec(bytes: &[u8]) -> Compression {
    match bytes {
        [0x1f, 0x8b, 8, ..] => Compression::Gzip,
        // `pzstd` begins with a skippable frame.
        [0x28, 0xb5, 0x2f, 0xfd, ..] | [0x50..=0x5f, 0x2a, 0x4d, 0x18, ..] => Compression::Zstd,
        [0x04, 0x22, 0x4d, 0x18, ..] => Compression::Lz4,
        _ => Compression::None,
    }
}

/// Returns the content of a file that is compressed with gzip, Zstandard or LZ4, or `None` for any other file.
///
/// # Errors
/// If the file is damaged or incomplete, or its content is larger than 1 GiB.
pub fn content(file: &[u8]) -> Result<Option<Vec<u8>>, &'static str> {
    let mut codec = codec(file);
    if codec == Compression::None {
        return Ok(None);
    }
    match to_vec(file.len(), LONGEST, &mut |content| codec.decompress(file, content)) {
        Ok(content) if uses_last_byte(codec, file, content.len()) => Ok(Some(content)),
        Err(error) if error.needed().is_some() => {
            Err("the file holds more than 1 GiB; decompress it first")
        }
        // The codec reads Kafka's LZ4, which has only one frame.
        _ => Err(
            "the compressed file is damaged, incomplete or of an unusual kind; decompress it first",
        ),
    }
}

/// Returns `true` if the `len` bytes of content depend on the last byte of `file`. As in a batch, the codecs ignore bytes after
/// the end of gzip and LZ4, which in a file can be a damaged member or a further frame.
fn uses_last_byte(mut codec: Compression, file: &[u8], len: usize) -> bool {
    let shorter = file.split_last().map_or(file, |(_, shorter)| shorter);
    codec == Compression::Zstd || codec.decompress(shorter, &mut vec![0; len]) != Ok(len)
}

/// Returns what `decompress` makes of `len` compressed bytes. Its buffer grows as needed, up to `limit` bytes.
pub(crate) fn to_vec(
    len: usize,
    limit: usize,
    decompress: &mut dyn FnMut(&mut [u8]) -> kafka_codec::Result<usize>,
) -> kafka_codec::Result<Vec<u8>> {
    let mut room = len.saturating_mul(8).clamp(1 << 12, limit);
    loop {
        let mut buffer = vec![0; room];
        match decompress(&mut buffer) {
            Ok(len) => {
                buffer.truncate(len);
                return Ok(buffer);
            }
            Err(error) => match error.needed() {
                Some(need) if room < limit => room = need.min(limit),
                _ => return Err(error),
            },
        }
    }
}

/// Returns `true` if a file that begins with `bytes` is compressed.
pub fn is_compressed(bytes: &[u8]) -> bool {
    codec(bytes) != Compression::None
}

/// Returns a reader of the content of `file`, which may be compressed.
///
/// gzip is decompressed as it is read, so its content can have any size. Reading fails at the first fault.
///
/// # Errors
/// If the start of the file cannot be read. For Zstandard and LZ4, also the errors of [`content`].
pub fn open<'f>(mut file: impl BufRead + 'f) -> io::Result<Box<dyn Read + 'f>> {
    let mut start = Vec::new();
    file.by_ref().take(MAGIC_LEN as u64).read_to_end(&mut start)?;
    let codec = codec(&start);
    let mut file = Cursor::new(start).chain(file);
    Ok(match codec {
        Compression::None => Box::new(file),
        Compression::Gzip => {
            // A command opens at most two files until it ends.
            let window = Box::leak(Box::new([0; GzipStream::WINDOW]));
            Box::new(Gzip { file, stream: GzipStream::new(window) })
        }
        _ => {
            let mut bytes = Vec::new();
            file.read_to_end(&mut bytes)?;
            let content = content(&bytes).map_err(io::Error::other)?;
            Box::new(Cursor::new(content.unwrap_or(bytes)))
        }
    })
}

/// The content of a file in gzip.
struct Gzip<'w, R> {
    file: R,
    stream: GzipStream<'w>,
}

impl<R: BufRead> Read for Gzip<'_, R> {
    fn read(&mut self, output: &mut [u8]) -> io::Result<usize> {
        // Returns the content so far before it waits for more, since the file may be a live capture.
        let mut len = self.stream.read(&mut &[][..], output).map_err(damaged)?;
        while len == 0 && !output.is_empty() {
            let chunk = self.file.fill_buf()?;
            if chunk.is_empty() && !self.stream.is_complete() {
                let problem = "the compressed file is incomplete";
                return Err(io::Error::new(ErrorKind::UnexpectedEof, problem));
            } else if chunk.is_empty() {
                break;
            }
            let mut rest = chunk;
            len = self.stream.read(&mut rest, output).map_err(damaged)?;
            let used = chunk.len() - rest.len();
            self.file.consume(used);
        }
        Ok(len)
    }
}

fn damaged(_: kafka_codec::Error) -> io::Error {
    io::Error::new(ErrorKind::InvalidData, "the compressed file is damaged")
}

#[cfg(test)]
mod tests {
    use super::*;
    use kafka_codec::record::Compress as _;
    use std::io::BufReader;

    /// Returns more bytes than a window of gzip holds.
    fn sample() -> Vec<u8> {
        (0..20_000_u32).flat_map(|number| (number * number % 977).to_be_bytes()).collect()
    }

    fn compress(mut codec: Compression, content: &[u8]) -> Vec<u8> {
        let mut file = vec![0; content.len() + 1_000];
        let len = codec.compress(content, &mut file).expect("enough room");
        file[..len].to_vec()
    }

    /// Returns the content before the first fault, and that fault.
    fn read_all(file: &[u8], chunk: usize) -> (Vec<u8>, Option<String>) {
        let mut content = Vec::new();
        let file = BufReader::with_capacity(chunk, file);
        let result = open(file).and_then(|mut reader| reader.read_to_end(&mut content));
        (content, result.err().map(|error| error.to_string()))
    }

    #[test]
    fn files_are_read_in_chunks_of_any_size() {
        for codec in [Compression::None, Compression::Gzip, Compression::Zstd, Compression::Lz4] {
            let file = compress(codec, &sample());
            for chunk in [1, 7, 1 << 16] {
                assert!(read_all(&file, chunk) == (sample(), None), "{codec:?} {chunk}");
            }
        }
        let skippable =
            [b"\x50\x2a\x4d\x18\x01\0\0\0\0", &compress(Compression::Zstd, b"ab")[..]].concat();
        assert_eq!(read_all(&skippable, 1), (b"ab".to_vec(), None));
        assert_eq!(read_all(b"\x1f", 1), (vec![0x1f], None));
    }

    #[test]
    fn members_of_gzip_follow_each_other() {
        let members = [&b"ab"[..], b"", b"cd"].map(|content| compress(Compression::Gzip, content));
        assert_eq!(read_all(&members.concat(), 1 << 16), (b"abcd".to_vec(), None));
        assert_eq!(content(&members.concat()), Ok(Some(b"abcd".to_vec())));
    }

    #[test]
    fn no_part_of_a_file_is_ignored() {
        let frame = compress(Compression::Lz4, b"ab");
        let member = compress(Compression::Gzip, b"ab");
        for file in
            [frame.repeat(2), [&member, &member[1..]].concat(), [&member, &member[..5]].concat()]
        {
            assert!(content(&file).is_err(), "{file:?}");
            assert!(read_all(&file, 100).1.is_some(), "{file:?}");
        }
    }

    #[test]
    fn the_content_before_a_fault_is_read() {
        let (sample, mut file) = (sample(), compress(Compression::Gzip, &sample()));
        let (start, fault) = read_all(&file[..file.len() / 2], 100);
        assert!(!start.is_empty() && sample.starts_with(&start));
        assert_eq!(fault.as_deref(), Some("the compressed file is incomplete"));
        assert!(content(&file[..file.len() / 2]).is_err());

        let checksum = file.len() - 8;
        file[checksum] ^= 1;
        assert!(read_all(&file, 100) == (sample, Some("the compressed file is damaged".into())));
    }
}
