use super::*;
use crate::cut::Cut;

const CLIENTS: usize = 12;
const KINDS: [Kind; 5] = [Kind::Produce, Kind::Upload, Kind::Fetch, Kind::Join, Kind::Other];
const PORT: u16 = 1;

fn address(client: u8) -> Ipv4Addr {
    Ipv4Addr::from_bits(u32::from(client) / 4)
}

/// Lets random clients use `N` connections, which open, serve and fail at random. A model of each connection checks that
/// requests go only where they may, and that each response goes to its client.
fn check<const N: usize>(seed: u64) {
    let mut random = fastrand::Rng::with_seed(seed);
    let (mut schedule, ports) = (Schedule::<CLIENTS, N>::new(0), random.u16(1..10));
    // The port, kind, wholeness and time of each client's request, and the port and the clients of each connection.
    let mut requests = [None; CLIENTS];
    let mut connections = [(); N].map(|()| (None, std::collections::VecDeque::new()));
    for _ in 0..3_000 {
        let client = random.u8(..CLIENTS as u8);
        if requests[usize::from(client)].is_none() {
            let (port, kind) = (random.u16(..ports), random.choice(KINDS).unwrap());
            requests[usize::from(client)] = Some((port, kind, random.bool(), schedule.now()));
            schedule.handle_request(client, address(client), port, kind);
        }
        schedule.dispatch(|client| requests[usize::from(client)].unwrap().2);
        for (index, (connected, owners)) in connections.iter_mut().enumerate() {
            if let Some(sender) = schedule.sender(index).filter(|it| owners.back() != Some(it)) {
                let (port, kind, is_whole, _) = requests[usize::from(sender)].unwrap();
                assert!(port == 0 || Some(port) == *connected, "seed {seed}");
                match owners.back().map(|last| requests[usize::from(*last)].unwrap().1) {
                    None => {}
                    Some(Kind::Join) => panic!("seed {seed}: a request follows a join"),
                    Some(Kind::Fetch) => assert!(is_whole && kind == Kind::Fetch, "seed {seed}"),
                    Some(_) => assert!(is_whole, "seed {seed}"),
                }
                owners.push_back(sender);
            }
            let is_passing = schedule.is_passing(index);
            match (schedule.state(index), random.u8(..100)) {
                (State::Wanted, _) => *connected = schedule.begin_opening(index),
                (State::Opening | State::Open, 0) => {
                    owners.drain(..).for_each(|client| requests[usize::from(client)] = None);
                    assert!(schedule.handle_end(index).is_none_or(|port| Some(port) == *connected));
                }
                (State::Opening, ..20) => schedule.handle_response_end(index),
                (State::Open, 40..) if is_passing => schedule.handle_request_end(index),
                (State::Open, ..40) if owners.len() > usize::from(is_passing) => {
                    let client = owners.pop_front().unwrap();
                    assert_eq!(schedule.receiver(index), Some(client), "seed {seed}");
                    requests[usize::from(client)] = None;
                    schedule.handle_response_end(index);
                }
                _ => {}
            }
        }
        schedule.handle_tick();
        for long in [Kind::Upload, Kind::Join] {
            assert!(schedule.count(|it| it.work() == Some(long)) < N, "seed {seed}");
        }
        assert!(schedule.count_in(State::Opening) <= 4, "seed {seed}");
        let oldest = requests.iter().flatten().map(|(.., since)| schedule.now() - since).max();
        assert!(oldest < Some(30_000), "seed {seed}: a client starves with {N} connections");
    }
}

#[test]
fn each_request_passes_once_at_its_broker_and_no_long_kind_has_all_connections() {
    for seed in 0..50 {
        check::<2>(seed);
        check::<4>(seed);
        check::<7>(seed);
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
        (0..ms / TICK).for_each(|_| self.handle_tick());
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
    schedule.wait(PATIENCE);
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
