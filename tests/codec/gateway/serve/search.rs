//! A client's view of the time in which the gateway searches for its broker.

use super::broker::{Host, SCRAM_FIRST};
use super::logins::{PASSWORD, login_with, own_login, world};
use super::*;
use embedded_io_async::ErrorKind;

/// Returns the requests whose responses make a client ready: ApiVersions, and a login with one round or two.
fn openings() -> [Vec<u8>; 2] {
    let scram = login_with(&[SCRAM_FIRST, format!("c={PASSWORD}").as_bytes()]);
    [own_login(), scram].map(|login| [api_versions(), login].concat())
}

/// Returns `true` if a client of broker 2 gets all responses to its opening. It then sends a record with acks 0.
fn gets_ready(world: &World, opening: &[u8]) -> bool {
    let served = world.serve(19_003, Client::timed([(0, opening.into()), (60_000, record(0))]));
    let is_ready = served.response_ms.len() == frames(opening).len();
    assert_eq!(world.take_stored(), if is_ready { vec![2] } else { vec![] }, "{}", served.end);
    assert_eq!(served.end.needs_reset(), !is_ready);
    assert!(served.response_ms.iter().all(|at| *at < 60_000));
    is_ready
}

#[test]
fn the_port_of_an_unreachable_broker_never_looks_ready() {
    for opening in openings().into_iter().chain([api_versions()]) {
        for dead in [None, Some(Host::Blackhole), Some(Host::Frozen), Some(Host::Closing)] {
            let world = world(None, 0);
            world.cluster().password.take_if(|_| opening == api_versions());
            world.cluster().hosts.remove("b2");
            world.cluster().hosts.extend(dead.map(|host| ("b2".into(), host)));
            // The first attempt finds the table empty, as after a reboot.
            assert!((0..5).all(|_| !gets_ready(&world, &opening)));
            world.cluster().hosts.insert("b2".into(), Host::Broker(2));
            assert!((0..2).any(|_| gets_ready(&world, &opening)));
        }
    }
}

#[test]
fn the_port_of_a_crashed_broker_stays_unready_while_clients_learn_that_it_is_gone() {
    for opening in openings().into_iter().chain([api_versions()]) {
        let world = world(None, 0);
        world.cluster().password.take_if(|_| opening == api_versions());
        world.cluster().hosts.remove("b2");
        assert!((0..5).all(|_| !gets_ready(&world, &opening)));
        world.cluster().remove(2);
        assert!((0..20).all(|_| !gets_ready(&world, &opening)));
        // A client that knows no other port has to find the cluster in the end.
        let client = || Client::sending([opening.clone(), metadata_request(12)]);
        assert!((0..10).any(|_| world.serve(19_003, client()).end == End::Closed));
    }
}

#[test]
fn a_client_that_logs_in_finds_its_broker_after_a_move_and_after_a_reboot() {
    for (opening, read_len) in openings().into_iter().flat_map(|it| [(it.clone(), 1), (it, 700)]) {
        let world = world(None, 0);
        world.cluster().read_len = read_len;
        let attempts = || [(); 2].map(|()| gets_ready(&world, &opening));
        assert_eq!(attempts(), [false, true]);
        world.cluster().remove(2);
        world.cluster().add(2, "new");
        world.cluster().dialled.clear();
        assert_eq!(attempts(), [false, true]);
        // By now, the gateway knows that it cannot ask before the login.
        assert_eq!(world.cluster().dialled, ["b2", "b1", "new"]);
        world.reboot();
        world.cluster().answers_strangers = true;
        assert_eq!(attempts(), [false, true]);
    }
}

#[test]
fn a_login_at_the_right_broker_completes_after_a_reboot() {
    for opening in openings() {
        let world = World::new("b2", &[1, 2]);
        world.cluster().password = Some(PASSWORD);
        assert!(gets_ready(&world, &opening));
        let received = || world.serve(19_003, Client::sending([opening.clone()])).received;
        let usual = received();
        world.reboot();
        assert_eq!(received(), usual);
    }
}

#[test]
fn a_client_learns_of_its_wrong_password_from_any_broker() {
    let served = world(None, 0).serve(19_003, Client::sending([login_with(&[b"wrong"])]).staying());
    assert_eq!(served.response_ms.len(), 2);
}

#[test]
fn a_broker_that_hangs_after_a_login_is_passed_over_like_a_silent_one() {
    let hanging = |password| {
        let world = world(password, 0);
        world.cluster().hosts.insert("b1".into(), Host::Hanging);
        world
    };
    let served = hanging(Some(PASSWORD)).serve(FIRST, Client::sending([api_versions(), record(1)]));
    assert_eq!((served.end, served.took_ms / 1_000), (End::Closed, 10));

    // A client's own login cannot move, so its next connection is served. Java repeats ApiVersions after its login.
    for request in [api_versions(), record(1)] {
        let world = hanging(None);
        let serve = || world.serve(FIRST, Client::sending([own_login(), request.clone()]));
        let [first, second] = [serve(), serve()];
        assert_eq!((first.took_ms / 1_000, second.end), (11, End::Closed));
    }
}

/// Returns worlds whose first address keeps the gateway waiting, each at another step.
fn silent_worlds() -> [World; 4] {
    let login = Some(PASSWORD);
    [(Host::Blackhole, None), (Host::Frozen, None), (Host::Frozen, login), (Host::Hanging, login)]
        .map(|(host, password)| {
            let world = world(password, 0);
            world.cluster().password = password;
            world.cluster().hosts.insert("b1".into(), host);
            world
        })
}

#[test]
fn the_search_ends_with_a_client_that_leaves() {
    for (client, end) in [
        (&[][..], End::Closed),
        (&[(0, record(0)[..7].to_vec())], End::Truncated),
        (&[(0, record(0)[..20].to_vec())], End::Truncated),
        (&[(0, api_versions())], End::Client(ErrorKind::ConnectionAborted)),
    ] {
        for world in silent_worlds() {
            let served = world.serve(FIRST, Client::timed(client.to_vec()).leaving_at(3_000));
            assert_eq!((served.end, served.took_ms), (end, 3_000));
        }
    }
}

#[test]
fn the_search_goes_on_for_the_requests_of_a_client_that_has_left() {
    for requests in [vec![record(0)], vec![api_versions(), record(0)]] {
        for world in silent_worlds() {
            let served = world.serve(19_003, Client::sending(requests.clone()).leaving_at(3_000));
            assert_eq!((served.end, world.take_stored()), (End::Closed, vec![2]));
        }
    }
}

#[test]
fn impatient_clients_get_past_a_silent_address() {
    // The later times end the attempt at the second address, which is not to blame.
    for patience_ms in [3_000, 10_010, 10_030, 10_070] {
        for world in silent_worlds() {
            let serve =
                || world.serve(FIRST, Client::sending([api_versions()]).leaving_at(patience_ms));
            serve();
            assert!(matches!(serve().response_ms[..], [..200]));
        }
    }
}
