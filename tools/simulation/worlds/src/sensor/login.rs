//! The SASL mechanism of a sensor.

use crate::feature::Feature;
use crate::world::World;
use crate::world::firmware::USER;
use kafka_codec::session::sasl::{Mechanism, OauthBearer, Plain, Scram, Sha256, Sha512, Step};

/// The mechanism for one connection.
pub struct Login<'w>(Box<dyn Mechanism + 'w>);

impl<'w> Login<'w> {
    /// Returns `None` if the cluster has no users.
    pub fn new(world: &'w World, is_wrong: bool) -> Option<Self> {
        let secret = if is_wrong { "wrong" } else { &world.firmware.secret };
        Some(Self(if world.has(Feature::Plain) {
            Box::new(Plain { username: USER, password: secret })
        } else if world.has(Feature::Token) {
            Box::new(OauthBearer { token: secret, extensions: &[] })
        } else if !world.has(Feature::Scram) {
            return None;
        } else if world.seed.is_multiple_of(4) {
            Box::new(Scram::<Sha512>::new(USER, secret, [7; 15]))
        } else {
            Box::new(Scram::<Sha256>::new(USER, secret, [7; 15]))
        }))
    }
}

impl Mechanism for Login<'_> {
    fn name(&self) -> &str {
        self.0.name()
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> kafka_codec::Result<Step> {
        self.0.respond(challenge, out)
    }
}
