//! The door between two stacks of embassy-net.

use super::Door;
use super::lan::{CLOSE, DEVICE, Lan, Nic, PORTS, RESET, Wire, ping, run};
use super::state::BACKLOG;
use embassy_futures::join::{join, join3};
use embassy_futures::poll_once;
use embassy_futures::select::select;
use embassy_net::driver::{Driver, RxToken};
use embassy_net::tcp::{ConnectError, Error, TcpSocket};
use embassy_time::{Duration, Instant, MockDriver, Timer, with_timeout};
use embedded_io_async::{Read, Write};
use futures::future::join_all;
use std::pin::pin;
use std::task::{Context, Waker};

/// Keeps a connection busy for some seconds.
async fn use_for(seconds: u32, socket: &mut TcpSocket<'_>) {
    for _ in 0..seconds {
        Timer::after_secs(1).await;
        ping(socket).await;
    }
}

async fn leave(mut socket: TcpSocket<'_>) {
    socket.close();
    assert_eq!(socket.read(&mut [0]).await, Ok(0));
    // A dropped socket would not acknowledge the FIN.
    Timer::after_millis(20).await;
}

/// Sends a SYN, and forgets it. The computer then answers a SYN-ACK with RST, unless it `is_gone`.
async fn give_up(lan: &Lan, port: u16, is_gone: bool) {
    let mut socket = lan.socket();
    assert!(with_timeout(Duration::from_millis(10), socket.connect((DEVICE, port))).await.is_err());
    if is_gone {
        lan.to_device.muted.borrow_mut().push(socket.local_endpoint().unwrap().port);
    }
}

async fn millis_of<T>(future: impl Future<Output = T>) -> (u64, T) {
    let start = Instant::now();
    let result = future.await;
    (start.elapsed().as_millis(), result)
}

fn accepted_ports(lan: &Lan) -> Vec<u16> {
    lan.accepted.borrow().iter().map(|client| client.port).collect()
}

#[test]
fn one_socket_serves_all_ports_without_a_repeated_syn() {
    run::<1>(async |lan| {
        for port in PORTS {
            leave(lan.connect(port).await).await;
        }
        assert_eq!(accepted_ports(lan), Vec::from_iter(PORTS));
        assert_eq!(
            (lan.to_device.syns.borrow().len(), lan.was_anyone_overdue.get()),
            (PORTS.len(), false)
        );
    });
}

#[test]
fn all_sockets_can_serve_one_port() {
    run::<4>(async |lan| {
        let mut sockets = join_all([19_001; 4].map(|port| lan.connect(port))).await;
        join_all(sockets.iter_mut().map(|socket| use_for(10, socket))).await;
        assert_eq!((accepted_ports(lan), lan.was_anyone_overdue.get()), (vec![19_001; 4], false));
    });
}

#[test]
fn another_port_refuses_clients() {
    run::<1>(async |lan| {
        for port in [PORTS.start() - 1, PORTS.end() + 1] {
            let result = lan.socket().connect((DEVICE, port)).await;
            assert_eq!(result, Err(ConnectError::ConnectionReset));
        }
    });
}

#[test]
fn clients_wait_for_a_busy_connection_in_order_and_are_reported() {
    run::<1>(async |lan| {
        let mut first = lan.connect(19_000).await;
        let busy = async {
            use_for(100, &mut first).await;
            assert_eq!(lan.accepted.borrow().len(), 1);
            leave(first).await;
        };
        let others = [(1, 19_003), (2, 19_001), (3, 19_002)].map(async |(second, port)| {
            Timer::after_secs(second).await;
            // smoltcp would repeat its SYN too rarely to keep its place.
            let (mut socket, syns) = (lan.socket(), &lan.to_device.syns);
            let repeat = async {
                Timer::after_millis(10).await;
                let syn =
                    syns.borrow().iter().find(|syn| syn[36..38] == u16::to_be_bytes(port)).cloned();
                loop {
                    Timer::after_secs(15).await;
                    lan.to_device.deliver(syn.as_ref().unwrap());
                }
            };
            select(socket.connect((DEVICE, port)), repeat).await;
            ping(&mut socket).await;
            leave(socket).await;
        });
        join(busy, join_all(others)).await;
        assert_eq!(accepted_ports(lan), [19_000, 19_003, 19_001, 19_002]);
        assert_eq!((lan.evicted.take(), lan.was_anyone_overdue.get()), (vec![], true));
    });
}

#[test]
fn more_clients_than_the_backlog_holds_are_all_served() {
    run::<2>(async |lan| {
        let ports = PORTS.cycle().take(4 * BACKLOG);
        join_all(ports.map(async |port| {
            let mut socket = lan.connect(port).await;
            use_for(1, &mut socket).await;
            leave(socket).await;
        }))
        .await;
        assert_eq!((lan.accepted.borrow().len(), lan.evicted.take()), (4 * BACKLOG, vec![]));
    });
}

#[test]
fn only_the_connection_that_is_idle_longest_makes_room() {
    run::<3>(async |lan| {
        let mut sockets = join_all([19_000, 19_001, 19_002].map(|port| lan.connect(port))).await;
        for index in [1, 2, 0] {
            use_for(1, &mut sockets[index]).await;
        }
        Timer::after_secs(60).await;
        assert_eq!(lan.evicted.borrow().len(), 0);
        // The client of the idle connection does not close its side, so the new one repeats its SYN meanwhile.
        let (ms, mut new) = millis_of(lan.connect(19_004)).await;
        assert!(ms < 2_100, "{ms}");
        assert_eq!(Vec::from_iter(lan.evicted.take().iter().map(|client| client.port)), [19_001]);
        let [first, _, third] = &mut sockets[..] else { unreachable!() };
        join3(use_for(9, first), use_for(9, third), use_for(9, &mut new)).await;
        assert!(!lan.was_anyone_overdue.get());
    });
}

#[test]
fn the_order_in_which_tasks_run_does_not_choose_who_makes_room() {
    run::<1>(async |lan| {
        for _ in 0..3 {
            leave(lan.connect(19_000).await).await;
        }
        let (door, wire) = (Door::<2>::new(PORTS), Wire::default());
        let (mut older, mut newer) = (pin!(door.make_room()), pin!(door.make_room()));
        select(&mut older, Timer::after_secs(7)).await;
        select(&mut newer, Timer::after_secs(7)).await;
        let mut driver = door.guard(Nic(DEVICE, &wire, &wire));
        // Three clients are one too many.
        for syn in lan.to_device.syns.take() {
            wire.deliver(&syn);
            driver.receive(&mut Context::from_waker(Waker::noop())).unwrap().0.consume(|_| {});
        }
        assert!(poll_once(newer).is_pending() && poll_once(older).is_ready());
    });
}

#[test]
fn each_waiting_client_gets_the_place_of_a_silent_one_after_six_seconds() {
    run::<2>(async |lan| {
        let (mut first, mut second) = (lan.socket(), lan.socket());
        first.connect((DEVICE, 19_000)).await.unwrap();
        second.connect((DEVICE, 19_000)).await.unwrap();
        let new = join(millis_of(lan.connect(19_001)), millis_of(lan.connect(19_001)));
        let wait_for_end = async |mut socket: TcpSocket<'_>| {
            assert_eq!(socket.read(&mut [0]).await, Ok(0));
            leave(socket).await;
        };
        let (((one, _a), (two, _b)), ..) =
            join3(new, wait_for_end(first), wait_for_end(second)).await;
        assert!((6_000..6_100).contains(&one) && (6_000..6_100).contains(&two), "{one} {two}");
    });
}

#[test]
fn time_in_which_another_task_computes_does_not_make_a_connection_idle() {
    run::<1>(async |lan| {
        let mut socket = lan.connect(19_000).await;
        give_up(lan, 19_001, false).await;
        MockDriver::get().advance(Duration::from_secs(10));
        use_for(1, &mut socket).await;
        assert_eq!(lan.evicted.take(), []);
    });
}

#[test]
fn a_syn_that_is_repeated_at_any_moment_takes_one_socket() {
    // The client gets the second socket, since the stack would give a repeated SYN to the first.
    run::<2>(async |lan| {
        let first = lan.connect(19_000).await;
        let repeat = async {
            loop {
                Timer::after_millis(1).await;
                lan.to_device
                    .syns
                    .borrow()
                    .iter()
                    .skip(1)
                    .for_each(|syn| lan.to_device.deliver(syn));
            }
        };
        let client = async {
            let mut socket = lan.connect(19_000).await;
            leave(first).await;
            use_for(10, &mut socket).await;
        };
        select(client, repeat).await;
        assert_eq!((lan.to_computer.syns.borrow().len(), lan.was_anyone_overdue.get()), (2, false));
    });
}

#[test]
fn a_late_duplicate_of_a_syn_leaves_an_idle_connection_open() {
    run::<2>(async |lan| {
        let mut socket = lan.connect(19_000).await;
        for _ in 0..40 {
            Timer::after_secs(3).await;
            lan.to_device.deliver(&lan.to_device.syns.borrow()[0]);
        }
        ping(&mut socket).await;
        assert_eq!(lan.to_computer.syns.borrow().len(), 1);
    });
}

#[test]
fn a_client_whose_syn_ack_is_lost_takes_one_socket() {
    run::<2>(async |lan| {
        let mut idle = lan.connect(19_000).await;
        Timer::after_secs(10).await;
        lan.to_computer.muted.borrow_mut().push(19_001);
        let repair = async {
            Timer::after_millis(500).await;
            lan.to_device.deliver(&lan.to_device.syns.borrow()[1]);
            lan.to_computer.muted.take();
        };
        join(lan.connect(19_001), repair).await;
        assert_eq!(lan.to_computer.syns.borrow().len(), 3);
        ping(&mut idle).await;
        assert_eq!((accepted_ports(lan), lan.evicted.take()), (vec![19_000, 19_001], vec![]));
    });
}

#[test]
fn clients_that_have_given_up_cost_no_time() {
    run::<1>(async |lan| {
        let first = lan.connect(19_000).await;
        for _ in 0..7 {
            give_up(lan, 19_001, false).await;
        }
        let ((ms, _socket), ()) = join(millis_of(lan.connect(19_001)), leave(first)).await;
        assert!(ms < 100, "{ms}");
        assert_eq!(accepted_ports(lan), [19_000, 19_001]);
    });
}

#[test]
fn a_client_that_vanishes_in_its_handshake_delays_the_next_by_two_seconds() {
    run::<1>(async |lan| {
        let socket = lan.connect(19_000).await;
        give_up(lan, 19_001, true).await;
        let ((ms, _socket), ()) = join(millis_of(lan.connect(19_001)), leave(socket)).await;
        assert!((2_000..2_100).contains(&ms), "{ms}");
    });
}

#[test]
fn old_syns_are_forgotten_and_end_no_connection() {
    run::<1>(async |lan| {
        let mut socket = lan.connect(19_000).await;
        for _ in 0..BACKLOG {
            give_up(lan, 19_001, true).await;
        }
        use_for(20, &mut socket).await;
        Timer::after_secs(60).await;
        leave(socket).await;
        assert_eq!(lan.evicted.take(), []);
        assert!(millis_of(lan.connect(19_001)).await.0 < 100);
    });
}

#[test]
fn a_client_that_vanishes_after_its_handshake_makes_room() {
    run::<1>(async |lan| {
        let socket = lan.connect(19_000).await;
        lan.to_device.muted.borrow_mut().push(socket.local_endpoint().unwrap().port);
        let (ms, _socket) = millis_of(lan.connect(19_000)).await;
        assert!((8_000..8_100).contains(&ms), "{ms}");
    });
}

#[test]
fn close_delivers_the_unsent_bytes_or_resets() {
    run::<1>(async |lan| {
        let (mut socket, mut bytes) = (lan.connect(19_000).await, [7; 2_000]);
        bytes[1_999] = CLOSE;
        socket.write_all(&bytes).await.unwrap();
        // Half of the echo waits in the device's socket meanwhile.
        Timer::after_secs(1).await;
        let mut echo = [0; 2_000];
        socket.read_exact(&mut echo).await.unwrap();
        assert_eq!((echo, socket.read(&mut [0]).await), (bytes, Ok(0)));
        leave(socket).await;

        let mut socket = lan.connect(19_000).await;
        socket.write_all(&[RESET]).await.unwrap();
        assert_eq!(socket.read(&mut [0]).await, Err(Error::ConnectionReset));
    });
}

#[test]
fn frames_that_are_cut_short_or_no_syn_over_ipv4_reach_the_stack_unchanged() {
    run::<1>(async |lan| {
        leave(lan.connect(19_000).await).await;
        let syn = lan.to_device.syns.borrow()[0].clone();
        let (door, wire) = (Door::<1>::new(PORTS), Wire::default());
        let mut driver = door.guard(Nic(DEVICE, &wire, &wire));
        let mut pass = |frame: &[u8]| {
            wire.deliver(frame);
            let (rx, _) = driver.receive(&mut Context::from_waker(Waker::noop())).unwrap();
            rx.consume(|frame| frame.to_vec())
        };
        let with = |at: usize, bytes: &[u8]| [&syn[..at], bytes, &syn[at + bytes.len()..]].concat();
        let others = [
            with(12, &[0x86, 0xdd]), // IPv6
            with(12, &[0x08, 0x06]), // ARP
            with(12, &[0x81, 0x00]), // VLAN
            with(14, &[0x40]),       // An IP header of no bytes
            with(14, &[0x4f]),       // One that is longer than the packet
            with(20, &[0, 1]),       // A later fragment
            with(23, &[17]),         // UDP
            with(46, &[0xf0]),       // A TCP header that is longer than the packet
            with(47, &[0x12]),       // SYN-ACK
        ];
        for frame in others.iter().map(Vec::as_slice).chain((0..syn.len()).map(|len| &syn[..len])) {
            assert_eq!(pass(frame), frame);
        }
        assert_eq!(pass(&syn), []);
    });
}

#[test]
fn a_padded_syn_connects() {
    run::<1>(async |lan| {
        let mut socket = lan.socket();
        _ = poll_once(socket.connect((DEVICE, 19_000)));
        lan.to_device.muted.borrow_mut().push(socket.local_endpoint().unwrap().port);
        Timer::after_millis(10).await;
        lan.to_device.muted.take();
        lan.to_device.deliver(&[&lan.to_device.syns.borrow()[0][..], &[0; 200]].concat());
        Timer::after_millis(50).await;
        assert_eq!(accepted_ports(lan), [19_000]);
    });
}

#[test]
fn damaged_syns_leave_the_socket_usable() {
    run::<1>(async |lan| {
        leave(lan.connect(19_000).await).await;
        let syn = lan.to_device.syns.borrow()[0].clone();
        for bit in 0..8 * syn.len() {
            let mut frame = syn.clone();
            frame[bit / 8] ^= 1 << (bit % 8);
            lan.to_device.deliver(&frame);
            Timer::after_millis(20).await;
        }
        assert!(millis_of(lan.connect(19_000)).await.0 < 100);
        assert_eq!(accepted_ports(lan), [19_000; 2]);
    });
}

#[test]
fn no_socket_is_lost_among_random_clients_on_a_noisy_link() {
    for seed in 0..10 {
        fastrand::seed(seed);
        run::<3>(async move |lan| {
            [lan.to_device, lan.to_computer].iter().for_each(|wire| wire.noise.set(10));
            let visit = async || {
                let mut socket = lan.socket();
                socket.connect((DEVICE, fastrand::u16(PORTS))).await.ok()?;
                Timer::after_secs(fastrand::u64(..9)).await;
                socket.write_all(&[[b'?', RESET, CLOSE][fastrand::usize(..3)]]).await.ok()?;
                socket.read(&mut [0]).await.ok()
            };
            join_all([(); 12].map(async |()| {
                while Instant::now().as_secs() < 200 {
                    _ = with_timeout(Duration::from_millis(fastrand::u64(..30_000)), visit()).await;
                }
            }))
            .await;
            assert!(lan.accepted.borrow().len() > 40, "seed {seed}");

            [lan.to_device, lan.to_computer].iter().for_each(|wire| wire.noise.set(0));
            Timer::after_secs(30).await;
            let (ms, mut sockets) =
                millis_of(join_all([19_000; 3].map(|port| lan.connect(port)))).await;
            assert!(ms < 2_200, "seed {seed}: {ms}");
            join_all(sockets.iter_mut().map(|socket| use_for(10, socket))).await;
        });
    }
}
