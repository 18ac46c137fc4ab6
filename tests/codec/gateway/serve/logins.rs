//! The gateway logs in for its clients, or lets them do so.

use super::broker::Host;
use super::*;
use crate::refusals::malformed;
use embassy_futures::join::join;
use kafka_codec::api::api_versions::ApiVersionsResponse;
use kafka_codec::api::create_delegation_token::CreateDelegationTokenRequest;
use kafka_codec::api::sasl_authenticate::SaslAuthenticateRequest;
use kafka_codec::api::sasl_handshake::SaslHandshakeRequest;
use kafka_codec::gateway::Site;

pub(super) const PASSWORD: &str = "open sesame";

/// Returns a world whose brokers demand a login, and whose gateway has this password.
pub(super) fn world(password: Option<&'static str>, session_ms: i64) -> World {
    let world = World::new("b1,b2", &[1, 2]);
    world.password.set(password);
    world.cluster().password = Some(PASSWORD);
    world.cluster().session_ms = session_ms;
    world
}

pub(super) fn own_login() -> Vec<u8> {
    login_with(&[PASSWORD.as_bytes()])
}

pub(super) fn login_with(tokens: &[&[u8]]) -> Vec<u8> {
    let mut requests = encode(1, 0, &SaslHandshakeRequest::default());
    for auth_bytes in tokens {
        requests.extend(encode(
            1,
            0,
            &SaslAuthenticateRequest { auth_bytes, ..Default::default() },
        ));
    }
    requests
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
fn a_later_fault_hides_no_refusal_from_the_gateway_or_its_client() {
    for api in [ApiKey::SASL_HANDSHAKE, ApiKey::SASL_AUTHENTICATE] {
        for (code, read_len) in [(58, 1), (58, 700), (0, 700)] {
            for (body, _) in malformed(api, 1, code) {
                let serve = |password, requests| {
                    let world = world(password, 0);
                    world.cluster().last_response = Some((api, body.clone()));
                    world.cluster().read_len = read_len;
                    world.serve(FIRST, Client::sending([requests]))
                };
                let end = serve(Some(PASSWORD), api_versions()).end;
                assert!(matches!(end, End::Login(_) | End::LoginBackoff), "{end}");
                if api == ApiKey::SASL_AUTHENTICATE {
                    assert_eq!(end.to_string().contains("SASL_AUTHENTICATION_FAILED"), code != 0);
                }

                let served = serve(None, own_login());
                let has_passed = served.received.ends_with(&with_size(&[&[0; 4], &body]));
                assert_eq!(has_passed, code != 0, "{}", served.end);
            }
        }
    }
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
fn a_broker_that_refuses_the_password_holds_up_only_its_own_clients() {
    for (refusing, healthy) in [(1, 19_003), (1, FIRST), (2, 19_002), (2, FIRST)] {
        let world = world(Some(PASSWORD), 10_000);
        world.cluster().add(3, "b3");
        ports(&world);
        world.cluster().refusing = Some(refusing);
        world.cluster().dialled.clear();
        let stubborn = async {
            while world.now_ms() < 240_000 {
                let port = 19_001 + refusing as u16;
                let end = world.serving(port, Client::sending([api_versions()])).await.end;
                assert!(matches!(end, End::Login(_) | End::LoginBackoff), "{end}");
            }
        };
        let others = async {
            for _ in 0..20 {
                world.sleep(100).await;
                // Each record after the first needs a renewal.
                let client = Client::timed([0, 6_000, 12_000].map(|at| (at, record(1))));
                assert_eq!(world.serving(healthy, client).await.end, End::Closed);
            }
        };
        world.run(join(stubborn, others));
        let host = format!("b{refusing}");
        let refusals = world.cluster().dialled.iter().filter(|other| **other == host).count();
        assert_eq!((world.take_stored().len(), refusals), (60, 12));
    }
}

#[test]
fn a_password_that_becomes_wrong_everywhere_backs_off_at_each_broker() {
    let world = world(Some(PASSWORD), 0);
    ports(&world);
    let end = |port| world.serve(port, Client::sending([api_versions()])).end;
    world.password.set(Some("wrong password"));
    world.cluster().dialled.clear();
    for port in [FIRST, 19_002, 19_003, 19_007].repeat(25) {
        assert!(matches!(end(port), End::Login(_) | End::LoginBackoff));
    }
    assert!(world.cluster().dialled.len() <= 2 * 8, "{:?}", world.cluster().dialled);

    world.password.set(Some(PASSWORD));
    world.run(world.sleep(30_000));
    assert_eq!([FIRST, 19_002, 19_003].map(end), [End::Closed; 3]);
}

#[test]
fn a_login_that_does_not_fit_names_a_buffer_that_is_enough() {
    for (len, buffer_len) in [(700, 1_024), (1_700, 2_048), (9_000, 2_048), (50_000, 65_536)] {
        let password = Some(&*"p".repeat(len).leak());
        let mut world = world(password, 0);
        world.cluster().password = password;
        world.buffer_len = buffer_len;
        let text = world.serve(FIRST, Client::sending([api_versions()])).end.to_string();
        world.buffer_len = text.split(' ').find_map(|word| word.parse().ok()).unwrap();
        assert!(world.buffer_len < 2 * len + 200, "{text}");
        assert_eq!(ports(&world).len(), 2);
    }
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
