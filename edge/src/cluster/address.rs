//! Host names with ports.

/// The length of the longest host name.
const MAX_HOST: usize = 80;

/// An address to connect to.
#[derive(Clone, Default, PartialEq)]
pub(crate) struct Address {
    host: heapless::String<MAX_HOST>,
    port: u16,
}

impl Address {
    /// Parses an address such as `kafka-1:9092`.
    pub(crate) fn parse(text: &[u8]) -> Option<Self> {
        let colon = text.iter().rposition(|byte| *byte == b':')?;
        let (host, port) = text.split_at_checked(colon)?;
        let mut address = Self::default();
        address.push_host(host)?;
        for byte in port.iter().skip(1) {
            let digit = char::from(*byte).to_digit(10)?;
            address.port = address.port.checked_mul(10)?.checked_add(digit as u16)?;
        }
        Some(address)
    }

    pub(crate) fn host(&self) -> &str {
        &self.host
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    /// Appends a chunk of the host name. Returns `None` if the name is too long.
    pub(crate) fn push_host(&mut self, chunk: &[u8]) -> Option<()> {
        chunk.iter().try_for_each(|byte| self.host.push(char::from(*byte))).ok()
    }

    pub(crate) fn set_port(&mut self, port: u16) {
        self.port = port;
    }
}
