use super::*;

const CLIENTS: usize = 12;
const KINDS: [Kind; 5] = [Kind::Produce, Kind::Upload, Kind::Fetch, Kind::Join, Kind::Other];

/// Lets random clients use `N` connections, which open, serve and fail at random, and checks the schedule after each tick.
fn check<const N: usize>(seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (mut schedule, ports) = (Schedule::<CLIENTS, N>::new(0), random.u16(1..10));
    // The port and the time of each client's request, and the port that each connection's task has connected for.
    let (mut requests, mut connected) = ([None; CLIENTS], [None; N]);
    for _ in 0..3_000 {
        let client = random.usize(..CLIENTS);
        if requests[client].is_none() {
            let (address, port) = (Ipv4Addr::from_bits(client as u32 / 4), random.u16(..ports));
            requests[client] = Some((port, schedule.now()));
            schedule.handle_request(client, address, port, random.choice(KINDS).unwrap());
        }
        for (index, connected) in connected.iter_mut().enumerate() {
            match (schedule.state(index), random.u8(..100)) {
                (State::Wanted, _) => *connected = schedule.begin_opening(index),
                (State::Opening | State::Idle, 0) => schedule.handle_end(index, |client| {
                    assert_eq!(
                        requests[client].take().map(|(port, _)| port),
                        *connected,
                        "seed {seed}"
                    );
                }),
                (State::Opening, ..20) => schedule.handle_idle(index),
                (State::Serving { client, .. }, ..30) => {
                    let (port, _) = requests[client].take().expect("one turn for each request");
                    assert!(port == 0 || Some(port) == *connected, "seed {seed}");
                    schedule.handle_idle(index);
                }
                _ => {}
            }
        }
        schedule.handle_tick();
        for long in [Kind::Upload, Kind::Fetch, Kind::Join] {
            let count = schedule
                .count(|it| matches!(it.state, State::Serving { kind, .. } if kind == long));
            assert!(count < N, "seed {seed}");
        }
        assert!(schedule.opening() <= 4, "seed {seed}");
        let oldest = requests.iter().flatten().map(|(_, since)| schedule.now() - since).max();
        assert!(oldest < Some(30_000), "seed {seed}: a client starves with {N} connections");
    }
}

#[test]
fn each_request_gets_one_turn_at_its_broker_and_no_long_kind_has_all_connections() {
    for seed in 0..50 {
        check::<2>(seed);
        check::<4>(seed);
        check::<7>(seed);
    }
}

#[test]
fn a_stalled_client_is_dropped_only_while_another_is_overdue() {
    let mut schedule = Schedule::<3, 2>::new(0);
    for index in 0..2 {
        schedule.handle_request(index, Ipv4Addr::LOCALHOST, 1 + index as u16, Kind::Produce);
        schedule.begin_opening(index).unwrap();
        schedule.handle_idle(index);
    }
    schedule.handle_wait(0, Awaited::Client);
    (0..200).for_each(|_| schedule.handle_tick());
    schedule.handle_request(2, Ipv4Addr::LOCALHOST, 1, Kind::Produce);
    for _ in 0..OVERDUE / TICK {
        assert_eq!(schedule.verdict(0), Verdict::Continue);
        schedule.handle_tick();
    }
    assert_eq!(
        [0, 1].map(|index| schedule.verdict(index)),
        [Verdict::DropClient(Cut::Stalled), Verdict::Continue]
    );
}

#[test]
fn fetches_beyond_the_share_of_an_address_make_connections_scarce_only_beside_others() {
    let mut schedule = Schedule::<4, 4>::new(0);
    for client in 0..3 {
        schedule.handle_request(client, Ipv4Addr::LOCALHOST, 1, Kind::Fetch);
    }
    assert!(!schedule.are_connections_scarce());
    schedule.handle_request(3, Ipv4Addr::BROADCAST, 1, Kind::Produce);
    schedule.handle_departure(0);
    schedule.handle_request(0, Ipv4Addr::LOCALHOST, 1, Kind::Fetch);
    assert!(schedule.are_connections_scarce());
}
