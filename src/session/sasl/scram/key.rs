//! Keeps the key that SCRAM derives from a password, as section 5.1 of RFC 5802 allows.

use super::{Challenge, Derivation, Hash, LONGEST, Scram, ScramProgress, State};
use crate::error::Result;
use crate::session::sasl::{Mechanism, Step};
use core::cell::Cell;
use core::fmt;
#[cfg(feature = "std")]
use std::sync::{Arc, Mutex, PoisonError};

/// The key that SCRAM has derived from a password. See [`Scram::keeping`].
///
/// **Keep it as secret as the password.** It suffices to authenticate, and lets an attacker test guesses of the password
/// quickly. `Debug` and `Format` do not print it.
///
/// Any bytes are valid, so it can lie in RAM that a deep sleep retains. If they are damaged, or belong to another
/// password, salt, hash function or number of iterations, the next exchange derives the key again.
// The bytes are the result of PBKDF2, and then the start of an HMAC that ties it to its inputs.
#[derive(Clone, Copy)]
#[repr(transparent)]
pub struct ScramKey(pub [u8; ScramKey::LEN]);

impl ScramKey {
    /// The size of a key, which is 80 bytes.
    pub const LEN: usize = LONGEST + 16;
    /// No key. All its bytes are zero.
    pub const NONE: Self = Self([0; Self::LEN]);

    /// Returns `derived` with the proof that it was derived from these inputs.
    #[inline(never)]
    fn new<H: Hash>(derived: &[u8; LONGEST], password: &str, challenge: &Challenge<'_>) -> Self {
        let check = H::hmac(password.as_bytes(), &mut |push| {
            push(derived);
            push(&challenge.iterations.to_le_bytes());
            push(challenge.salt.as_bytes());
        });
        let mut key = Self::NONE;
        key.0.iter_mut().zip(derived.iter().chain(&check)).for_each(|(to, from)| *to = *from);
        key
    }
}

impl Default for ScramKey {
    fn default() -> Self {
        Self::NONE
    }
}

impl fmt::Debug for ScramKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ScramKey(..)")
    }
}

#[cfg(feature = "defmt")]
impl defmt::Format for ScramKey {
    fn format(&self, f: defmt::Formatter<'_>) {
        defmt::write!(f, "ScramKey(..)");
    }
}

/// A place for a [`ScramKey`], which several exchanges can share.
///
/// Use a `Cell` on one thread, and with the feature `std` a `Mutex` on several. Implement this trait for any other place,
/// such as backup registers or the lock of an RTOS. A store may lose or damage the key, which only costs time.
pub trait ScramKeyStore {
    /// Returns the last key that was saved, or any bytes. Each exchange calls this once.
    fn load(&self) -> ScramKey;

    /// Replaces the key. An exchange calls this only if it has derived one.
    fn save(&self, key: ScramKey);
}

impl ScramKeyStore for Cell<ScramKey> {
    fn load(&self) -> ScramKey {
        self.get()
    }

    fn save(&self, key: ScramKey) {
        self.set(key);
    }
}

/// `None` keeps nothing, for programs that decide at run time.
impl<S: ScramKeyStore> ScramKeyStore for Option<&S> {
    fn load(&self) -> ScramKey {
        self.map_or(ScramKey::NONE, S::load)
    }

    fn save(&self, key: ScramKey) {
        if let Some(store) = self {
            store.save(key);
        }
    }
}

#[cfg(feature = "std")]
impl ScramKeyStore for Mutex<ScramKey> {
    fn load(&self) -> ScramKey {
        *self.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn save(&self, key: ScramKey) {
        *self.lock().unwrap_or_else(PoisonError::into_inner) = key;
    }
}

#[cfg(feature = "std")]
impl<S: ScramKeyStore> ScramKeyStore for Arc<S> {
    fn load(&self) -> ScramKey {
        S::load(self)
    }

    fn save(&self, key: ScramKey) {
        S::save(self, key);
    }
}

impl<'a, H: Hash> Scram<'a, H> {
    /// Uses the key in `store` if it is still right. Otherwise, the exchange derives the key and saves it there.
    ///
    /// The derivation is nearly all the work of SCRAM. Skipping it changes no message, and the broker still has to prove that
    /// it knows the password. A store holds one key, so give each password and cluster its own. Exchanges that begin before
    /// the key is saved each derive it.
    ///
    /// ```
    /// use core::cell::Cell;
    /// use kafka_codec::session::sasl::{Mechanism, Scram, ScramKey, Sha256};
    ///
    /// # let random = || [7; 15];
    /// let key = Cell::new(ScramKey::NONE);
    /// // Each connection needs a new mechanism, with new random bytes.
    /// let mechanism = || Scram::<Sha256>::new("user", "secret", random()).keeping(&key);
    /// # assert_eq!(mechanism().name(), "SCRAM-SHA-256");
    /// ```
    ///
    /// With a `Mutex`, which needs the feature `std`, the mechanism is `Send`:
    ///
    /// ```
    /// # #[cfg(feature = "std")] {
    /// use kafka_codec::session::sasl::{Mechanism, Scram, ScramKey, Sha256};
    /// use std::sync::Mutex;
    ///
    /// static KEY: Mutex<ScramKey> = Mutex::new(ScramKey::NONE);
    ///
    /// fn mechanism(random: [u8; 15]) -> impl Mechanism + Send {
    ///     Scram::<Sha256>::new("user", "secret", random).keeping(&KEY)
    /// }
    /// # }
    /// ```
    #[doc(alias("cache", "salted password"))]
    pub const fn keeping<S: ScramKeyStore>(self, store: &'a S) -> KeepingScram<'a, H, S> {
        KeepingScram { scram: self, store }
    }
}

/// The mechanism that [`Scram::keeping`] returns.
pub struct KeepingScram<'a, H, S> {
    scram: Scram<'a, H>,
    store: &'a S,
}

impl<H: Hash, S: ScramKeyStore> KeepingScram<'_, H, S> {
    /// Returns what [`Scram::with_progress`] needs to continue this exchange. Call `keeping` again after that.
    ///
    /// If the password changes in between, drop the progress. Otherwise, a key that is derived from both passwords can be
    /// saved as that of the new one.
    pub fn into_progress(self) -> ScramProgress {
        self.scram.progress
    }

    /// Loads the key if the derivation is about to begin, and saves it if the derivation has ended. Returns `None` for a
    /// malformed challenge, which the exchange then refuses.
    #[inline(never)] // Its buffers are off the stack while the proof is computed.
    fn use_store(&mut self, challenge: &[u8]) -> Option<()> {
        let Scram { password, progress, .. } = &mut self.scram;
        let challenge = Challenge::parse(str::from_utf8(challenge).ok()?).ok()?;
        match &progress.state {
            State::Prove => {
                let kept = self.store.load();
                let key = kept.0.first_chunk()?;
                if ScramKey::new::<H>(key, password, &challenge).0 == kept.0 {
                    progress.state = State::Derive(Derivation { left: 0, last: *key, key: *key });
                }
            }
            // The key is saved before the broker has accepted it, since the connection may not outlast the derivation.
            State::Derive(Derivation { left: 0, key, .. }) => {
                self.store.save(ScramKey::new::<H>(key, password, &challenge));
            }
            _ => {}
        }
        Some(())
    }

    #[inline(never)] // Its buffers are off the stack while the store is used.
    fn step(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step> {
        self.scram.respond(challenge, out)
    }
}

impl<H: Hash, S: ScramKeyStore> Mechanism for KeepingScram<'_, H, S> {
    fn name(&self) -> &str {
        H::NAME
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Result<Step> {
        if let Some(challenge) = challenge {
            self.use_store(challenge);
        }
        self.step(challenge, out)
    }
}

#[cfg(test)]
mod tests {
    use super::super::tests::{CLIENT_FINAL, RANDOM, SERVER_FINAL, SERVER_FIRST};
    use super::super::{Sha256, Sha512, broken};
    use super::*;
    use std::vec::Vec;

    fn begun<'a, H: Hash + 'a>(password: &'a str, store: &'a impl ScramKeyStore) -> impl Mechanism {
        let mut scram = Scram::<H>::new("user", password, RANDOM).keeping(store);
        assert!(matches!(scram.respond(None, &mut [0; 64]), Ok(Step::Send(_))));
        scram
    }

    /// Returns the proof for `challenge`, and `true` if that took a derivation.
    fn prove(scram: &mut impl Mechanism, challenge: &str) -> (Vec<u8>, bool) {
        let mut out = [0xa5; 200];
        match scram.respond(Some(challenge.as_bytes()), &mut out).unwrap() {
            Step::Send(len) => (out[..len].to_vec(), false),
            Step::Busy => (prove(scram, challenge).0, true),
            Step::Done => panic!("sends nothing"),
        }
    }

    /// Returns the key of the exchange in RFC 7677.
    fn derived() -> ScramKey {
        let store = Cell::new(ScramKey([0xa5; _]));
        let proof = prove(&mut begun::<Sha256>("pencil", &store), SERVER_FIRST);
        assert_eq!(proof, (CLIENT_FINAL.into(), true));
        store.get()
    }

    #[test]
    fn a_kept_key_gives_the_same_proof_and_the_broker_is_still_checked() {
        struct ReadOnly(ScramKey);
        impl ScramKeyStore for ReadOnly {
            fn load(&self) -> ScramKey {
                self.0
            }
            fn save(&self, _: ScramKey) {
                panic!("saves the key again");
            }
        }
        let (store, out) = (ReadOnly(derived()), &mut [0; 200]);
        let forged = SERVER_FINAL.replace("v=6", "v=7");
        for (signature, expected) in [(SERVER_FINAL, Ok(Step::Done)), (&forged, Err(broken(0)))] {
            let mut scram = begun::<Sha256>("pencil", &store);
            assert_eq!(prove(&mut scram, SERVER_FIRST), (CLIENT_FINAL.into(), false));
            assert_eq!(scram.respond(Some(signature.as_bytes()), out), expected);
        }
        for wrong in ["", &SERVER_FIRST.replace("r=r", "r=x"), &SERVER_FIRST.replace("4096", "0")] {
            let step = begun::<Sha256>("pencil", &store).respond(Some(wrong.as_bytes()), out);
            assert_eq!(step, Err(broken(0)), "{wrong}");
        }
    }

    #[test]
    fn damage_in_any_byte_leads_to_a_derivation() {
        let key = derived();
        for index in 0..ScramKey::LEN {
            let mut store = Cell::new(key);
            store.get_mut().0[index] ^= 1 << (index % 8);
            let step = begun::<Sha256>("pencil", &store)
                .respond(Some(SERVER_FIRST.as_bytes()), &mut [0; 200]);
            assert_eq!(step, Ok(Step::Busy), "{index}");
        }
    }

    #[test]
    fn another_password_salt_count_or_hash_replaces_the_key() {
        fn check<H: Hash>(key: ScramKey, password: &str, challenge: &str) {
            let (store, mut plain) = (Cell::new(key), Scram::<H>::new("user", password, RANDOM));
            plain.respond(None, &mut [0; 64]).unwrap();
            let (expected, _) = prove(&mut plain, challenge);
            for derives in [true, false] {
                let proof = prove(&mut begun::<H>(password, &store), challenge);
                assert_eq!(proof, (expected.clone(), derives));
            }
        }
        let key = derived();
        check::<Sha256>(key, "pencim", SERVER_FIRST);
        check::<Sha256>(key, "pencil", &SERVER_FIRST.replace("s=W", "s=X"));
        check::<Sha256>(key, "pencil", &SERVER_FIRST.replace("4096", "4097"));
        check::<Sha512>(key, "pencil", SERVER_FIRST);
    }

    #[test]
    #[cfg(feature = "std")]
    fn threads_share_a_key() {
        let key = Arc::new(Mutex::new(ScramKey::NONE));
        for derives in [true, false] {
            let mut scram = begun::<Sha256>("pencil", &key);
            let proof = std::thread::scope(|scope| {
                scope.spawn(move || prove(&mut scram, SERVER_FIRST)).join()
            });
            assert_eq!(proof.unwrap(), (CLIENT_FINAL.into(), derives));
        }
    }

    #[test]
    fn the_key_is_not_printed() {
        assert_eq!(std::format!("{:#?}", ScramKey([7; _])), "ScramKey(..)");
    }
}
