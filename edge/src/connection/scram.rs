//! SCRAM, with one derived key for all connections.

use core::cell::Cell;
use kafka_codec::session::sasl::{Hash, Mechanism, Scram, ScramKey, ScramProgress, Step};

/// The key that was derived from the current password.
#[derive(Default)]
pub(super) struct SharedKey {
    key: Cell<ScramKey>,
    /// Counts the changes of the credentials.
    revision: u16,
}

/// The exchange on one connection.
#[derive(Default)]
pub(super) struct Exchange {
    progress: Option<ScramProgress>,
    /// The revision of the credentials with which the exchange began.
    revision: u16,
}

impl SharedKey {
    /// Erases the key, since the credentials have changed.
    pub(super) fn erase(&mut self) {
        self.key.set(ScramKey::NONE);
        self.revision = self.revision.wrapping_add(1);
    }
}

impl Exchange {
    /// Writes the response to the challenge, or the first message if there is none.
    pub(super) fn respond<H: Hash>(
        &mut self,
        (username, password): (&str, &str),
        random: [u8; 15],
        shared: &SharedKey,
        challenge: Option<&[u8]>,
        out: &mut [u8],
    ) -> kafka_codec::Result<Step> {
        let scram = match self.progress.take() {
            Some(progress) => Scram::<H>::with_progress(username, password, progress),
            None => {
                self.revision = shared.revision;
                Scram::new(username, password, random)
            }
        };
        // A derivation that spans a change of the password has a wrong result, which would make all later logins fail.
        let store = (self.revision == shared.revision).then_some(&shared.key);
        let mut scram = scram.keeping(&store);
        let step = scram.respond(challenge, out);
        self.progress = Some(scram.into_progress());
        step
    }
}
