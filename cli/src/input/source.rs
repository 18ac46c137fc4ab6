//! The bytes of a file or of standard input, as far as they have arrived.

use super::digits::Digits;
use anyhow::{Context as _, Result};
use kafka_codec_cli::compressed;
use std::fs::File;
use std::io::{self, BufRead as _, BufReader, ErrorKind, Read, Seek as _};
use std::path::Path;
use std::sync::mpsc::{self, Receiver, RecvTimeoutError, SyncSender};
use std::thread;
use std::time::{Duration, Instant};

/// The number of bytes that are read before they are used. A shorter input is used as a whole.
pub(crate) const AHEAD: usize = 8 << 20;

/// The time after which the bytes of a pipe are used, even if they are fewer.
const PATIENCE: Duration = Duration::from_millis(300);

/// The largest number of bytes in one read.
const CHUNK: usize = 1 << 16;

/// The decompressed bytes of an input. An error ends them, and [`check`](Self::check) returns it.
pub(crate) struct Source {
    name: String,
    /// The chunks that a thread reads, since the standard library has no read with a timeout. `None` after the last one.
    chunks: Option<Receiver<io::Result<Vec<u8>>>>,
    /// Turns the chunks into bytes, if they are text.
    digits: Option<Digits>,
    buffer: Vec<u8>,
    /// The number of bytes at the start of `buffer` that have been consumed.
    consumed: usize,
    /// The size of the input, if it is a file that holds the bytes as they are.
    size: Option<u64>,
    /// The time at which [`gather`](Self::gather) returns. `None` for a file, which never has to be waited for.
    deadline: Option<Instant>,
    error: Option<io::Error>,
}

impl Source {
    /// Opens a file, or standard input if `file` is `None` or `-`, and waits for its first bytes.
    ///
    /// # Errors
    /// If the file cannot be opened or read.
    pub(crate) fn open(file: Option<&Path>) -> Result<Self> {
        let name = super::name(file);
        let mut file = super::open(file)?;
        let size = remaining(&mut file);
        let mut file = BufReader::with_capacity(CHUNK, file);
        let is_compressed = compressed::is_compressed(file.fill_buf().context(name.clone())?);
        let (sender, chunks) = mpsc::sync_channel(4);
        thread::spawn(move || pump(file, &sender).or_else(|error| sender.send(Err(error))));
        Ok(Self {
            name,
            chunks: Some(chunks),
            size: size.filter(|_| !is_compressed),
            deadline: size.is_none().then(|| Instant::now() + PATIENCE),
            ..Self::of(Vec::new())
        })
    }

    /// Returns an input that has ended after `buffer`.
    pub(crate) const fn of(buffer: Vec<u8>) -> Self {
        Self {
            name: String::new(),
            chunks: None,
            digits: None,
            buffer,
            consumed: 0,
            size: None,
            deadline: None,
            error: None,
        }
    }

    /// Returns the bytes that have arrived, and have not been consumed.
    pub(crate) fn arrived(&self) -> &[u8] {
        &self.buffer[self.consumed..]
    }

    /// Returns `true` if no more bytes will arrive.
    pub(crate) const fn is_ended(&self) -> bool {
        self.chunks.is_none()
    }

    /// Returns `true` if the next bytes can take any time, as in a pipe.
    pub(crate) const fn is_live(&self) -> bool {
        self.deadline.is_some() && !self.is_ended()
    }

    /// Returns the size of the whole input, if it is known.
    pub(crate) const fn size(&self) -> Option<u64> {
        self.size
    }

    /// Reads until there are `len` bytes, or the input ends. Returns `false` if a pipe is too slow for that.
    pub(crate) fn gather(&mut self, len: usize) -> bool {
        while self.arrived().len() < len && !self.is_ended() {
            if !self.receive(self.deadline) {
                return false;
            }
        }
        true
    }

    /// Waits for more bytes, or for the end of the input.
    pub(crate) fn wait(&mut self) {
        self.receive(None);
        self.renew_deadline();
    }

    /// Drops the first `len` bytes.
    pub(crate) fn consume(&mut self, len: usize) {
        self.consumed += len;
        self.renew_deadline();
    }

    /// Drops the bytes after the first `len`.
    pub(crate) fn truncate(&mut self, len: usize) {
        self.buffer.truncate(self.consumed + len);
    }

    /// Reads the input as these digits from now on. `bytes` are those that they have made of the input so far.
    pub(super) fn decode(&mut self, digits: Digits, bytes: Vec<u8>) {
        (self.digits, self.buffer, self.consumed, self.size) = (Some(digits), bytes, 0, None);
    }

    /// Returns all bytes up to the end of the input.
    ///
    /// # Errors
    /// If they cannot be read.
    pub(crate) fn into_bytes(mut self) -> Result<Vec<u8>> {
        while !self.is_ended() {
            self.wait();
        }
        self.check()?;
        self.buffer.drain(..self.consumed);
        Ok(self.buffer)
    }

    /// Returns the error that has ended the input, if there is one.
    pub(crate) fn check(&mut self) -> Result<()> {
        self.error.take().map_or(Ok(()), Err).with_context(|| self.name.clone())
    }

    fn renew_deadline(&mut self) {
        self.deadline = self.deadline.map(|_| Instant::now() + PATIENCE);
    }

    /// Adds a chunk, or notes the end. Returns `false` if `deadline` comes first.
    fn receive(&mut self, deadline: Option<Instant>) -> bool {
        let Some(chunks) = &self.chunks else { return true };
        let left =
            deadline.map_or(Duration::MAX, |at| at.saturating_duration_since(Instant::now()));
        self.buffer.drain(..std::mem::take(&mut self.consumed));
        match chunks.recv_timeout(left) {
            Ok(Ok(chunk)) => match &mut self.digits {
                Some(digits) => self.error = digits.read(&chunk, &mut self.buffer).err(),
                None => self.buffer.extend(chunk),
            },
            Ok(Err(error)) => self.error = Some(error),
            Err(RecvTimeoutError::Timeout) => return false,
            Err(RecvTimeoutError::Disconnected) => self.chunks = None,
        }
        if self.error.is_some() {
            self.chunks = None;
        }
        true
    }
}

impl Read for Source {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.arrived().is_empty() && !self.is_ended() {
            self.wait();
        }
        let len = self.arrived().read(buffer)?;
        self.consumed += len;
        Ok(len)
    }
}

/// Returns the number of bytes up to the end of a regular file, or `None` for a pipe or a terminal.
fn remaining(file: &mut File) -> Option<u64> {
    let metadata = file.metadata().ok().filter(|metadata| metadata.is_file())?;
    metadata.len().checked_sub(file.stream_position().ok()?)
}

/// Sends the content of `file` in chunks, until it ends or nobody receives them.
fn pump(file: BufReader<File>, sender: &SyncSender<io::Result<Vec<u8>>>) -> io::Result<()> {
    let (mut content, mut chunk) = (compressed::open(file)?, vec![0; CHUNK]);
    loop {
        match content.read(&mut chunk) {
            Err(error) if error.kind() == ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
            Ok(len) if len > 0 && sender.send(Ok(chunk[..len].to_vec())).is_ok() => {}
            Ok(_) => return Ok(()),
        }
    }
}
