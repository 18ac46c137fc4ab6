//! The first bytes of each side of a connection, in which a load balancer can name the client.

use super::{Dialog, Next};
use crate::traffic::proxy::{self, Proxy};
use crate::traffic::{Notice, Time, Watch, search};

impl Dialog {
    /// Reads a PROXY header. Returns `None` if the first bytes of this side are none, and no start of TLS either.
    pub(super) fn start(
        &mut self,
        from: usize,
        bytes: &[u8],
        time: Time,
        watch: &mut Watch<'_>,
    ) -> Option<Next> {
        let can_be_client = self.client_side != Some(1 - from);
        match if can_be_client { proxy::header(bytes) } else { Proxy::No } {
            Proxy::More => Some(Next::Wait),
            // Another header can follow, if one proxy has passed on that of another.
            Proxy::Header { len, client } => {
                if let Some(mut client) = client {
                    client.set_ip(client.ip().to_canonical());
                    self.addresses[from] = client;
                }
                // The connection begins here, even if the capture lacks the handshake.
                self.open(from);
                Some(Next::Skip(len))
            }
            Proxy::No
                if self.is_opening && self.client_side == Some(from) && search::is_tls(bytes) =>
            {
                self.leave(Notice::Tls, time, watch);
                Some(Next::Pass(0))
            }
            Proxy::No => {
                self.has_begun[from] = true;
                None
            }
        }
    }
}
