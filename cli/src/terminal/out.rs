//! Standard output, written while it is made, and the pager for long texts.

use anyhow::Result;
use std::io::{self, ErrorKind, IsTerminal as _, Write as _};
use std::process::{Child, Command, ExitCode, Stdio};
use std::{env, fmt, mem};
use terminal_size::{Height, terminal_size};

/// The number of bytes that are collected before they are written.
const BUFFER: usize = 1 << 16;

/// Standard output. Writing fails once nobody reads it any more.
pub(crate) struct Out {
    buffer: String,
    /// The width at which lines are broken.
    width: Option<usize>,
    sink: Sink,
    /// `true` if the last line has no end yet.
    is_in_line: bool,
    /// The texts for standard error that wait for the end of the pager.
    reports: String,
    /// The error of the first write that has failed.
    error: Option<io::Error>,
}

enum Sink {
    /// A terminal with this number of lines, to which nothing has been written.
    Terminal(usize),
    /// A pager, and the start of its input, which is printed if the shell does not find the pager.
    Pager(Child, String),
    Direct,
}

impl Out {
    /// Returns an output that shows text in a pager if it is longer than the terminal, as git does. Lines that are longer
    /// than `width` are broken at spaces.
    pub(crate) fn paged(width: Option<usize>) -> Self {
        let size = terminal_size().filter(|_| io::stdout().is_terminal());
        let sink = size.map_or(Sink::Direct, |(_, Height(height))| Sink::Terminal(height.into()));
        Self { width, sink, ..Self::direct() }
    }

    /// Returns an output without a pager.
    pub(crate) fn direct() -> Self {
        let (buffer, reports) = (String::new(), String::new());
        Self { buffer, width: None, sink: Sink::Direct, is_in_line: false, reports, error: None }
    }

    /// Ends the last line, unless it has an end.
    pub(crate) fn end_line(&mut self) -> fmt::Result {
        if self.is_in_line { fmt::Write::write_char(self, '\n') } else { Ok(()) }
    }

    /// Prints a line to standard error, after the output so far.
    pub(crate) fn report(&mut self, text: &str) -> fmt::Result {
        self.reports.extend([text, "\n"]);
        if matches!(self.sink, Sink::Direct) {
            self.flush()?;
            super::warn(&mem::take(&mut self.reports));
        }
        Ok(())
    }

    /// Writes what has been collected.
    pub(crate) fn flush(&mut self) -> fmt::Result {
        if self.error.is_none() && !self.buffer.is_empty() {
            self.error = self.write_buffer().err();
        }
        self.buffer.clear();
        if self.error.is_some() { Err(fmt::Error) } else { Ok(()) }
    }

    /// Writes the rest, waits for the pager, and returns the `result` of the command. Returns success instead if the reader,
    /// such as `head`, has ended early.
    ///
    /// # Errors
    /// If writing has failed for another reason.
    pub(crate) fn finish(mut self, result: Result<ExitCode>) -> Result<ExitCode> {
        let _ = self.flush();
        if let Err(error) = self.end_pager() {
            self.error = Some(error);
        }
        match self.error {
            Some(error) if error.kind() == ErrorKind::BrokenPipe => Ok(ExitCode::SUCCESS),
            Some(error) => Err(error.into()),
            None => {
                super::warn(&self.reports);
                result
            }
        }
    }

    fn write_buffer(&mut self) -> io::Result<()> {
        if let Some(width) = self.width {
            self.buffer = super::wrap(&self.buffer, width);
        }
        if let Sink::Terminal(height) = self.sink {
            let pager = if self.buffer.lines().count() >= height { pager() } else { None };
            self.sink = pager.map_or(Sink::Direct, |child| Sink::Pager(child, String::new()));
        }
        let Sink::Pager(Child { stdin: Some(input), .. }, start) = &mut self.sink else {
            return write(&self.buffer);
        };
        // A pipe takes less than this without a reader.
        if start.len() < 1 << 21 {
            start.push_str(&self.buffer);
        }
        // This fails if the user leaves the pager before the end, or if there is no pager.
        input.write_all(self.buffer.as_bytes()).or_else(|error| match self.end_pager()? {
            true => Err(error),
            false => Ok(()),
        })
    }

    /// Waits for the end of the pager. Returns `false` if there was none, after printing what was meant for it.
    fn end_pager(&mut self) -> io::Result<bool> {
        /// The shell ends with this code if it does not find the pager.
        const NOT_FOUND: i32 = 127;
        let Sink::Pager(mut child, start) = mem::replace(&mut self.sink, Sink::Direct) else {
            return Ok(false);
        };
        let is_found = child.wait()?.code() != Some(NOT_FOUND);
        if is_found { Ok(true) } else { write(&start).map(|()| false) }
    }
}

impl fmt::Write for Out {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        // A value can have many megabytes.
        if text.len() > BUFFER && self.width.is_none() && matches!(self.sink, Sink::Direct) {
            self.flush()?;
            self.is_in_line = !text.ends_with('\n');
            self.error = write(text).err();
            return self.flush();
        }
        self.buffer.push_str(text);
        if let Some(last) = text.as_bytes().last() {
            self.is_in_line = *last != b'\n';
        }
        // Only whole lines can be broken.
        let is_due = self.buffer.len() >= BUFFER && (self.width.is_none() || !self.is_in_line);
        if is_due { self.flush() } else { Ok(()) }
    }
}

fn write(text: &str) -> io::Result<()> {
    let mut out = io::stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
}

/// Starts the pager that the environment variable `PAGER` names, or `less`.
fn pager() -> Option<Child> {
    let pager = env::var("PAGER").unwrap_or_else(|_| "less".into());
    if pager.is_empty() || pager == "cat" {
        return None;
    }
    let mut command = Command::new("sh");
    command.args(["-c", &pager]).stdin(Stdio::piped());
    if env::var_os("LESS").is_none() {
        // F and X leave short texts on the screen, R shows colours, and K ends `less` with this program on Ctrl-C.
        command.env("LESS", "FRXK");
    }
    command.spawn().ok()
}
