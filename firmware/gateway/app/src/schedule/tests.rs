use super::*;
use crate::cut::Cut;
use std::collections::VecDeque;

const CLIENTS: usize = 12;
const KINDS: [Kind; 5] = [Kind::Produce, Kind::Upload, Kind::Fetch, Kind::Join, Kind::Other];
const PORT: u16 = 1;

fn address(client: u8) -> Ipv4Addr {
    Ipv4Addr::from_bits(u32::from(client) / 4)
}

/// Lets random clients use `N` connections, which open, serve and fail at random. A Fetch may become a poll, and may get a
/// download. A model of each connection checks that requests go only where they may, and that each response goes to its client.
/// Returns the number of downloads.
fn check<const N: usize>(seed: u64) -> usize {
    let mut random = fastrand::Rng::with_seed(seed);
    let (mut schedule, ports) = (Schedule::<CLIENTS, N>::new(0), random.u16(1..10));
    // The port, kind, wholeness and time of each client's request, and the port and the clients of each connection.
    let mut requests = [None; CLIENTS];
    let mut connections = [(); N].map(|()| (None, VecDeque::new()));
    let mut downloads = 0;
    for _ in 0..3_000 {
        let client = random.u8(..CLIENTS as u8);
        if requests[usize::from(client)].is_none() {
            let (port, kind) = (random.u16(..ports), random.choice(KINDS).unwrap());
            requests[usize::from(client)] = Some((port, kind, random.bool(), schedule.now()));
            schedule.handle_request(client, address(client), port, kind);
        }
        schedule.dispatch(|client| requests[usize::from(client)].unwrap().2);
        let kind_of = |client: &u8| requests[usize::from(*client)].unwrap().1;
        let is_downloading =
            |owners: &VecDeque<u8>| owners.front().map(kind_of) == Some(Kind::Download);
        let downloading = connections.iter().filter(|(_, owners)| is_downloading(owners)).count();
        for (index, (connected, owners)) in connections.iter_mut().enumerate() {
            if let Some(sender) = schedule.sender(index).filter(|it| owners.back() != Some(it)) {
                let (port, kind, is_whole, _) = requests[usize::from(sender)].unwrap();
                assert!(port == 0 || Some(port) == *connected, "seed {seed}");
                assert!(
                    kind != Kind::Fetch || downloading < N - 1,
                    "seed {seed}: a Fetch has the last connection"
                );
                for earlier in owners.iter().map(|it| requests[usize::from(*it)].unwrap().1) {
                    match earlier {
                        Kind::Join | Kind::Poll | Kind::Download => {
                            panic!("seed {seed}: a request follows a {earlier:?}")
                        }
                        Kind::Fetch => assert!(is_whole && kind == Kind::Fetch, "seed {seed}"),
                        _ => assert!(is_whole, "seed {seed}"),
                    }
                }
                owners.push_back(sender);
                if kind == Kind::Fetch && random.bool() && schedule.try_poll(index, 500) {
                    requests[usize::from(sender)].as_mut().unwrap().1 = Kind::Poll;
                }
            }
            let has_passed = owners.len() > usize::from(schedule.is_passing(index));
            let oldest = owners.front().and_then(|it| requests[usize::from(*it)].as_mut());
            let fetch =
                oldest.map(|it| &mut it.1).filter(|it| matches!(it, Kind::Fetch | Kind::Poll));
            match (schedule.state(index), random.u8(..100), fetch) {
                (State::Wanted, ..) => *connected = schedule.begin_opening(index),
                (State::Opening | State::Open, draw, _)
                    if draw == 0 || schedule.verdict(index).is_some() =>
                {
                    owners.drain(..).for_each(|client| requests[usize::from(client)] = None);
                    assert!(schedule.handle_end(index).is_none_or(|port| Some(port) == *connected));
                }
                (State::Opening, ..20, _) => schedule.handle_response_end(index),
                (State::Open, 40.., _) if schedule.is_passing(index) => {
                    schedule.handle_request_end(index)
                }
                (State::Open, ..20, Some(kind)) if has_passed => {
                    schedule.handle_broker_bytes(index, MAX_SHORT_RESPONSE + 1);
                    *kind = Kind::Download;
                    downloads += 1;
                }
                (State::Open, ..40, _) if has_passed => {
                    let client = owners.pop_front().unwrap();
                    assert_eq!(schedule.receiver(index), Some(client), "seed {seed}");
                    requests[usize::from(client)] = None;
                    schedule.handle_response_end(index);
                }
                _ => {}
            }
        }
        schedule.handle_tick(TICK);
        for long in [Kind::Upload, Kind::Poll, Kind::Join] {
            assert!(schedule.count(|it| it.work() == Some(long)) < N, "seed {seed}");
        }
        // A Fetch turns out to be long only after it has begun. So downloads can have all connections, but then one is cut.
        let is_anyone_overdue = schedule.waiters().any(|it| schedule.now() - it.since >= OVERDUE);
        if is_anyone_overdue
            && (0..N).all(|it| schedule.is_download(it) && connections[it].1.len() == 1)
        {
            assert!((0..N).any(|it| schedule.verdict(it) == Some(Cut::Share)), "seed {seed}");
        }
        assert!(schedule.count_in(State::Opening) <= 4, "seed {seed}");
        let oldest = requests.iter().flatten().map(|(.., since)| schedule.now() - since).max();
        assert!(oldest < Some(30_000), "seed {seed}: a client starves with {N} connections");
    }
    downloads
}

#[test]
fn each_request_passes_once_at_its_broker_and_no_long_kind_has_all_connections() {
    for seed in 0..50 {
        let downloads = [check::<2>(seed), check::<4>(seed), check::<7>(seed)];
        assert!(!downloads.contains(&0), "seed {seed}");
    }
}

/// Returns a schedule in which each connection is open for its own port, from [`PORT`] on.
fn open<const N: usize>() -> Schedule<CLIENTS, N> {
    let mut schedule = Schedule::new(0);
    for port in (PORT..).take(N) {
        schedule.handle_request(0, address(0), port, Kind::Other);
        schedule.dispatch(|_| true);
        let index = (0..N).find(|index| schedule.begin_opening(*index).is_some()).unwrap();
        schedule.handle_response_end(index);
        schedule.forget(0);
    }
    schedule
}

impl<const N: usize> Schedule<CLIENTS, N> {
    /// Queues a whole request. Returns its connection if it begins at once.
    fn send(&mut self, client: u8, port: u16, kind: Kind) -> Option<usize> {
        self.handle_request(client, address(client), port, kind);
        self.dispatch(|_| true);
        (0..N).find(|index| self.sender(*index) == Some(client))
    }

    fn pass(&mut self, client: u8, port: u16, kind: Kind) -> usize {
        let index = self.send(client, port, kind).expect("the request waits");
        self.handle_request_end(index);
        index
    }

    fn wait(&mut self, ms: Ms) {
        (0..ms / TICK).for_each(|_| self.handle_tick(TICK));
    }
}

#[test]
fn nothing_follows_a_request_that_has_not_passed_even_if_its_client_is_gone() {
    let mut schedule = open::<2>();
    let index = schedule.send(0, PORT, Kind::Produce).unwrap();
    assert_eq!(schedule.send(1, PORT, Kind::Produce), None);
    schedule.forget(0);
    schedule.dispatch(|_| true);
    assert_eq!((schedule.sender(index), schedule.is_passing(index)), (None, true));
}

#[test]
fn a_new_client_of_a_socket_gets_no_response_of_the_last_one() {
    let mut schedule = open::<2>();
    let index = schedule.pass(0, PORT, Kind::Produce);
    schedule.forget(0);
    assert_eq!(schedule.pass(0, PORT, Kind::Produce), index);
    assert_eq!(schedule.receiver(index), None);
    schedule.handle_response_end(index);
    assert_eq!(schedule.receiver(index), Some(0));
}

#[test]
fn a_late_connection_takes_nothing_and_its_clients_use_no_other() {
    let mut schedule = open::<2>();
    let late = schedule.pass(0, 0, Kind::Produce);
    schedule.wait(OVERDUE);
    assert_eq!(schedule.send(0, 0, Kind::Produce), None);
    assert_eq!(schedule.pass(1, 0, Kind::Produce), 1 - late);
}

#[test]
fn a_stalled_client_is_dropped_only_while_another_is_overdue() {
    let mut schedule = open::<2>();
    schedule.send(0, PORT, Kind::Produce).unwrap();
    schedule.send(1, PORT + 1, Kind::Produce).unwrap();
    schedule.wait(20_000);
    assert_eq!(schedule.send(2, PORT, Kind::Produce), None);
    schedule.wait(OVERDUE - TICK);
    assert_eq!(schedule.client_verdict(0, Conduct::Stalled), None);
    schedule.wait(TICK);
    assert_eq!(schedule.client_verdict(0, Conduct::Stalled), Some(Cut::Stalled));
    assert_eq!(schedule.client_verdict(1, Conduct::Normal), None);
}

#[test]
fn an_address_has_a_third_upload_only_while_it_is_alone() {
    let mut schedule = open::<4>();
    let index = schedule.pass(4, PORT + 3, Kind::Other);
    schedule.handle_response_end(index);
    let uploads = [0, 1, 2].map(|it| schedule.send(it, PORT + u16::from(it), Kind::Upload));
    assert_eq!(uploads.map(|it| it.is_some()), [true, true, false]);
    schedule.wait(SILENCE);
    assert_eq!(schedule.send(3, PORT + 3, Kind::Upload), None);
    assert_eq!(schedule.waiting(), [3]);
}

#[test]
fn the_download_that_has_come_least_far_makes_room() {
    let mut schedule = open::<2>();
    let [far, near] = [0, 4].map(|it| schedule.pass(it, PORT + u16::from(it / 4), Kind::Fetch));
    schedule.handle_broker_bytes(far, 500_000);
    schedule.handle_broker_bytes(near, 50_000);
    assert_eq!(schedule.send(8, PORT, Kind::Produce), None);
    assert_eq!(schedule.verdict(near), None);
    schedule.wait(OVERDUE);
    assert_eq!([far, near].map(|index| schedule.verdict(index)), [None, Some(Cut::Share)]);
}

#[test]
fn the_computing_of_a_handshake_counts_towards_its_cost() {
    let mut schedule = Schedule::<CLIENTS, 2>::new(0);
    schedule.send(0, PORT, Kind::Other);
    let index = (0..2).find(|index| schedule.begin_opening(*index).is_some()).unwrap();
    schedule.handle_tick(5_000);
    schedule.handle_response_end(index);
    schedule.dispatch(|_| true);
    schedule.wait(5_000 - TICK);
    assert_eq!(schedule.count_flowing(PORT), 1);
    schedule.wait(TICK);
    assert_eq!(schedule.count_flowing(PORT), 0);
}

#[test]
fn a_suspect_shares_no_connection_for_a_while() {
    let mut schedule = open::<2>();
    schedule.note_suspect(address(0));
    schedule.wait(PENALTY);
    let index = schedule.pass(0, PORT, Kind::Produce);
    assert_eq!(schedule.send(4, PORT, Kind::Produce), None);
    schedule.forget(4);
    schedule.handle_response_end(index);
    schedule.wait(SILENCE);
    assert_eq!([0, 4].map(|client| schedule.pass(client, PORT, Kind::Produce)), [index; 2]);
}
