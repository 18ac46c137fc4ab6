//! The SASL mechanisms. Each has a function of its own, so that a program links only the one that it names.

use crate::code::*;
use crate::handle::{Handle, enter};
use crate::pointers::{input, text};
use core::cell::{Cell, RefCell};
use core::ffi::{c_char, c_int, c_void};
use core::ptr;
use kafka_codec::session::sasl::Hash;
use kafka_codec::{Error, ErrorKind, SessionFault};
use kafka_sensor::sasl::{KeepingScram, Mechanism, Plain, Scram, ScramKey, Sha256, Sha512, Step};

/// The size of the memory for kafka_sensor_keep_scram_key().
pub const KAFKA_SENSOR_SCRAM_KEY_SIZE: usize = 80;
const _: () = assert!(KAFKA_SENSOR_SCRAM_KEY_SIZE == ScramKey::LEN);

/// Fills `buffer` with `size` bytes from a cryptographically secure generator. Returns 0, or any other number for a failure.
pub type RandomCallback =
    Option<unsafe extern "C" fn(context: *mut c_void, buffer: *mut u8, size: usize) -> c_int>;

/// Authenticates the following connections with SASL PLAIN, which sends the password in clear text. Use it only with TLS.
///
/// Ownership: The sensor keeps the pointers to the strings.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_set_sasl_plain(
    sensor: *mut Handle,
    username: *const c_char,
    password: *const c_char,
) -> c_int {
    // SAFETY: The caller passes a sensor, and keeps the strings valid.
    respond(|| unsafe {
        let mut state = enter(sensor)?;
        let (username, password) = (text(username)?, text(password)?);
        state.login = Some(Login {
            username,
            password,
            random: None,
            context: ptr::null_mut(),
            lend: lend_plain,
        });
        Ok(KAFKA_SENSOR_OK)
    })
}

/// Authenticates the following connections with SCRAM-SHA-256. For each, the sensor calls `random`. Deriving the key from the
/// password takes a small microcontroller seconds, which kafka_sensor_keep_scram_key() saves in all wakes but the first.
/// On a Cortex-M0, a call that connects needs about 3.9 KB of stack.
///
/// Redpanda's challenges are long, so give kafka_sensor_open() a buffer of 640 bytes for it, instead of 512.
///
/// Ownership: The sensor keeps the pointers to the strings, and `context`, which may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_set_sasl_scram_sha256(
    sensor: *mut Handle,
    username: *const c_char,
    password: *const c_char,
    random: RandomCallback,
    context: *mut c_void,
) -> c_int {
    // SAFETY: The contract is the same.
    unsafe { set_scram::<Sha256>(sensor, username, password, random, context) }
}

/// Authenticates the following connections with SCRAM-SHA-512, which Amazon MSK requires. Otherwise like
/// kafka_sensor_set_sasl_scram_sha256(), so Redpanda needs a buffer of 640 bytes. On a Cortex-M0, a call that connects needs about
/// 5.2 KB of stack. A program links only the hash that it names.
///
/// Ownership: The sensor keeps the pointers to the strings, and `context`, which may be NULL.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_set_sasl_scram_sha512(
    sensor: *mut Handle,
    username: *const c_char,
    password: *const c_char,
    random: RandomCallback,
    context: *mut c_void,
) -> c_int {
    // SAFETY: The contract is the same.
    unsafe { set_scram::<Sha512>(sensor, username, password, random, context) }
}

/// Keeps the key that SCRAM derives from the password in `key`, which has `size` bytes, and at least KAFKA_SENSOR_SCRAM_KEY_SIZE.
/// Put it in RAM that a deep sleep retains, and call this after each kafka_sensor_open(), before or after setting the mechanism.
///
/// The bytes need no alignment and no initial value, since they check themselves. If they are damaged or the password has
/// changed, the sensor derives the key again, which has to fit into the timeout of one call.
/// Keep them as secret as the password, since they suffice to authenticate.
///
/// Returns KAFKA_SENSOR_ERROR_ARGUMENT if `size` is too small.
///
/// Ownership: The sensor keeps the pointer, and uses the bytes in calls that connect. Between calls, the program may copy or
/// erase them. They must not lie in the memory of a sensor or a subscription.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_sensor_keep_scram_key(
    sensor: *mut Handle,
    key: *mut c_void,
    size: usize,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a sensor.
        let mut state = unsafe { enter(sensor)? };
        if size < ScramKey::LEN || state.overlaps(sensor, key, ScramKey::LEN) {
            return Err(ARGUMENT);
        }
        // SAFETY: The caller keeps the bytes valid. A key has their layout, and as a cell, it may change between calls.
        state.scram_key = Some(unsafe { input(key.cast::<Cell<ScramKey>>())? });
        Ok(KAFKA_SENSOR_OK)
    })
}

/// The caller's memory for SCRAM's key, if any.
pub(crate) type KeptKey = Option<&'static Cell<ScramKey>>;

/// Sets SCRAM with the hash `H`. The arguments are as [`kafka_sensor_set_sasl_scram_sha256`] requires.
unsafe fn set_scram<H: Hash>(
    sensor: *mut Handle,
    username: *const c_char,
    password: *const c_char,
    random: RandomCallback,
    context: *mut c_void,
) -> c_int {
    // SAFETY: The caller passes a sensor, and keeps the strings and the callback valid.
    respond(|| unsafe {
        let mut state = enter(sensor)?;
        let (username, password) = (text(username)?, text(password)?);
        random.ok_or(NULL)?;
        state.login = Some(Login { username, password, random, context, lend: lend_scram::<H> });
        Ok(KAFKA_SENSOR_OK)
    })
}

/// The credentials, with the mechanism for them.
pub(crate) struct Login {
    username: &'static str,
    password: &'static str,
    random: RandomCallback,
    context: *mut c_void,
    /// Calls its last argument with the mechanism. So only a program with SCRAM has the state of an exchange on its stack.
    lend: fn(&Self, KeptKey, &mut dyn FnMut(Lent<'_>)),
}

impl Login {
    /// Returns the result of `run` with the mechanism, or with `None` without a login.
    pub(crate) fn with(
        login: Option<&Self>,
        key: KeptKey,
        mut run: impl FnMut(Option<Lent<'_>>) -> Result<c_int>,
    ) -> Result<c_int> {
        let Some(login) = login else { return run(None) };
        let mut result = Err(KAFKA_SENSOR_ERROR_OTHER);
        (login.lend)(login, key, &mut |mechanism| result = run(Some(mechanism)));
        result
    }

    /// Replaces `exchange` with a new one, or with `None` if there are no random bytes.
    #[inline(never)] // Its copies of the exchange are off the stack while the hashes are computed.
    fn begin_scram<'k, H: Hash>(
        &self,
        key: &'k KeptKey,
        exchange: &mut Option<KeepingScram<'k, H, KeptKey>>,
    ) {
        let mut nonce = [0; _];
        let result = self.random.map(|random| {
            // SAFETY: The callback is valid, and so is the buffer.
            unsafe { random(self.context, nonce.as_mut_ptr(), size_of_val(&nonce)) }
        });
        *exchange = (result == Some(0))
            .then(|| Scram::new(self.username, self.password, nonce).keeping(key));
    }
}

type Response = core::result::Result<Step, Error>;
type Respond<'m> = &'m dyn Fn(Option<&[u8]>, &mut [u8]) -> Response;

/// Any mechanism, so that the sensor's loop is compiled once for all. It starts a new exchange whenever it gets no challenge.
#[derive(Clone, Copy)]
pub(crate) struct Lent<'m> {
    name: &'static str,
    respond: Respond<'m>,
}

impl Mechanism for Lent<'_> {
    fn name(&self) -> &str {
        self.name
    }

    fn respond(&mut self, challenge: Option<&[u8]>, out: &mut [u8]) -> Response {
        (self.respond)(challenge, out)
    }
}

fn lend_plain(login: &Login, _: KeptKey, run: &mut dyn FnMut(Lent<'_>)) {
    let Login { username, password, .. } = *login;
    run(Lent {
        name: "PLAIN",
        respond: &|challenge, out| Plain { username, password }.respond(challenge, out),
    });
}

fn lend_scram<H: Hash>(login: &Login, key: KeptKey, run: &mut dyn FnMut(Lent<'_>)) {
    const FAILURE: Error = Error::new(ErrorKind::Session(SessionFault::Authentication), 0);
    let exchange = RefCell::new(None);
    let respond: Respond<'_> = &|challenge, out| {
        let mut exchange = exchange.try_borrow_mut().map_err(|_| FAILURE)?;
        if challenge.is_none() {
            login.begin_scram::<H>(&key, &mut exchange);
        }
        exchange.as_mut().ok_or(FAILURE)?.respond(challenge, out)
    };
    run(Lent { name: H::NAME, respond });
}
