//! The devices that stand in for a network. All are polled through I/O ports.

use core::arch::asm;
use core::fmt;
use embedded_io::{ErrorKind, ErrorType, Read, Write};

/// QEMU's debug console, for text.
pub struct Console;

impl fmt::Write for Console {
    fn write_str(&mut self, text: &str) -> fmt::Result {
        text.bytes().for_each(|byte| write_port(0xe9, byte));
        Ok(())
    }
}

/// A second debug console, for the packets that leave the filter.
pub struct Uplink;

impl Uplink {
    /// Sends a packet after its length. An empty packet closes the connection.
    pub fn send(packet: &[u8]) {
        let len = (packet.len() as u16).to_be_bytes();
        len.iter().chain(packet).for_each(|byte| write_port(0xea, *byte));
    }
}

/// A file that the host provides with `-fw_cfg`. It stays on the host, and is read byte by byte.
///
/// The device has one position, so opening a file invalidates the previous one.
pub struct HostFile {
    left: usize,
}

impl HostFile {
    const DIRECTORY: u16 = 0x19;

    /// Opens the file of this name.
    pub fn open(name: &'static str) -> Result<Self, FileError> {
        Self::select(Self::DIRECTORY);
        for _ in 0..u32::from_be_bytes(Self::bytes()) {
            let [s0, s1, s2, s3, k0, k1, _, _, padded @ ..] = Self::bytes::<64>();
            if padded.split(|byte| *byte == 0).next() == Some(name.as_bytes()) {
                Self::select(u16::from_be_bytes([k0, k1]));
                return Ok(Self { left: u32::from_be_bytes([s0, s1, s2, s3]) as usize });
            }
        }
        Err(FileError::Missing(name))
    }

    /// Reads a whole file of text into `buffer`.
    pub fn text<'b>(name: &'static str, buffer: &'b mut [u8]) -> Result<&'b str, FileError> {
        let mut file = Self::open(name)?;
        str::from_utf8(file.read(file.left, buffer)?).map_err(|_| FileError::NotText(name))
    }

    /// Reads a packet, which follows its length of two bytes. Returns `None` at the end of the file.
    pub fn packet<'b>(&mut self, buffer: &'b mut [u8]) -> Result<Option<&'b [u8]>, FileError> {
        if self.left == 0 {
            return Ok(None);
        }
        let mut len = [0; 2];
        self.read(len.len(), &mut len)?;
        self.read(u16::from_be_bytes(len).into(), buffer).map(Some)
    }

    fn read<'b>(&mut self, len: usize, buffer: &'b mut [u8]) -> Result<&'b [u8], FileError> {
        let limit = buffer.len();
        let bytes = buffer.get_mut(..len).ok_or(FileError::TooLong { len, limit })?;
        self.left = self.left.checked_sub(len).ok_or(FileError::Truncated)?;
        bytes.fill_with(|| Self::bytes::<1>()[0]);
        Ok(bytes)
    }

    fn select(key: u16) {
        // SAFETY: selecting an item does not touch memory.
        unsafe { asm!("out dx, ax", in("dx") 0x510_u16, in("ax") key, options(nomem, nostack)) };
    }

    fn bytes<const N: usize>() -> [u8; N] {
        core::array::from_fn(|_| read_port(0x511))
    }
}

/// An error in a [`HostFile`].
pub enum FileError {
    Missing(&'static str),
    NotText(&'static str),
    TooLong { len: usize, limit: usize },
    Truncated,
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Missing(name) => write!(f, "QEMU was started without -fw_cfg name={name}"),
            Self::NotText(name) => write!(f, "{name} is not UTF-8"),
            Self::TooLong { len, limit } => {
                write!(f, "a packet or setting has {len} bytes, and the limit is {limit}")
            }
            Self::Truncated => f.write_str("the input ends within a packet"),
        }
    }
}

/// The first serial port, which QEMU connects to the broker.
pub struct Serial;

impl Serial {
    const DATA: u16 = 0x3f8;
    const LINE_STATUS: u16 = 0x3fd;
    const DATA_READY: u8 = 0x01;
    const TRANSMITTER_EMPTY: u8 = 0x20;
    const TIMEOUT_SECONDS: u32 = 30;

    /// Waits until `flag` is set in the line status.
    fn wait(flag: u8) -> Result<(), ErrorKind> {
        let (mut second, mut waited) = (clock_second(), 0);
        while read_port(Self::LINE_STATUS) & flag == 0 {
            let now = clock_second();
            waited += u32::from(now != second);
            second = now;
            if waited > Self::TIMEOUT_SECONDS {
                return Err(ErrorKind::TimedOut);
            }
            core::hint::spin_loop();
        }
        Ok(())
    }
}

impl ErrorType for Serial {
    type Error = ErrorKind;
}

impl Read for Serial {
    fn read(&mut self, buffer: &mut [u8]) -> Result<usize, ErrorKind> {
        let Some(byte) = buffer.first_mut() else { return Ok(0) };
        Self::wait(Self::DATA_READY)?;
        *byte = read_port(Self::DATA);
        Ok(1)
    }
}

impl Write for Serial {
    fn write(&mut self, bytes: &[u8]) -> Result<usize, ErrorKind> {
        let Some(byte) = bytes.first() else { return Ok(0) };
        Self::wait(Self::TRANSMITTER_EMPTY)?;
        write_port(Self::DATA, *byte);
        Ok(1)
    }

    fn flush(&mut self) -> Result<(), ErrorKind> {
        Self::wait(Self::TRANSMITTER_EMPTY)
    }
}

/// Returns the seconds register of the real-time clock.
fn clock_second() -> u8 {
    write_port(0x70, 0);
    read_port(0x71)
}

/// Ends QEMU, with status 33 for success and 35 for failure.
pub fn exit(is_success: bool) -> ! {
    // `isa-debug-exit` doubles the value and adds 1.
    write_port(0xf4, if is_success { 16 } else { 17 });
    loop {
        core::hint::spin_loop();
    }
}

fn write_port(port: u16, byte: u8) {
    // SAFETY: none of the ports in this file makes a device access memory.
    unsafe { asm!("out dx, al", in("dx") port, in("al") byte, options(nomem, nostack)) };
}

fn read_port(port: u16) -> u8 {
    let byte;
    // SAFETY: none of the ports in this file makes a device access memory.
    unsafe { asm!("in al, dx", in("dx") port, out("al") byte, options(nomem, nostack)) };
    byte
}
