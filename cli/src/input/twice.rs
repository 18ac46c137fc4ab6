//! Files that are read at two places.

use kafka_codec_cli::compressed;
use std::fs::File;
use std::io::{self, BufReader, Read, Seek as _, SeekFrom};
use std::rc::Rc;

/// A reader of the decompressed content of a file.
type Content = Box<dyn Read>;

/// Returns a reader of the content of `file`, and a second one unless the file can be read only once, as a pipe.
///
/// # Errors
/// The errors of [`compressed::open`].
pub(crate) fn twice(mut file: File) -> io::Result<(Content, Option<Content>)> {
    if !file.metadata().is_ok_and(|metadata| metadata.is_file()) {
        return Ok((compressed::open(BufReader::new(file))?, None));
    }
    let first = At { position: file.stream_position()?, file: Rc::new(file) };
    let second = Lazy { file: first.clone(), content: None };
    Ok((compressed::open(BufReader::new(first))?, Some(Box::new(second))))
}

/// A place in a file. Standard input cannot be opened again, so all readers share one handle.
#[derive(Clone)]
struct At {
    file: Rc<File>,
    position: u64,
}

impl Read for At {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let mut file = &*self.file;
        file.seek(SeekFrom::Start(self.position))?;
        let len = file.read(buffer)?;
        self.position += len as u64;
        Ok(len)
    }
}

/// Content that is opened by the first read, since that decompresses all of some files.
struct Lazy {
    file: At,
    content: Option<Content>,
}

impl Read for Lazy {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        match &mut self.content {
            Some(content) => content.read(buffer),
            none => none.insert(compressed::open(BufReader::new(self.file.clone()))?).read(buffer),
        }
    }
}
