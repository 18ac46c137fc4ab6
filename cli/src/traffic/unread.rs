//! The packets that are not searched for messages.

use std::fmt;

/// The numbers of packets that were not searched for messages. They explain a capture in which none are found.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Unread {
    /// The number of packets of IPsec, WireGuard and MACsec.
    pub encrypted: u64,
    /// The number of TCP segments between other ports than the given ones.
    pub other_ports: u64,
    /// The number of packets with other protocols or unknown tunnels, or whose headers are incomplete.
    pub without_tcp: u64,
}

/// Prints a sentence for each number that is not 0.
impl fmt::Display for Unread {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (count, packets) in [
            (self.encrypted, "that are encrypted with IPsec, WireGuard or MACsec"),
            (self.other_ports, "of TCP on other ports"),
            (self.without_tcp, "without a TCP header, or in a tunnel of an unknown kind"),
        ] {
            if count > 0 {
                writeln!(f, "Packets {packets}: {count}.")?;
            }
        }
        Ok(())
    }
}
