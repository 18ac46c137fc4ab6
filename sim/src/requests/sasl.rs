//! SaslHandshake and SaslAuthenticate.

use super::call::{Call, Handled, encode};
use super::pending::Outcome;
use crate::error::Result;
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
        (ApiKey::SASL_HANDSHAKE, login) => !matches!(login, Login::Begun(_)),
        (ApiKey::SASL_AUTHENTICATE, login) => login != Login::Required,
        (_, login) => matches!(login, Login::None | Login::Done),
    };
    if is_allowed {
        return None;
    }
    // Brokers answer with an empty response, and close the connection at the next request.
    let is_first = matches!(std::mem::replace(login, Login::Failed), Login::Begun(_));
    let empty = || encode(|buffer| Ok(call.frame().respond_with(buffer, |_| Ok(()))?.len()));
    Some(empty().ok().filter(|_| is_first).unwrap_or(Outcome::Close))
}

/// Ends a step of a login with its next state or an error, and returns the error code.
fn end_step(state: &mut State, call: &Call, next: Result<Login>) -> i16 {
    let login = state.sasl.login(call.origin().connection);
    if matches!(login, Login::Required | Login::Begun(_)) {
        *login = next.unwrap_or(Login::Failed);
    }
    call.code(next.err().unwrap_or(ErrorCode::None))
}

pub(super) fn sasl_handshake(state: &mut State, call: &Call) -> Handled {
    let request: SaslHandshakeRequest = call.decode()?;
    let (next, enabled) = if *state.sasl.login(call.origin().connection) == Login::Required {
        let enabled = state.sasl.mechanisms().to_vec();
        let chosen = enabled.iter().find(|known| known.name() == request.mechanism);
        (chosen.copied().map(Login::Begun).ok_or(ErrorCode::UnsupportedSaslMechanism), enabled)
    } else {
        (Err(ErrorCode::IllegalSaslState), Vec::new())
    };
    let error_code = end_step(state, call, next);
    let mechanisms = call.list(enabled.iter().map(|mechanism| mechanism.name()));
    call.respond(&new!(SaslHandshakeResponse { error_code, mechanisms }))
}

pub(super) fn sasl_authenticate(state: &mut State, call: &Call) -> Handled {
    let request: SaslAuthenticateRequest = call.decode()?;
    let lengths = state.apis.scram_lengths();
    let (message, next) =
        match state.sasl.authenticate(call.origin().connection, request.auth_bytes, lengths) {
            Ok((message, login)) => (message, Ok(login)),
            Err(error) => (String::new(), Err(error)),
        };
    let error_code = end_step(state, call, next);
    call.respond(&new!(SaslAuthenticateResponse { error_code, auth_bytes: message.as_bytes() }))
}
