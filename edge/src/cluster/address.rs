//! Host names with ports.

/// The length of the longest name in DNS, with its final dot.
pub(crate) const MAX_HOST: usize = 254;

/// An address to connect to.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Address {
    host: heapless::String<MAX_HOST, u8>,
    port: u16,
    /// `true` if the host name was too long, or had bytes that no name has.
    is_malformed: bool,
}

impl Address {
    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    pub(crate) fn is_valid(&self) -> bool {
        !self.is_malformed && !self.host.is_empty() && self.port != 0
    }

    pub(crate) fn clear(&mut self) {
        self.host.clear();
        (self.port, self.is_malformed) = (0, false);
    }

    /// Appends a chunk of the host name. The brackets around an IPv6 address are left out.
    pub(crate) fn push_host(&mut self, chunk: &[u8]) {
        for byte in chunk.iter().filter(|byte| !matches!(byte, b'[' | b']')) {
            self.is_malformed |=
                !byte.is_ascii_graphic() || self.host.push(char::from(*byte)).is_err();
        }
    }

    pub(crate) fn set_port(&mut self, port: i32) {
        self.port = port.try_into().unwrap_or(0);
    }
}
