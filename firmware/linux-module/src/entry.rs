//! The functions that main.c calls.

use crate::log::{self, Log};
use crate::{Settings, linux};
use core::ffi::{CStr, c_char};
use core::net::SocketAddr;
use kafka_codec::session::is_valid_topic_name;

/// The length of the longest name. Even with the longest topic, each request then fits in the outgoing buffer.
const MAX_NAME_LEN: usize = 255;

/// Returns `true` if the parameters are valid. Otherwise, logs the cause.
///
/// # Safety
/// That of [`Parameters::parse`].
#[unsafe(no_mangle)]
unsafe extern "C" fn kafka_log_check(parameters: &Parameters) -> bool {
    // SAFETY: The caller vouches for the strings.
    let settings = unsafe { parameters.parse() };
    settings.inspect_err(|fault| linux::warn(format_args!("the parameter {fault}"))).is_ok()
}

/// Sends the log until the thread is stopped. Returns at once unless [`kafka_log_check`] accepts the parameters.
///
/// # Safety
/// That of [`Parameters::parse`]. In addition, this may be called only once.
#[unsafe(no_mangle)]
unsafe extern "C" fn kafka_log_run(parameters: &Parameters) {
    static mut MEMORY: Memory =
        Memory { message: [0; _], batch: [0; _], incoming: [0; _], outgoing: [0; _] };
    let memory = &raw mut MEMORY;
    // SAFETY: This function runs only once, and nothing else can name `MEMORY`.
    let Memory { message, batch, incoming, outgoing } = unsafe { &mut *memory };
    // SAFETY: This is the only `Log`, since this function runs only once.
    let log = unsafe { Log::new(message) };
    // SAFETY: The caller vouches for the strings.
    if let Ok(settings) = unsafe { parameters.parse() } {
        crate::run(settings, log, batch, incoming, outgoing);
    }
}

/// All buffers. They are static, since a kernel thread has only 16 KB of stack.
struct Memory {
    message: [u8; log::MAX_MESSAGE_LEN],
    batch: [u8; 16_384],
    /// Responses of any size stream through this buffer, such as the metadata of a large cluster.
    incoming: [u8; 1_024],
    outgoing: [u8; 1_024],
}

/// The `struct parameters` of main.c.
#[repr(C)]
struct Parameters {
    broker: *const c_char,
    topic: *const c_char,
    name: *const c_char,
    port: u16,
}

impl Parameters {
    /// Returns the settings, or a text that begins with the name of an invalid parameter.
    ///
    /// # Safety
    /// Each pointer has to lead to a string that ends with a zero, and that stays unchanged while `self` is borrowed.
    unsafe fn parse(&self) -> Result<Settings<'_>, &'static str> {
        // SAFETY: The caller vouches for the three strings, and this gets no other pointer.
        let text = |string| unsafe { CStr::from_ptr(string) }.to_str().ok();
        let ip = text(self.broker)
            .and_then(|broker| broker.parse().ok())
            .ok_or("broker has to be an IP address, without a port")?;
        if self.port == 0 {
            return Err("port must not be 0");
        }
        let topic = text(self.topic).filter(|topic| is_valid_topic_name(topic.as_bytes())).ok_or(
            "topic has to be 1 to 249 ASCII letters, digits, '.', '_' or '-', and not '.' or '..'",
        )?;
        let name = text(self.name)
            .filter(|name| name.len() <= MAX_NAME_LEN)
            .ok_or("name, by default the host's name, has to be at most 255 bytes of UTF-8")?;
        Ok(Settings { broker: SocketAddr::new(ip, self.port), topic, name })
    }
}
