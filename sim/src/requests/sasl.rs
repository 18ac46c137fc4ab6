//! Logins with SASL/PLAIN.

use super::call::{Call, Handled, encode};
use super::pending::Outcome;
use crate::sasl::Login;
use crate::state::State;
use kafka_codec::api::sasl_authenticate::*;
use kafka_codec::api::sasl_handshake::*;
use kafka_codec::{ApiKey, ErrorCode};

/// Returns the outcome of a request that is not allowed at this point of the login, or `None` if it is.
pub(super) fn stop(state: &mut State, call: &Call, api: ApiKey) -> Option<Outcome> {
    let login = state.sasl.login(call.origin().connection);
    let is_allowed = match (api, *login) {
        (_, Login::Failed) => false,
        (ApiKey::API_VERSIONS, _) => true,
        (ApiKey::SASL_HANDSHAKE, login) => login != Login::Plain,
        (ApiKey::SASL_AUTHENTICATE, login) => login != Login::Required,
        (_, login) => matches!(login, Login::None | Login::Done),
    };
    if is_allowed {
        return None;
    }
    // Brokers answer with an empty response, and close the connection at the next request.
    let is_first = std::mem::replace(login, Login::Failed) == Login::Plain;
    let empty = || encode(|buffer| Ok(call.frame().respond_with(buffer, |_| Ok(()))?.len()));
    Some(empty().ok().filter(|_| is_first).unwrap_or(Outcome::Close))
}

/// Ends a step of a login, which fails if there is an error.
fn end_step(state: &mut State, call: &Call, error: ErrorCode, next: Login) -> i16 {
    let login = state.sasl.login(call.origin().connection);
    if matches!(login, Login::Required | Login::Plain) {
        *login = if error.is_error() { Login::Failed } else { next };
    }
    call.code(error)
}

pub(super) fn sasl_handshake(state: &mut State, call: &Call) -> Handled {
    let request: SaslHandshakeRequest = call.decode()?;
    let (error, mechanisms) = match (*state.sasl.login(call.origin().connection), request.mechanism)
    {
        (Login::Required, "PLAIN") => (ErrorCode::None, &["PLAIN"][..]),
        (Login::Required, _) => (ErrorCode::UnsupportedSaslMechanism, &["PLAIN"][..]),
        _ => (ErrorCode::IllegalSaslState, &[][..]),
    };
    let error_code = end_step(state, call, error, Login::Plain);
    call.respond(&new!(SaslHandshakeResponse { error_code, mechanisms: mechanisms.into() }))
}

pub(super) fn sasl_authenticate(state: &mut State, call: &Call) -> Handled {
    let request: SaslAuthenticateRequest = call.decode()?;
    // The text has three parts: the name to act as, the name to log in with, and the password.
    let given: Vec<_> = request.auth_bytes.split(|byte| *byte == 0).skip(1).collect();
    let mut users = state.settings().users.iter();
    let is_user = users.any(|(name, secret)| given == [name.as_bytes(), secret.as_bytes()]);
    let error = match *state.sasl.login(call.origin().connection) {
        Login::Plain if is_user => ErrorCode::None,
        Login::Plain => ErrorCode::SaslAuthenticationFailed,
        _ => ErrorCode::IllegalSaslState,
    };
    let error_code = end_step(state, call, error, Login::Done);
    call.respond(&new!(SaslAuthenticateResponse { error_code }))
}
