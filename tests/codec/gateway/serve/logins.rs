//! The gateway logs in for its clients, or lets them do so.

use super::broker::Host;
use super::*;
use embassy_futures::join::join;
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::create_delegation_token::CreateDelegationTokenRequest;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;
use kafka_codec::gateway::Site;

const PASSWORD: &str = "open sesame";

/// Returns a world whose brokers demand a login, and whose gateway has this password.
fn world(password: Option<&'static str>, session_ms: i64) -> World {
    let world = World::new("b1,b2", &[1, 2]);
    world.password.set(password);
    world.cluster().password = Some(PASSWORD);
    world.cluster().session_ms = session_ms;
    world
}

fn own_login() -> Vec<u8> {
    let token = SaslAuthenticateRequest { auth_bytes: PASSWORD.as_bytes(), ..Default::default() };
    [encode(1, 0, &SaslHandshakeRequest::default()), encode(1, 0, &token)].concat()
}

#[test]
fn a_client_without_credentials_reaches_its_broker() {
    assert_eq!(store_through(&world(Some(PASSWORD), 0), 19_003), 2);
}

#[test]
fn an_address_that_fails_the_handshake_is_passed_over() {
    for host in [Host::Frozen, Host::Closing, Host::Tls, Host::Http] {
        let world = world(Some(PASSWORD), 0);
        world.cluster().hosts.insert("b1".into(), host);
        assert_eq!(store_through(&world, FIRST), 2);
    }
}

#[test]
fn a_session_is_renewed_in_its_second_half() {
    for acks in [0, 1] {
        let world = world(Some(PASSWORD), 10_000);
        let served = world.serve(FIRST, Client::timed((0..600).map(|n| (100 * n, record(acks)))));
        assert_eq!((served.end, world.take_stored().len()), (End::Closed, 600));
        let logins = world.cluster().times_of(ApiKey::SASL_AUTHENTICATE);
        assert_eq!(logins.len(), 12);
        assert!(logins.windows(2).all(|pair| (5_000..5_200).contains(&(pair[1] - pair[0]))));
    }
}

#[test]
fn a_session_that_has_ended_in_silence_is_renewed_when_it_is_needed() {
    let world = world(Some(PASSWORD), 10_000);
    let client = Client::timed([(0, record(1)), (60_000, record(0))]).staying();
    assert_eq!((world.serve(FIRST, client).end, world.take_stored().len()), (End::Idle, 2));
    // The third is for the request that confirms the record with acks 0.
    assert_eq!(world.cluster().times_of(ApiKey::SASL_AUTHENTICATE).len(), 3);
}

#[test]
fn all_connections_share_one_backoff_after_a_refusal() {
    let world = world(Some("wrong password"), 0);
    let end = || world.serve(FIRST, Client::sending([api_versions()])).end;
    let expected =
        "the gateway's login has failed: the broker refused with SASL_AUTHENTICATION_FAILED";
    assert!(end().to_string().starts_with(expected), "{}", end());
    let refused = (0..100).filter(|_| end() != End::LoginBackoff).count();
    // Each attempt begins at the next address, in case only one refuses.
    assert!(refused == 7 && world.cluster().dialled == ["b1", "b2"].repeat(4));

    world.password.set(Some(PASSWORD));
    assert!((0..31).any(|_| end() == End::Closed));
    assert_eq!(end(), End::Closed);
}

#[test]
fn a_renewal_respects_the_backoff_and_still_delivers_what_has_passed() {
    let world = world(Some(PASSWORD), 10_000);
    let other = async {
        world.sleep(4_800).await;
        world.password.set(Some("wrong password"));
        world.serving(FIRST, Client::sending([api_versions()])).await.end
    };
    let client = Client::timed([(0, record(0)), (5_500, record(0))]);
    let (served, other) = world.run(join(world.serving(FIRST, client), other));
    assert!(matches!((served.end, other), (End::LoginBackoff, End::Login(_))));
    assert_eq!(world.cluster().times_of(ApiKey::SASL_AUTHENTICATE).len(), 2);
    assert_eq!(world.take_stored().len(), 1);
}

#[test]
fn a_login_that_does_not_fit_says_so() {
    let password = &*"p".repeat(3_000).leak();
    let end = world(Some(password), 0).serve(FIRST, Client::sending([api_versions()])).end;
    assert!(
        end.to_string().starts_with("the gateway's login has failed: buffer is too small"),
        "{end}"
    );
}

#[test]
fn a_gateway_that_logs_in_passes_neither_sasl_nor_tokens() {
    let mut world = world(Some(PASSWORD), 0);
    world.has_filter = false;
    let served = world.serve(FIRST, Client::sending([api_versions()]));
    let body = body_of::<ApiVersionsResponse>(3, &served.received);
    let apis = ApiVersionsResponse::decode(3, body).unwrap().api_keys;
    let missing = (0..50).filter(|key| apis.iter().all(|api| api.api_key != *key));
    assert!(missing.eq([17, 36, 38, 39, 40, 41]));

    for request in [own_login(), encode(2, 0, &CreateDelegationTokenRequest::default())] {
        let end = world.serve(FIRST, Client::sending([request])).end;
        assert!(matches!(end, End::Stopped(stop) if stop.reason == StopReason::UnsupportedApi));
    }
}

#[test]
fn the_login_of_a_client_passes_but_cannot_move_to_another_broker() {
    let world = world(None, 0);
    let end = || world.serve(19_003, Client::sending([api_versions(), own_login(), record(1)])).end;
    assert_eq!([end(), end()], [End::WrongBroker, End::Closed]);
    assert_eq!(world.take_stored(), [2]);
}
