//! Clients that share a connection share no bytes and no login, and keep their order.

use crate::cloud::{FORBIDDEN, UP};
use crate::peer::{Peer, fetch, frame, offset_in, produce};
use crate::random;
use crate::setup::Setup;
use crate::site::{Site, leak};
use embassy_futures::join::join_array;
use embassy_time::Timer;
use kafka_codec::api::api_versions::{ApiVersionsRequest, ApiVersionsResponse};
use kafka_codec::api::{
    create_delegation_token::CreateDelegationTokenRequest, sasl_handshake::SaslHandshakeRequest,
};
use kafka_codec::{ApiKey, Message};
use kafka_sim::{Effect, Fault};
use std::array;
use std::cell::Cell;

cases![
    random_clients,
    random_clients_with_loss_and_short_sessions,
    random_clients_with_quotas,
    random_clients_at_one_address,
    clients_keep_their_bytes_and_order_among_faulty_ones,
    a_failed_record_with_acks_0_hits_only_its_client,
    the_next_client_does_not_complete_an_unfinished_request,
    a_client_that_closes_at_once_has_its_records_stored,
    sasl_and_tokens_do_not_pass_although_the_board_adds_them,
];

fn random_clients(setup: Setup) {
    Setup { seconds: 120, ..setup }.run(random::require_no_harm);
}

fn random_clients_with_loss_and_short_sessions(setup: Setup) {
    random_clients(Setup { round_trip_ms: 50, loss_per_mille: 10, session_ms: 30_000, ..setup });
}

fn random_clients_at_one_address(setup: Setup) {
    Setup { share_address: true, ..setup }.run(random::require_no_harm);
}

fn random_clients_with_quotas(setup: Setup) {
    Setup { seconds: 120, ..setup }.run(async |site| {
        site.cluster.set_produce_quota(Some(2_000));
        site.cluster.set_fetch_quota(Some(2_000));
        random::require_no_harm(site).await
    });
}

fn clients_keep_their_bytes_and_order_among_faulty_ones(setup: Setup) {
    Setup { round_trip_ms: 50, brokers: 2, loss_per_mille: 10, ..setup }.run(async |site| {
        let faults = &*leak(Cell::new(0));
        (0..4).for_each(|_| site.spawn(misbehave(site, faults)));
        join_array(array::from_fn::<_, 10, _>(|client| produce_and_check(site, client as u8)))
            .await;
        assert!(faults.get() > 10);
        for partition in 0..2 {
            assert!(
                !site
                    .cluster
                    .values(UP, partition)
                    .iter()
                    .any(|value| value.starts_with(b"unfinished"))
            );
            assert_eq!(site.cluster.end_offset(FORBIDDEN, partition), 0);
        }
    });
}

/// Pipelines requests of any size and acks in random chunks. Each response has to name the offset of its own record.
async fn produce_and_check(site: &'static Site, client: u8) {
    let partition = i32::from(client % 2);
    let (mut peer, mut sent) = (Peer::new(site, site.port_of(UP, partition)).await, Vec::new());
    for _ in 0..20 {
        let (mut bytes, mut acknowledged) = (Vec::new(), Vec::new());
        for left in (0..fastrand::u8(1..8)).rev() {
            let mut value = vec![client, sent.len() as u8];
            value.resize(2 + fastrand::usize(..1 << fastrand::u8(..16)), 0);
            let has_acks = left == 0 || fastrand::bool();
            bytes.extend(produce(UP, partition, -i16::from(has_acks), &value));
            acknowledged.extend(has_acks.then(|| value.clone()));
            sent.push(value);
        }
        for chunk in bytes.chunks(fastrand::usize(bytes.len() / 20..=bytes.len())) {
            peer.send(chunk).await.unwrap();
            Timer::after_millis(fastrand::u64(..60)).await;
        }
        for value in acknowledged {
            let offset = offset_in(&peer.receive().await.unwrap()).unwrap();
            assert!(site.cluster.records(UP, partition, offset)[0].value == value);
        }
    }
    assert!(
        site.cluster.values(UP, partition).into_iter().filter(|value| value[0] == client).eq(sent)
    );
}

/// Leaves in every way, within requests and responses.
async fn misbehave(site: &'static Site, faults: &Cell<u32>) {
    let node = site.add_node::<2>();
    loop {
        let partition = fastrand::i32(0..2);
        let mut peer = Peer::connect(node, site.port_of(UP, partition)).await;
        let value = b"unfinished".repeat(fastrand::usize(1..300));
        let request = produce(UP, partition, fastrand::i16(0..2), &value);
        let bytes = match fastrand::u8(..5) {
            0 => request[..request.len() - 1].into(),
            1 => {
                [&produce(UP, partition, 1, b"whole"), &request[..fastrand::usize(..request.len())]]
                    .concat()
            }
            2 => produce(FORBIDDEN, partition, 1, &value),
            3 => fetch(UP, partition, 0, 100),
            _ => produce(UP, partition, 1, b"whole").repeat(9),
        };
        peer.send(&bytes).await;
        Timer::after_millis(fastrand::u64(10..2_000)).await;
        match fastrand::u8(..3) {
            0 => peer.0.close(),
            1 => peer.0.abort(),
            // A dropped socket sends nothing, like a device without power.
            _ => {}
        }
        Timer::after_secs(3).await;
        faults.update(|count| count + 1);
    }
}

fn a_failed_record_with_acks_0_hits_only_its_client(setup: Setup) {
    setup.run(async |site| {
        let port = site.port_of(UP, 0);
        let (mut first, mut second) = (Peer::new(site, port).await, Peer::new(site, port).await);
        first.ask(&produce(UP, 0, -1, b"0")).await.unwrap();
        // A broker closes the connection after a failed request with acks 0, which must hit only the sender.
        first.send(&produce("plant.missing", 0, 0, b"lost")).await;
        Timer::after_millis(20).await;
        assert_eq!(offset_in(&second.ask(&produce(UP, 0, -1, b"1")).await.unwrap()), Some(1));
        assert_eq!((first.receive().await, site.handshakes()), (None, 1));

        // A later request must not overtake on another connection.
        let mut third = Peer::new(site, port).await;
        site.cluster.plan([Fault::at(ApiKey::PRODUCE, Effect::Delay)]);
        second.send(&produce(UP, 0, 0, b"early")).await;
        Timer::after_millis(20).await;
        third.send(&frame(0, &ApiVersionsRequest::default())).await;
        Timer::after_millis(20).await;
        second.ask(&produce(UP, 0, -1, b"late")).await.unwrap();
        assert_eq!(site.cluster.values(UP, 0)[2..], [&b"early"[..], b"late"]);
    });
}

fn the_next_client_does_not_complete_an_unfinished_request(setup: Setup) {
    setup.run(async |site| {
        let port = site.port_of(UP, 0);
        let mut next = Peer::new(site, port).await;
        next.ask(&produce(UP, 0, -1, b"next")).await.unwrap();
        // Its last byte is 0, like the first byte of each frame.
        let request = produce(UP, 0, 1, &[7; 3_000]);
        for bytes in [&request[..request.len() - 1], &with_forbidden_end(&request)] {
            let (mut peer, handshakes) = (Peer::new(site, port).await, site.handshakes());
            peer.send(bytes).await;
            peer.0.close();
            assert_eq!(peer.receive().await, None);
            next.ask(&produce(UP, 0, -1, b"next")).await.unwrap();
            assert_eq!(site.handshakes(), handshakes + 1);
        }
        assert_eq!(site.cluster.values(UP, 0), [b"next"; 3]);
        assert_eq!(site.logged("the filter forbids one of its topics"), 1);
    });
}

/// Appends a forbidden topic to a request for [`UP`].
fn with_forbidden_end(request: &[u8]) -> Vec<u8> {
    let topics = request.windows(UP.len()).position(|bytes| bytes == UP.as_bytes()).unwrap()
        - size_of::<i16>();
    let body = [
        &request[4..topics - 1],
        &[2],
        &request[topics..],
        &produce(FORBIDDEN, 0, 1, b"forged")[topics..],
    ]
    .concat();
    [&(body.len() as u32).to_be_bytes()[..], &body].concat()
}

fn a_client_that_closes_at_once_has_its_records_stored(setup: Setup) {
    Setup { round_trip_ms: 600, ..setup }.run(async |site| {
        let values = Vec::from_iter((0..200).map(|number| vec![number]));
        let mut peers = Vec::new();
        for (partition, count) in [(0, 1), (1, 200)] {
            let mut peer = Peer::new(site, site.port_of(UP, partition)).await;
            for value in &values[..count] {
                peer.send(&produce(UP, partition, 0, value)).await;
            }
            peer.0.close();
            peers.push(peer);
        }
        Timer::after_secs(30).await;
        assert_eq!(
            [site.cluster.values(UP, 0), site.cluster.values(UP, 1)],
            [&values[..1], &values]
        );
    });
}

fn sasl_and_tokens_do_not_pass_although_the_board_adds_them(setup: Setup) {
    setup.run(async move |site| {
        let body = Peer::new(site, setup.port)
            .await
            .ask(&frame(0, &ApiVersionsRequest::default()))
            .await
            .unwrap();
        let apis = ApiVersionsResponse::decode(0, &body).unwrap().api_keys;
        let keys = [ApiKey::CREATE_TOPICS, ApiKey::SASL_HANDSHAKE, ApiKey::CREATE_DELEGATION_TOKEN];
        assert_eq!(
            keys.map(|key| apis.iter().any(|api| api.api_key == key.0)),
            [true, false, false]
        );
        let before = site.cluster.traffic();
        for request in [
            frame(1, &SaslHandshakeRequest::default()),
            frame(1, &CreateDelegationTokenRequest::default()),
        ] {
            assert_eq!(Peer::new(site, setup.port).await.ask(&request).await, None);
        }
        assert_eq!((site.cluster.traffic(), site.logged("does not pass this API")), (before, 2));
    });
}
