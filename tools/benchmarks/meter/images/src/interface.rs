//! The agreement between the images and the meter, which both compile this file.

/// The address of the only broker.
pub const BROKER: &str = "localhost:9092";
/// The topic of all records.
pub const TOPIC: &str = "readings";
/// The user name for SASL.
pub const USER: &str = "boiler-7";
/// The password for SASL, as in the sensor's guide.
pub const PASSWORD: &str = "secret";
/// The key of a small record.
pub const KEY: &[u8] = b"boiler-7";
/// The time of the first record in a batch. The others follow at intervals of a second.
pub const FIRST_TIMESTAMP: i64 = 1_600_000_000_000;
/// The value of a small record.
pub const READING: &[u8; 20] = b"{\"temperature\":20.5}";
/// The size of a value that is uploaded or downloaded.
pub const LARGE_VALUE: usize = 1 << 17;
/// The size of the sensor's flash in bytes.
pub const FLASH: usize = 0x4000;
/// The number of bytes at the start of a writing program's input, which are for its arrays and its output.
pub const FREE_MEMORY: usize = 0x8000;
/// The size of a chunk in bytes, for the cases whose names have no other.
pub const CHUNK: u16 = 512;

/// The services of the meter. An image runs `svc` with one of these in `r0`, the address and the length of a slice in `r1` and
/// `r2`, and a number in `r3`. The result is in `r0`.
pub mod call {
    /// Ends the run. The number is 1 for success.
    pub const EXIT: u32 = 0;
    /// Starts counting instructions if the number is 1, and stops otherwise.
    pub const COUNT: u32 = 1;
    /// Appends the slice to the output that the meter checks.
    pub const OUTPUT: u32 = 2;
    /// Replaces the connection to the broker with a new one.
    pub const CONNECT: u32 = 3;
    /// Sends the slice to the broker.
    pub const SEND: u32 = 4;
    /// Receives into the slice, and returns the number of bytes.
    pub const RECEIVE: u32 = 5;
    /// Writes the milliseconds since 1970 to the slice.
    pub const NOW: u32 = 6;
    /// Lets the number of milliseconds pass.
    pub const SLEEP: u32 = 7;
    /// Fills the slice from the flash. The number is the offset.
    pub const READ_FLASH: u32 = 8;
    /// Writes the slice to the flash. The number is the offset.
    pub const WRITE_FLASH: u32 = 9;
    /// Erases as many bytes as the length says. The number is the offset.
    pub const ERASE_FLASH: u32 = 10;
}

/// A sum of values, which shows that a program has read all of them. It is cheap, so that most of the work is decoding.
#[derive(Default)]
pub struct Sum(pub i32);

impl Sum {
    /// Adds a number.
    #[inline(always)]
    pub fn number(&mut self, number: impl Into<i32>) {
        self.0 = self.0.wrapping_add(number.into());
    }

    /// Adds the length and the last byte.
    #[inline(always)]
    pub fn bytes(&mut self, bytes: impl AsRef<[u8]>) {
        self.number(bytes.as_ref().len() as i32);
        self.number(bytes.as_ref().last().map_or(0, |last| *last));
    }
}
