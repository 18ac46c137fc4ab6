//! Ports lead to their brokers through reboots, failures and replacements.

use super::broker::{Cluster, Host};
use super::*;
use embedded_io_async::ErrorKind;
use kafka_codec::ErrorCode;
use kafka_codec::api::describe_cluster::{DescribeClusterRequest, DescribeClusterResponse};

#[test]
fn after_a_reboot_each_port_leads_to_its_broker_at_the_first_attempt() {
    let world = World::new("b1", &[1, 2, 10, i32::MAX]);
    let before = ports(&world);
    assert_eq!(before, [(1, 19_002), (2, 19_003), (10, 19_004), (i32::MAX, 19_008)]);
    world.cluster().listed.reverse();
    for (id, port) in before {
        world.reboot();
        assert_eq!(store_through(&world, port), id);
    }
}

#[test]
fn the_first_port_and_vacant_ones_lead_to_any_broker() {
    let world = World::new("b2", &[1, 2]);
    assert_eq!([FIRST, 19_007].map(|port| store_through(&world, port)), [2, 2]);
}

#[test]
fn clients_are_served_while_a_bootstrap_broker_is_down() {
    for dead in [None, Some(Host::Blackhole)] {
        let world = World::new("b1,b2,b3", &[2, 3]);
        world.cluster().hosts.extend(dead.map(|host| ("b1".into(), host)));
        for _ in 0..10 {
            assert_eq!(ports(&world).len(), 2);
        }
        assert_eq!(world.cluster().dialled.iter().filter(|host| *host == "b1").count(), 1);
    }
}

#[test]
fn an_address_that_accepts_and_then_fails_costs_at_most_one_client() {
    for host in [Host::Frozen, Host::Closing, Host::Tls, Host::Http] {
        let world = World::new("b1,b2", &[2]);
        world.cluster().hosts.insert("b1".into(), host);
        // The gateway's own request comes first here, so the client notices nothing.
        assert_eq!(world.serve(FIRST, Client::sending([record(1)])).end, End::Closed);
        world.reboot();
        let served = world.serve(FIRST, Client::sending([api_versions()]));
        let expected = match host {
            Host::Frozen => "the broker has not responded in time",
            Host::Closing => "the broker has closed the connection at its start",
            Host::Http => "ApiVersions v3 response: it does not belong to the oldest request",
            _ => "ApiVersions v3 response: the peer speaks TLS",
        };
        assert!(served.end.to_string().starts_with(expected) && served.took_ms < 12_000);
        assert_eq!(ports(&world).len(), 1);
    }
}

#[test]
fn known_brokers_stand_in_for_the_only_bootstrap_address() {
    let world = World::new("b1", &[1, 2]);
    ports(&world);
    world.cluster().remove(1);
    assert_eq!(ports(&world), [(2, 19_003)]);
}

#[test]
fn brokers_can_be_replaced_for_ever() {
    let mut random = fastrand::Rng::with_seed(1);
    let world = World::new("b0", &[0, 1, 2, 3, 4, 5, 6, 7]);
    ports(&world);
    for _ in 0..300 {
        let (old, new) = (world.cluster().listed[random.usize(..8)].0, random.i32(8..));
        world.cluster().remove(old);
        world.cluster().add(new, &format!("b{new}"));
        let (id, port) = ports(&world)[random.usize(..8)];
        assert_eq!(store_through(&world, port), id);
    }
}

#[test]
fn a_moved_broker_keeps_its_port() {
    for left_behind in [None, Some(Host::Blackhole), Some(Host::Broker(3))] {
        let world = World::new("b1", &[1, 2]);
        ports(&world);
        world.cluster().remove(2);
        world.cluster().add(2, "new");
        world.cluster().hosts.extend(left_behind.map(|host| ("b2".into(), host)));
        assert_eq!(store_through(&world, 19_003), 2);
    }
}

#[test]
fn the_client_of_an_unreachable_broker_gets_no_other_and_is_slowed_down() {
    let world = World::new("b1", &[1, 2]);
    world.cluster().hosts.remove("b2");
    let served = world.serve(19_003, Client::sending([api_versions(), record(1)]));
    assert_eq!(served.end, End::Unreachable(ErrorKind::ConnectionRefused));
    assert!(served.took_ms >= 1_000 && world.take_stored().is_empty());
}

#[test]
fn an_open_connection_learns_of_a_new_broker() {
    let world = World::new("b1", &[1]);
    world.after(500, |cluster| cluster.add(9, "b9"));
    let served = world.serve(FIRST, Client::timed([0, 1_000].map(|at| (at, metadata_request(12)))));
    assert_eq!(ports_in(&served, 1), [(1, 19_002), (9, 19_003)]);
}

#[test]
fn a_connection_ends_when_its_port_gets_another_broker() {
    let world = World::new("b9", &[9]);
    world.after(500, |cluster| cluster.add(1, "b1"));
    let requests = [(0, record(1)), (1_000, metadata_request(12)), (2_000, record(1))];
    assert_eq!(world.serve(19_002, Client::timed(requests)).end, End::WrongBroker);
    assert_eq!((world.take_stored(), store_through(&world, 19_002)), (vec![9], 1));
}

#[test]
fn a_client_that_names_its_broker_is_never_told_to_bootstrap_again() {
    let world = World::new("b1", &[1, 2]);
    let serve = |port, node_id| {
        let request = ApiVersionsRequest { cluster_id: Some("c"), node_id, ..Default::default() };
        let served = world.serve(port, Client::sending([encode(5, 0, &request), record(1)]));
        (served.end, frames(&served.received).len(), world.take_stored())
    };
    // The table is still empty, as after a reboot.
    assert_eq!(serve(19_003, 2), (End::Closed, 2, vec![2]));
    for port in [19_003, 19_005] {
        assert_eq!(serve(port, 10), (End::UnexpectedBroker, 0, vec![]));
    }
    // If two brokers have swapped their hosts, the first attempt corrects the table.
    *world.cluster() = Cluster::new(&[]);
    world.cluster().add(1, "b2");
    world.cluster().add(2, "b1");
    assert_eq!(serve(19_003, 2), (End::UnexpectedBroker, 0, vec![]));
    assert_eq!(serve(19_003, 2), (End::Closed, 2, vec![2]));
}

#[test]
fn only_errors_that_persist_end_a_connection() {
    for (lasts_ms, end, stored) in [(2_500, End::Closed, 40), (9_000, End::WrongBroker, 14)] {
        let world = World::new("b1", &[1]);
        world.cluster().produce_error = ErrorCode::NotLeaderOrFollower.code();
        world.after(lasts_ms, |cluster| cluster.produce_error = 0);
        let served = world.serve(19_002, Client::timed((0..40).map(|n| (250 * n, record(1)))));
        // The client gets the last error too.
        assert_eq!((served.end, frames(&served.received).len()), (end, stored));
    }
}

#[test]
fn a_fenced_broker_stops_nothing() {
    let world = World::new("b1", &[1]);
    let request = DescribeClusterRequest { include_fenced_brokers: true, ..Default::default() };
    let served = world.serve(FIRST, Client::sending([encode(2, 0, &request)]));
    let body = body_of::<DescribeClusterResponse>(2, &served.received);
    let brokers = DescribeClusterResponse::decode(2, body).unwrap().brokers;
    let addresses = brokers.iter().map(|broker| (broker.host, broker.port));
    assert!(served.end == End::Closed && addresses.eq([(HOST, 19_002), (HOST, 19_000)]));
}

#[test]
fn a_list_can_be_larger_than_the_buffer() {
    let mut world = World::new("b0", &[0]);
    world.buffer_len = 1_024;
    (1..8).for_each(|id| world.cluster().add(id, &id.to_string().repeat(253)));
    assert_eq!((ports(&world).len(), store_through(&world, 19_008)), (8, 7));
}

#[test]
fn a_list_that_does_not_fit_is_an_error_that_says_so() {
    let text =
        |world: &World| world.serve(FIRST, Client::sending([metadata_request(12)])).end.to_string();
    let mut world = World::new("b0", &[0, 1, 2, 3, 4, 5, 6, 7, 8]);
    assert_eq!(text(&world), "the cluster has more brokers than the gateway's 8 ports for them");
    world.cluster().remove(8);
    world.cluster().listed[7].1 = "h".repeat(254);
    assert_eq!(text(&world), "the host name of broker 7 is too long: the limit is 253 bytes");
    world.cluster().listed[7].1.pop();
    world.buffer_len = 300;
    assert!(text(&world).ends_with("does not fit: use a larger buffer"));
    world.buffer_len = 1_024;
    assert_eq!(ports(&world).len(), 8);
}

#[test]
fn a_busy_port_matters_only_if_a_broker_needs_it() {
    let mut world = World::new("b1", &[1]);
    world.busy_port = 19_003;
    assert_eq!(ports(&world), [(1, 19_002)]);
    world.cluster().add(2, "b2");
    let end = world.serve(FIRST, Client::sending([metadata_request(12)])).end;
    assert_eq!(end.to_string(), "Metadata v12 response: the program has no port for broker 2");
}
