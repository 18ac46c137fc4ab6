//! The SASL mechanisms. Each has a function of its own, so that a program links only those that it names.

use crate::arena::Block;
use crate::client::{Client, State, configure, enter};
use crate::code::*;
use crate::pointers::{array, input, text};
use core::ffi::{c_char, c_int, c_void};
use core::ptr;

use kafka_edge::{Login, OauthBearer};

/// Returns the current OAuth token as a string, or NULL if there is none yet. The string must stay unchanged until
/// kafka_edge_process() returns.
pub type TokenCallback = Option<unsafe extern "C" fn(context: *mut c_void) -> *const c_char>;

/// The source of tokens, in the client's memory.
struct Tokens {
    callback: unsafe extern "C" fn(*mut c_void) -> *const c_char,
    context: *mut c_void,
    extensions: &'static [(&'static str, &'static str)],
}

/// Authenticates with SASL PLAIN, which sends the password in clear text. Use it only with TLS.
///
/// This also works after kafka_edge_start(), to correct the credentials. The client then retries at once. Otherwise, it retries a
/// failed authentication after one to two minutes.
///
/// Ownership: The strings are copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_set_sasl_plain(
    kafka: *mut Client,
    username: *const c_char,
    password: *const c_char,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the strings for the call.
        let (mut state, secrets) = unsafe { (enter(kafka)?, secrets(username, password, &0)) };
        set_login(&mut state, secrets, |username, password, _| Login::plain(username, password))
    })
}

/// Authenticates with SCRAM-SHA-256. Otherwise like kafka_edge_set_sasl_plain().
///
/// `random` points to 16 bytes from a random number generator. If they repeat after a restart and there is no TLS, an attacker with
/// a recorded login can pretend to be the broker. A microcontroller computes for about a second, in many short calls of
/// kafka_edge_process().
///
/// Ownership: The strings and `random` are copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_set_sasl_scram_sha256(
    kafka: *mut Client,
    username: *const c_char,
    password: *const c_char,
    random: *const u8,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the strings and 16 bytes for the call.
        let (mut state, secrets) =
            unsafe { (enter(kafka)?, secrets(username, password, random.cast())) };
        set_login(&mut state, secrets, |username, password, random| {
            Login::scram_sha256(username, password, random)
        })
    })
}

/// Authenticates with SCRAM-SHA-512. Otherwise like kafka_edge_set_sasl_scram_sha256(), but several times as slow.
///
/// Ownership: The strings and `random` are copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_set_sasl_scram_sha512(
    kafka: *mut Client,
    username: *const c_char,
    password: *const c_char,
    random: *const u8,
) -> c_int {
    respond(|| {
        // SAFETY: The caller passes a client, and lends the strings and 16 bytes for the call.
        let (mut state, secrets) =
            unsafe { (enter(kafka)?, secrets(username, password, random.cast())) };
        set_login(&mut state, secrets, |username, password, random| {
            Login::scram_sha512(username, password, random)
        })
    })
}

/// Reads the arguments of a mechanism. The pointers are as the module `pointers` requires.
unsafe fn secrets<'s, R: Copy>(
    username: *const c_char,
    password: *const c_char,
    random: *const R,
) -> Result<(&'s str, &'s str, R)> {
    // SAFETY: The contract is the same.
    unsafe { Ok((text(username)?, text(password)?, *input(random)?)) }
}

fn set_login<R>(
    state: &mut State,
    secrets: Result<(&str, &str, R)>,
    login: impl for<'s> FnOnce(&'s str, &'s str, R) -> Login<'s>,
) -> Result<c_int> {
    if let Ok((running, _)) = state.running() {
        let (username, password, random) = secrets?;
        running.poller.kafka().set_login(login(username, password, random));
        return Ok(KAFKA_EDGE_OK);
    }
    state.configure(|setup| {
        let (username, password, random) = secrets?;
        let (username, password) =
            (setup.block.copy_text(username)?, setup.block.copy_text(password)?);
        setup.options = setup.options.sasl(login(username, password, random));
        Ok(())
    })
}

/// Authenticates with OAUTHBEARER, which sends a token in clear text. Use it only with TLS. Since tokens expire, the client calls
/// `token` for each connection. A token that is NULL or not UTF-8 counts as a failed authentication, which is retried after the
/// usual backoff, of up to 10 seconds by default. kafka_edge_retry_now() ends that when the program gets a token.
///
/// `extensions` has `count` strings, which alternate between keys and values. It may be NULL if `count` is 0.
///
/// Ownership: The client uses `context`, which may be NULL, until kafka_edge_close(). The extensions are copied.
/// Threads: One at a time.
#[unsafe(no_mangle)]
pub unsafe extern "C" fn kafka_edge_set_sasl_oauthbearer(
    kafka: *mut Client,
    token: TokenCallback,
    context: *mut c_void,
    extensions: *const *const c_char,
    count: usize,
) -> c_int {
    // SAFETY: The caller passes a client, and lends the strings for the call.
    unsafe {
        configure(kafka, |setup| {
            let callback = token.ok_or(KAFKA_EDGE_ERROR_NULL)?;
            let extensions = copy_pairs(&mut setup.block, array(extensions, count)?)?;
            let tokens =
                ptr::from_ref(setup.block.put(Tokens { callback, context, extensions })?);
            let login = Login::oauth_bearer_with(tokens.expose_provenance(), lend_token);
            setup.options = setup.options.sasl(login);
            Ok(())
        })
    }
}

/// Copies keys and values. The pointers are as the module `pointers` requires.
unsafe fn copy_pairs(
    block: &mut Block,
    strings: &[*const c_char],
) -> Result<&'static [(&'static str, &'static str)]> {
    let (pairs, []) = strings.as_chunks() else { return Err(KAFKA_EDGE_ERROR_ARGUMENT) };
    let copies = block.repeat(pairs.len(), ("", ""))?;
    for (copy, &[key, value]) in copies.iter_mut().zip(pairs) {
        // SAFETY: The contract is the same.
        let (key, value) = unsafe { (text(key)?, text(value)?) };
        *copy = (block.copy_text(key)?, block.copy_text(value)?);
    }
    Ok(copies)
}

fn lend_token(address: usize, log_in: &mut dyn FnMut(OauthBearer<'_>)) {
    // SAFETY: The address is that of the `Tokens` in the memory of the client that calls this.
    let Tokens { callback, context, extensions } =
        unsafe { &*ptr::with_exposed_provenance(address) };
    // SAFETY: The callback and its context are valid until the client is closed, and its result until the call returns.
    if let Ok(token) = unsafe { text(callback(*context)) } {
        log_in(OauthBearer { token, extensions });
    }
}
